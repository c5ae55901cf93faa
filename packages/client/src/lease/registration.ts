/**
 * A key that exists for as long as its process runs. One loop compares the stored key with the
 * desired one after every change. Its writes are conditional, so a delayed one cannot undo a later.
 */

import { equalBytes, utf8String } from "@etcd-ts/base";
import { decodeKeyValue, KVService, type ResponseHeader } from "@etcd-ts/proto";
import { comparison } from "../kv/comparison.ts";
import type { Key, Keyspace } from "../kv/keyspace.ts";
import { startTask } from "../rpc/recovery.ts";
import { isError } from "../rpc/request-error.ts";
import { backoffMs, childController, noop, onAbort, sleep, waitFor } from "../runtime/timers.ts";
import { ResumableWatch, throwIfCanceled, WatchGapError } from "../watch/resumable-watch.ts";
import { LeaseLostError } from "./keep-alive.ts";
import type { Session, SessionOptions, SessionRegistry } from "./session.ts";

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
  constructor(keyspace: Keyspace<V>, key: Key, value: V) {
    this.keyspace = keyspace;
    this.key = keyspace.key(key);
    this.value = keyspace.value(value);
    this.controller = childController(keyspace.client.draining);
    this.signal = this.controller.signal;
    onAbort(this.signal, () => void this.close());
  }

  /** @internal Resolves when the key is first stored. */
  async start(sessions: SessionRegistry, options: SessionOptions): Promise<this> {
    const task = {
      description: `the registration of ${JSON.stringify(utf8String(this.key))}`,
      controller: this.controller,
      started: this.stored(),
      attempt: () => this.register(sessions, options.ttlSeconds),
      isExpected: (error: unknown) => error instanceof LeaseLostError,
    };
    await startTask(this.keyspace.client, task, options);
    return this;
  }

  /** Whether the lease is certainly alive, and the key was attached to it when last seen. */
  get isRegistered(): boolean {
    return this.isOwned && this.owner?.signal.aborted === false;
  }

  /**
   * Replaces the value. Resolves when it or a later one is stored, however long that takes. Rejects
   * with the reason of `signal` if the registration ends first.
   */
  async setValue(value: V): Promise<void> {
    this.value = this.keyspace.value(value);
    this.mayTakeOver = true;
    this.wake();
    const isStored = await waitFor(this.stored(), Number.POSITIVE_INFINITY, this.signal);
    if (!isStored) throw this.signal.reason;
  }

  /** Deletes the key by revoking its lease. Never rejects. */
  async close(): Promise<void> {
    this.controller.abort();
    await Promise.all([this.session?.close(), this.owner?.close()]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private stored(): Promise<void> {
    return new Promise((resolve) => this.waiters.push(resolve));
  }

  private async register(sessions: SessionRegistry, ttlSeconds: number | undefined): Promise<void> {
    // A failed request is no reason to give up a live lease.
    if (this.session?.signal.aborted !== false) {
      this.session = await sessions.open({ ttlSeconds, signal: this.signal });
      sessions.reportLoss(this.session);
    }
    const { session } = this;
    try {
      while (!this.signal.aborted) await this.reconcile(session);
    } catch (error) {
      if (isError(error, "leaseNotFound")) session.keepAlive.lose("has expired or was revoked");
      if (!session.signal.aborted) throw error;
    } finally {
      if (this.signal.aborted || (session.signal.aborted && session !== this.owner)) void session.close();
    }
  }

  /** Writes the key if it is wrong, and otherwise waits until it may have become wrong. */
  private async reconcile(session: Session): Promise<void> {
    const { key, value } = this;
    const { client } = this.keyspace;
    const lease = session.keepAlive.id;
    const { header, kvs } = await client.persist(KVService.methods.range, { key }, session.signal);
    if (value !== this.value) return;
    const pair = kvs[0] && decodeKeyValue(kvs[0]);
    this.isOwned = pair !== undefined && pair.lease === this.owner?.keepAlive.id;
    if (pair?.lease === lease && equalBytes(pair.value, value)) {
      this.onStored(session);
      return await this.waitForChange(header!, session);
    }
    // Two registrations of one key must not overwrite each other forever.
    const isForeign = pair !== undefined && !this.isOwned && ![0n, lease].includes(pair.lease);
    if (isForeign && !this.mayTakeOver) return await this.waitForChange(header!, session);
    await client.persist(
      KVService.methods.txn,
      {
        compare: [comparison(key, "modRevision", "==", pair?.modRevision ?? 0)],
        success: [{ case: "requestPut", value: { key, value, lease } }],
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
    const options = { signal, observed, requestsProgress: true };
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
