/**
 * A key that exists for as long as its process runs. One loop compares the stored key with the
 * desired one after every change. Its writes are conditional, so a delayed one cannot undo a later.
 */

import { equalBytes } from "@etcd-ts/base";
import { decodeKeyValue, KVService, type ResponseHeader } from "@etcd-ts/proto";
import type { Key, Keyspace } from "../kv/keyspace.ts";
import { comparison } from "../kv/transaction.ts";
import { repeatUntilAborted } from "../rpc/recovery.ts";
import { hasReason } from "../rpc/request-error.ts";
import { backoffMs, childController, noop, onAbort, sleep, waitFor } from "../runtime/timers.ts";
import {
  PROGRESS_INTERVAL_MS,
  ResumableWatch,
  throwIfCanceled,
  WatchGapError,
} from "../watch/resumable-watch.ts";
import { LeaseLostError } from "./keep-alive.ts";
import type { Session, SessionRegistry } from "./session.ts";

/** The options of `register` and of an election's `run`. */
export interface RunOptions {
  /** How long the key outlives this process. Default: 30. */
  readonly ttlSeconds?: number | undefined;
  /** Ends it, at any time. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * A key that is written again after its lease is lost, or someone deletes or changes it. If another
 * lease takes the key over, this registration waits until that one has ended.
 */
export class Registration<V> {
  /**
   * Aborts when the registration has ended: by `close`, or with a permanent error as its reason.
   */
  readonly signal: AbortSignal;
  private readonly keyspace: Keyspace<V>;
  private readonly key: Uint8Array;
  private readonly controller: AbortController;
  private value: Uint8Array;
  /** The session that is being renewed. */
  private session: Session | undefined;
  /** The session that last had the key. It is revoked only once replaced, to leave no gap. */
  private owner: Session | undefined;
  private isOwned = false;
  private mayTakeOver = true;
  /** Ends the wait for a change of the key. */
  private wake = noop;
  private readonly waiters: (() => void)[] = [];

  /** @internal */
  constructor(keyspace: Keyspace<V>, sessions: SessionRegistry, key: Key, value: V, options: RunOptions) {
    this.keyspace = keyspace;
    this.key = keyspace.key(key);
    this.value = keyspace.value(value);
    this.controller = childController(keyspace.client.draining, options.signal);
    this.signal = this.controller.signal;
    onAbort(this.signal, () => void this.close());
    const attempt = () => this.register(sessions, options.ttlSeconds);
    const isExpected = (error: unknown) => error instanceof LeaseLostError;
    repeatUntilAborted(keyspace.client, this.signal, attempt, isExpected).catch((error) =>
      this.controller.abort(error),
    );
  }

  /** Whether the lease is certainly alive, and the key was attached to it when last seen. */
  get isRegistered(): boolean {
    return this.isOwned && this.owner?.signal.aborted === false;
  }

  /**
   * Replaces the value. Resolves when it or a later one is stored, however long that takes. Rejects
   * with the reason of `signal` if the registration ends first.
   */
  async update(value: V): Promise<void> {
    this.value = this.keyspace.value(value);
    this.mayTakeOver = true;
    this.wake();
    await this.stored();
  }

  /** Deletes the key by revoking its lease. Never rejects. */
  async close(): Promise<void> {
    this.controller.abort();
    await Promise.all([this.session?.close(), this.owner?.close()]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** @internal */
  async stored(): Promise<void> {
    const stored = new Promise<void>((resolve) => this.waiters.push(resolve));
    if (!(await waitFor(stored, Number.POSITIVE_INFINITY, this.signal))) throw this.signal.reason;
  }

  private async register(sessions: SessionRegistry, ttlSeconds: number | undefined): Promise<void> {
    // A failed request is no reason to give up a live lease.
    if (this.session?.signal.aborted !== false)
      this.session = await sessions.open({ ttlSeconds, signal: this.signal });
    const { session } = this;
    try {
      while (!this.signal.aborted) await this.reconcile(session);
    } catch (error) {
      if (hasReason(error, "leaseNotFound")) session.keepAlive.stop();
      if (!session.signal.aborted) throw error;
    } finally {
      if (this.signal.aborted || (session.signal.aborted && session !== this.owner)) void session.close();
    }
  }

  /** Writes the key if it is wrong, and otherwise waits until it may have become wrong. */
  private async reconcile(session: Session): Promise<void> {
    const { key, value } = this;
    const { client } = this.keyspace;
    const { header, kvs } = await client.persist(KVService.methods.range, { key }, session.signal);
    if (value !== this.value) return;
    const pair = kvs[0] && decodeKeyValue(kvs[0]);
    this.isOwned = pair !== undefined && pair.lease === this.owner?.id;
    if (pair?.lease === session.id && equalBytes(pair.value, value)) {
      this.onStored(session);
      return await this.waitForChange(header!, session);
    }
    // Two registrations of one key must not overwrite each other forever.
    const isForeign = pair !== undefined && !this.isOwned && ![0n, session.id].includes(pair.lease);
    if (isForeign && !this.mayTakeOver) return await this.waitForChange(header!, session);
    await client.persist(
      KVService.methods.txn,
      {
        compare: [comparison(key, "modRevision", "==", pair?.modRevision ?? 0)],
        success: [{ case: "requestPut", value: { key, value, lease: session.id } }],
      },
      session.signal,
    );
  }

  private onStored(session: Session): void {
    if (this.owner !== session) void this.owner?.close();
    this.owner = session;
    this.isOwned = true;
    this.mayTakeOver = false;
    for (const resolve of this.waiters.splice(0)) resolve();
  }

  private async waitForChange(observed: ResponseHeader, session: Session): Promise<void> {
    const wait = childController(session.signal);
    const { signal } = wait;
    this.wake = () => wait.abort();
    const request = { key: this.key, startRevision: observed.revision + 1 };
    const options = { signal, observed, progressIntervalMs: PROGRESS_INTERVAL_MS };
    try {
      for await (const response of new ResumableWatch(this.keyspace.client, request, options).responses()) {
        throwIfCanceled(response);
        if (response.events.length > 0) break;
      }
      this.isOwned = false;
      await sleep(backoffMs(0), signal); // limits a conflict with a program that deletes the key
    } catch (error) {
      if (!(signal.aborted || error instanceof WatchGapError)) throw error;
    } finally {
      wait.abort();
    }
  }
}
