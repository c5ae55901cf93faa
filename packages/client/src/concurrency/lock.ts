/**
 * Acquires and holds a lock. Every acquisition has a lease of its own. So two callers in one
 * process exclude each other, and revoking the lease undoes a failed acquisition completely, even
 * if its put is still in flight.
 */

import { decodeKeyValue, ERRORS } from "@etcd-ts/proto";
import type { Key, KeyInfo, Keyspace } from "../kv/keyspace.ts";
import { LeaseLostError } from "../lease/keep-alive.ts";
import { type Holder, lossBehind, type Session, type SessionRegistry } from "../lease/session.ts";
import { RequestError } from "../rpc/request-error.ts";
import type { RpcClient } from "../rpc/rpc-client.ts";
import { checkOptions, POSITIVE, REQUEST_RULES, type Rules } from "../runtime/arguments.ts";
import { childController, onAbort, startTimer, waitFor } from "../runtime/timers.ts";
import { WaitQueue } from "./wait-queue.ts";

/** The options of a lock or a campaign. */
export interface LockOptions {
  /** How long others wait if this process dies. Default: 30. */
  readonly ttlSeconds?: number | undefined;
  /** The limit for the whole wait. Default: none, but the client's limit to reach the cluster. */
  readonly timeoutMs?: number | undefined;
  /** Cancels the wait, which rejects with the signal's reason. It does not affect a held lock. */
  readonly signal?: AbortSignal | undefined;
}

/** Most locks are released sooner, and never need a watch on their own key. */
const MONITOR_DELAY_MS = 100;
/**
 * A failed acquisition is reported after this long, and its cleanup continues in the background.
 */
const CLEANUP_WAIT_MS = 250;

const LOCK_RULES: Rules = { ...REQUEST_RULES, ttlSeconds: POSITIVE };

export interface Claim {
  readonly name: Key;
  readonly value: Uint8Array;
  readonly waits: boolean;
  readonly holder: Holder;
}

export interface Ownership {
  readonly client: RpcClient;
  readonly session: Session;
  readonly info: KeyInfo;
  /** The revision of the read that showed it. */
  readonly revision: number;
}

/**
 * A held lock. No signal can stop a paused process, so protect writes with `txn().check(lock)`,
 * or pass `fencingToken` to the resource.
 */
export class Lock {
  /** The key that represents the lock, including the namespace. */
  readonly fullKey: Key;
  /** The revision that created the key. */
  readonly createRevision: number;
  /**
   * Higher for each later holder: the revision at which the lock was won. It is comparable with
   * `ETCD_LOCK_REV` of `etcdctl lock`, and with `Mutex.Header().Revision` in Go.
   */
  readonly fencingToken: number;
  /** The ID of the lock's lease. Keys attached to it are deleted together with the lock. */
  readonly lease: bigint;
  private readonly session: Session;
  private readonly ending: AbortController;
  /** Whether the holder itself ended the lock, and not its client. */
  private isReleased = false;

  /** @internal */
  constructor({ client, session, info, revision }: Ownership) {
    this.fullKey = info.fullKey;
    this.createRevision = info.createRevision;
    this.fencingToken = revision;
    this.lease = session.id;
    this.session = session;
    this.ending = childController(session.signal, client.draining);
  }

  /**
   * Aborts on release, when the client begins to close, or with a `LeaseLostError` if the lease
   * ends or the key is deleted.
   */
  get signal(): AbortSignal {
    // Reading the session's signal checks the deadline of the lease.
    void this.session.signal;
    return this.ending.signal;
  }

  /** @internal Aborts the signal, but keeps the lock until `release`. */
  askToStop(reason: unknown): void {
    this.ending.abort(reason);
  }

  /**
   * Lets the next contender proceed. Never rejects: after 5 seconds, it continues in the
   * background.
   */
  release(): Promise<void> {
    this.isReleased ||= !this.session.signal.aborted;
    return this.session.close();
  }

  /** @internal After `release`: throws unless the lock was held until then. */
  throwIfLost(cause?: unknown): void {
    const loss = lossBehind(this.session.signal, cause);
    if (loss !== undefined) throw loss;
    if (!this.isReleased) throw new LeaseLostError(this.lease, "ended with its client", cause);
    if (this.session.wasMissing) throw new LeaseLostError(this.lease, "has expired or was revoked", cause);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

/** Returns undefined only if `waits` is false and there is an older contender. */
export async function acquire<V>(
  keyspace: Keyspace<V>,
  sessions: SessionRegistry,
  { name, value, waits, holder }: Claim,
  options: LockOptions,
): Promise<Ownership | undefined> {
  const { ttlSeconds, timeoutMs = Number.POSITIVE_INFINITY } = checkOptions(options, LOCK_RULES);
  const queue = new WaitQueue(keyspace.client, keyspace.key(name));
  const wait = childController(options.signal, keyspace.client.draining);
  const { signal } = wait;
  const timeOut = () => wait.abort(new RequestError(ERRORS.contextDeadlineExceeded, false, "not-applied"));
  onAbort(signal, startTimer(timeoutMs, timeOut));
  let session: Session | undefined;
  try {
    session = await sessions.open({ ttlSeconds, signal, timeoutMs: options.timeoutMs });
    const { id, keepAlive } = session;
    onAbort(keepAlive.signal, () => wait.abort(keepAlive.signal.reason));
    const ticket = await queue.join(id, value, signal);
    if (!waits && (await queue.predecessor(ticket, signal)).kvs.length > 0) {
      await session.close();
      return undefined;
    }
    const lose = () => keepAlive.stop(new LeaseLostError(id, "no longer holds its key"));
    const giveUp = (cause: unknown) => keepAlive.stop(new LeaseLostError(id, "cannot read its key", cause));
    const graceMs = session.ttlSeconds * 1000;
    const monitor = () => queue.waitForLoss(ticket, keepAlive.signal, graceMs).then(lose, giveUp);
    onAbort(keepAlive.signal, startTimer(MONITOR_DELAY_MS, monitor));
    const own = await queue.waitForTurn(ticket, signal);
    if (own === undefined) lose();
    keepAlive.signal.throwIfAborted();
    signal.throwIfAborted();
    session.holder = holder;
    const info = keyspace.info(decodeKeyValue(own!.kvs[0]!));
    return { client: keyspace.client, session, info, revision: own!.header!.revision };
  } catch (error) {
    const reason: unknown = signal.aborted ? signal.reason : error;
    if (session !== undefined) await waitFor(session.close(), CLEANUP_WAIT_MS);
    throw reason;
  } finally {
    wait.abort();
  }
}

/**
 * Runs `body`, then releases the lock. If the lock was lost meanwhile, rejects with a
 * `LeaseLostError`, whose cause is whatever `body` threw.
 */
export async function whileHolding<L extends Lock, Result>(
  lock: L,
  body: (lock: L) => Result | Promise<Result>,
): Promise<Result> {
  let failure: unknown;
  try {
    lock.signal.throwIfAborted();
    return await body(lock);
  } catch (error) {
    failure = error;
    throw error;
  } finally {
    await lock.release();
    lock.throwIfLost(failure);
  }
}
