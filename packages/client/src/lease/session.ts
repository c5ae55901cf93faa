/** Sessions: leases that the client renews, and revokes when they or the client are closed. */

import { LeaseService } from "@etcd-ts/proto";
import { CLIENT_CLOSED, hasReason, RequestError } from "../rpc/request-error.ts";
import type { RequestOptions, RpcClient } from "../rpc/rpc-client.ts";
import { nowMs, onAbort } from "../runtime/timers.ts";
import { type KeepAlive, keepGranted } from "./keep-alive.ts";

/** The options of a session. `timeoutMs` and `signal` apply only to its creation. */
export interface SessionOptions extends RequestOptions {
  /** How long the lease outlives the last renewal. Default: 30. */
  readonly ttlSeconds?: number | undefined;
}

const TTL_SECONDS = 30;
const REVOKE_TIMEOUT_MS = 5000;

/** A lease that is renewed in the background. Pass it as the `lease` of a put. */
export class Session {
  /** The ID of the lease. */
  readonly id: bigint;
  /** The granted TTL. The server raises a TTL that is below its minimum. */
  readonly ttlSeconds: number;
  /** @internal */
  readonly keepAlive: KeepAlive;
  /** @internal Set by `close` if the lease had already ended on the server. */
  wasMissing = false;
  private readonly revoke: () => Promise<boolean>;
  private closing: Promise<void> | undefined;

  /** @internal */
  constructor(keepAlive: KeepAlive, ttlSeconds: number, revoke: () => Promise<boolean>) {
    this.id = keepAlive.id;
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
   * cannot be reached within 5 seconds, the lease is left to expire.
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
  private readonly client: RpcClient;
  private readonly sessions = new Set<Session>();
  private readonly revocations = new Set<Promise<boolean>>();
  private isClosed = false;

  constructor(client: RpcClient) {
    this.client = client;
  }

  async open(options: SessionOptions): Promise<Session> {
    const { client } = this;
    // With an ID of our own, a repeated grant creates one lease, and a canceled one can be revoked.
    const id = (crypto.getRandomValues(new BigUint64Array(1))[0]! >> 2n) | (1n << 62n);
    const request = { id, ttl: options.ttlSeconds ?? TTL_SECONDS };
    const sentMs = nowMs();
    const grant = await client.invoke(LeaseService.methods.leaseGrant, request, options).catch((error) => {
      if (hasReason(error, "leaseExist") && error.outcome === "unknown") return request;
      if (error.outcome === "unknown") void this.revoke(id);
      throw error;
    });
    const keepAlive = await keepGranted(client, grant, sentMs, options).catch((error) => {
      void this.revoke(id);
      throw error;
    });
    const session = new Session(keepAlive, grant.ttl, () => this.revoke(id));
    if (this.isClosed) {
      await session.close();
      throw new RequestError(CLIENT_CLOSED, true);
    }
    this.sessions.add(session);
    onAbort(session.signal, () => this.sessions.delete(session));
    return session;
  }

  async close(): Promise<void> {
    this.isClosed = true;
    for (const session of this.sessions) void session.close();
    await Promise.all(this.revocations);
  }

  /** Resolves with true if the lease had certainly ended before. */
  private revoke(id: bigint): Promise<boolean> {
    const revocation = this.client
      .invoke(LeaseService.methods.leaseRevoke, { id }, { timeoutMs: REVOKE_TIMEOUT_MS })
      .then(
        () => false,
        (error) => hasReason(error, "leaseNotFound") && error.outcome === "not-applied",
      )
      .finally(() => this.revocations.delete(revocation));
    this.revocations.add(revocation);
    return revocation;
  }
}
