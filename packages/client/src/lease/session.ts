/** Sessions: leases that the client renews, and revokes when they or the client are closed. */

import { assert } from "@etcd-ts/base";
import { LeaseService } from "@etcd-ts/proto";
import { isError, RequestError } from "../rpc/request-error.ts";
import type { RequestOptions, RpcClient } from "../rpc/rpc-client.ts";
import { childController, nowMs, onAbort, sleep } from "../runtime/timers.ts";
import { type KeepAlive, keepGranted, LeaseLostError } from "./keep-alive.ts";
import { formatLeaseId, type Lease } from "./lease-id.ts";
import { Revoker } from "./revoker.ts";

/** `timeoutMs` and `signal` apply only to the creation of the session. */
export interface SessionOptions extends RequestOptions {
  /** How long the lease outlives the last renewal. Default: 30. */
  readonly ttlSeconds?: number | undefined;
}

/** What holds a lock. Only a callback shows when its work has ended. */
export type Holder = "callback" | "handle";

const TTL_SECONDS = 30;

/** A lease that is renewed in the background. Pass it as the `lease` of a put. */
export class Session implements Lease {
  /** 16 hexadecimal digits, as etcdctl prints them. */
  readonly leaseId: string;
  /** The granted TTL. The server raises a TTL that is below its minimum. */
  readonly ttlSeconds: number;
  /** @internal */
  readonly keepAlive: KeepAlive;
  /** @internal Set by `close` if the lease had already ended on the server. */
  wasMissing = false;
  /** @internal Set when the lease holds a lock. */
  holder: Holder | undefined;
  private readonly revoke: () => Promise<boolean>;
  private closing: Promise<void> | undefined;

  /** @internal */
  constructor(keepAlive: KeepAlive, ttlSeconds: number, revoke: () => Promise<boolean>) {
    this.leaseId = formatLeaseId(keepAlive.id);
    this.ttlSeconds = ttlSeconds;
    this.keepAlive = keepAlive;
    this.revoke = revoke;
  }

  /**
   * Aborts when the session is closed, or with a `LeaseLostError` when it is lost. An expiry is
   * reported before the server can see it; a revocation by another client, at the next renewal.
   */
  get signal(): AbortSignal {
    return this.keepAlive.signal;
  }

  /**
   * Aborts the signal and revokes the lease, which deletes its keys. Never rejects: if the cluster
   * cannot be reached within 5 seconds, the client keeps trying in the background until it closes.
   */
  close(): Promise<void> {
    this.keepAlive.stop();
    this.closing ??= this.revoke().then((wasMissing) => {
      this.wasMissing = wasMissing;
    });
    return this.closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** The open sessions of a client. */
export class SessionRegistry {
  private readonly revoker: Revoker;
  private readonly sessions = new Set<Session>();
  private readonly openings = new Set<Promise<Session>>();

  constructor(private readonly client: RpcClient) {
    this.revoker = new Revoker(client);
  }

  open(options: SessionOptions): Promise<Session> {
    const wait = childController(options.signal, this.client.draining);
    const opening = this.create({ ...options, signal: wait.signal }).finally(() => {
      this.openings.delete(opening);
      wait.abort();
    });
    this.openings.add(opening);
    return opening;
  }

  private async create(options: SessionOptions): Promise<Session> {
    const sentMs = nowMs();
    const grant = await this.grant(options.ttlSeconds ?? TTL_SECONDS, options);
    const revoke = () => this.revoker.revoke(grant.id);
    const keepAlive = await keepGranted(this.client, grant, sentMs, options).catch((error) => {
      void revoke();
      throw error;
    });
    const session = new Session(keepAlive, grant.ttl, revoke);
    if (this.client.draining.aborted) {
      await session.close();
      throw this.client.draining.reason;
    }
    this.sessions.add(session);
    onAbort(session.signal, () => this.sessions.delete(session));
    return session;
  }

  /** Grants a lease. If that fails, no lease is left behind. */
  private async grant(
    ttl: number,
    options: RequestOptions,
  ): Promise<{ readonly id: bigint; readonly ttl: number }> {
    options.signal?.throwIfAborted();
    // With an ID of our own, a repeated grant creates one lease, and a canceled one can be revoked.
    const id = (crypto.getRandomValues(new BigUint64Array(1))[0]! >> 2n) | (1n << 62n);
    return await this.client.invoke(LeaseService.methods.leaseGrant, { id, ttl }, options).catch((error) => {
      if (isError(error, "leaseExist") && error.outcome === "unknown") return { id, ttl };
      if (!(error instanceof RequestError && error.outcome === "not-applied")) void this.revoker.revoke(id);
      throw error;
    });
  }

  /** Reports the loss of a session whose signal the application may not observe. */
  reportLoss({ signal }: Session): void {
    onAbort(signal, () => {
      if (signal.reason instanceof LeaseLostError) this.client.report(signal.reason);
    });
  }

  /** Ends a session without waiting for its next renewal. */
  onLeaseEnded(id: bigint): void {
    for (const { keepAlive } of this.sessions)
      if (keepAlive.id === id) keepAlive.lose("has expired or was revoked");
  }

  /** Ends all sessions, but releases no lock whose holder may still work. */
  async close(): Promise<void> {
    assert(this.client.draining.aborted, "no lock is acquired any more, and every holder was told");
    // A canceled grant is revoked, which needs the connection.
    await Promise.allSettled(this.openings);
    // A callback's session ends with its release, or with its loss.
    for (const { holder, signal } of this.sessions)
      if (holder === "callback") await sleep(Number.POSITIVE_INFINITY, signal);
    for (const session of this.sessions)
      if (session.holder === undefined) void session.close();
      else session.keepAlive.stop();
    await this.revoker.settle();
  }
}
