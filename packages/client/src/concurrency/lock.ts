/**
 * Acquires and holds a lock. Every acquisition has a lease of its own. So two callers in one
 * process exclude each other, and revoking the lease undoes a failed acquisition completely, even
 * if its put is still in flight.
 */

import { utf8String } from "@etcd-ts/base";
import { decodeKeyValue, type KeyValue, KVService } from "@etcd-ts/proto";
import type { Guard } from "../kv/guard.ts";
import type { Key, KeyInfo, Keyspace } from "../kv/keyspace.ts";
import { LeaseLostError } from "../lease/keep-alive.ts";
import type { Holder, Session, SessionRegistry } from "../lease/session.ts";
import type { RpcClient } from "../rpc/rpc-client.ts";
import { startWait, type WaitOptions } from "../rpc/time-budget.ts";
import { BOOLEAN, checkOptions, POSITIVE, REQUEST_RULES, type Rules } from "../runtime/arguments.ts";
import { brand } from "../runtime/brand.ts";
import { childController, noop, onAbort, startTimer, waitFor } from "../runtime/timers.ts";
import { type Ticket, WaitQueue } from "./wait-queue.ts";

/**
 * The options of a lock or a campaign. Without `timeoutMs`, the client's limit still applies to
 * reaching the cluster.
 */
export interface LockOptions extends WaitOptions {
  /** How long others wait if this process dies. Default: 30. */
  readonly ttlSeconds?: number | undefined;
  /** Rejects with a `LockedError` instead of waiting for another holder. */
  readonly ifAvailable?: boolean | undefined;
}

/** With `ifAvailable`: another contender holds the lock, or was waiting for it. */
export class LockedError extends Error {
  static {
    brand(LockedError, "LockedError");
  }

  override readonly name = "LockedError";
}

/** The watch on a lock's own key starts after this delay. Most locks are released sooner. */
const MONITOR_DELAY_MS = 100;
/**
 * A failed acquisition is reported after this long, and its cleanup continues in the background.
 */
const CLEANUP_WAIT_MS = 250;

/** If the last read of the lock's key takes longer, only the lease shows that it was held. */
const LAST_READ_TIMEOUT_MS = 1000;

const LOCK_RULES: Rules = { ...REQUEST_RULES, ttlSeconds: POSITIVE, ifAvailable: BOOLEAN };

export interface Claim {
  readonly name: Key;
  readonly value: Uint8Array;
  readonly holder: Holder;
}

export interface Acquisition {
  readonly client: RpcClient;
  readonly session: Session;
  readonly ticket: Ticket;
  readonly info: KeyInfo;
  /** The revision of the read that confirmed the ownership. */
  readonly revision: number;
}

/**
 * What a lock and a leadership share. No signal can stop a paused process, so pass it as the
 * `guard` of writes, and its `fencingToken` to other resources.
 */
export class Ownership implements Guard {
  readonly fullKey: Key;
  readonly createRevision: number;
  readonly fencingToken: number;
  readonly leaseId: string;
  private readonly acquisition: Acquisition;
  private readonly ending: AbortController;
  private releasing: Promise<void> | undefined;
  /** Whether the holder itself ended the lock, and not its client. */
  private isReleased = false;

  /** @internal */
  constructor(acquisition: Acquisition) {
    const { client, session, info, revision } = acquisition;
    this.fullKey = info.fullKey;
    this.createRevision = info.createRevision;
    this.fencingToken = revision;
    this.leaseId = session.leaseId;
    this.acquisition = acquisition;
    this.ending = childController(session.signal, client.draining);
  }

  /**
   * Aborts when the work should stop: on release, when the client begins to close or `run` is
   * stopped, or with a `LeaseLostError` if the lease ends or the key is deleted.
   */
  get signal(): AbortSignal {
    // Reading the session's signal checks the deadline of the lease.
    void this.lossSignal;
    return this.ending.signal;
  }

  /** Aborts only when it is no longer held. It limits the cleanup that follows `signal`. */
  get lossSignal(): AbortSignal {
    return this.acquisition.session.signal;
  }

  /** @internal Aborts the signal, but keeps the lock until it is released. */
  askToStop(reason?: unknown): void {
    this.ending.abort(reason);
  }

  /** @internal After the release: throws unless the lock was held until then. */
  throwIfLost(thrown: unknown): void {
    const { signal, wasMissing } = this.acquisition.session;
    const lost = (detail: string) => new LeaseLostError(this.leaseId, detail, thrown);
    if (signal.reason instanceof LeaseLostError)
      throw thrown === undefined || thrown === signal.reason
        ? signal.reason
        : lost("was lost while the callback ran");
    if (!this.isReleased) throw lost("ended with its client");
    if (wasMissing) throw lost("has expired or was revoked");
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.releasing ??= this.giveUp();
    return this.releasing;
  }

  private async giveUp(): Promise<void> {
    const { client, session, ticket } = this.acquisition;
    this.isReleased = !session.signal.aborted;
    // The watch on the key starts late and lags, so it cannot vouch for a callback's result.
    if (this.isReleased && session.holder === "callback") {
      const request = { key: ticket.key };
      const reading = client.unary(KVService.methods.range, request, { timeoutMs: LAST_READ_TIMEOUT_MS });
      this.askToStop();
      const read = await reading.catch(noop);
      if (read && (read.kvs[0] && decodeKeyValue(read.kvs[0]).createRevision) !== ticket.createRevision)
        session.keepAlive.lose("no longer holds its key");
    }
    await session.close();
  }
}

/** A held lock. */
export class Lock extends Ownership {
  /**
   * Lets the next contender proceed. Never rejects: after 5 seconds, it continues in the
   * background.
   */
  release(): Promise<void> {
    return this[Symbol.asyncDispose]();
  }
}

export async function acquire<V>(
  keyspace: Keyspace<V>,
  sessions: SessionRegistry,
  { name, value, holder }: Claim,
  options: LockOptions,
): Promise<Acquisition> {
  const { ttlSeconds, timeoutMs, ifAvailable } = checkOptions(options, LOCK_RULES);
  const { client } = keyspace;
  const queue = new WaitQueue(client, keyspace.key(name));
  const wait = startWait(client, options);
  const { signal } = wait;
  let session: Session | undefined;
  try {
    session = await sessions.open({ ttlSeconds, signal, timeoutMs });
    const { keepAlive } = session;
    onAbort(keepAlive.signal, () => wait.abort(keepAlive.signal.reason));
    const ticket = await queue.join(keepAlive.id, value, signal);
    const lose = () => keepAlive.lose("no longer holds its key");
    const giveUp = (cause: unknown) => keepAlive.lose("cannot read its key", cause);
    const graceMs = session.ttlSeconds * 1000;
    const monitor = () => queue.waitForLoss(ticket, keepAlive.signal, graceMs).then(lose, giveUp);
    onAbort(keepAlive.signal, startTimer(MONITOR_DELAY_MS, monitor));
    const own = await queue.waitUntilFirst(ticket, signal, (ahead) => {
      mustBeContender(ahead);
      if (ifAvailable) throw new LockedError(`${JSON.stringify(utf8String(keyspace.key(name)))} is locked`);
    });
    if (own === undefined) lose();
    keepAlive.signal.throwIfAborted();
    signal.throwIfAborted();
    session.holder = holder;
    if (holder === "handle") sessions.reportLoss(session);
    const info = keyspace.info(decodeKeyValue(own!.kvs[0]!));
    return { client, session, ticket, info, revision: own!.header!.revision };
  } catch (error) {
    const reason: unknown = signal.aborted ? signal.reason : error;
    if (session !== undefined) await waitFor(session.close(), CLEANUP_WAIT_MS);
    throw reason;
  } finally {
    wait.abort();
  }
}

/** A key without a lease never expires, so every later contender would wait for ever. */
export function mustBeContender({ key, lease }: KeyValue): void {
  if (lease !== 0n) return;
  const name = JSON.stringify(utf8String(key));
  throw new Error(`the key ${name} has no lease; store nothing under the name of a lock or an election`);
}

/**
 * Runs `body`, then releases the lock. If the lock was lost meanwhile, rejects with a
 * `LeaseLostError`, whose cause is whatever `body` threw.
 */
export async function whileHolding<Held extends Ownership, Result>(
  held: Held,
  body: (held: Held) => Result | Promise<Result>,
): Promise<Result> {
  let failure: unknown;
  try {
    held.signal.throwIfAborted();
    return await body(held);
  } catch (error) {
    failure = error;
    throw error;
  } finally {
    await held[Symbol.asyncDispose]();
    held.throwIfLost(failure);
  }
}
