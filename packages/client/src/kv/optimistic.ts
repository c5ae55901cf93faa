/**
 * What `update` and `stm` share: a conditional commit under a lock, and retries after conflicts.
 */

import { utf8Bytes } from "@etcd-ts/base";
import { type Compare, createRangeRequest, decodeKeyValue, KVService, type RequestOp } from "@etcd-ts/proto";
import type { Lock } from "../concurrency/lock.ts";
import { LeaseLostError } from "../lease/keep-alive.ts";
import type { RequestOptions, RpcClient } from "../rpc/rpc-client.ts";
import { type TimeBudget, timeBudget } from "../rpc/time-budget.ts";
import { checkOptions, isObject, POSITIVE, REQUEST_RULES, type Rules } from "../runtime/arguments.ts";
import { backoffMs, sleep } from "../runtime/timers.ts";
import { comparison } from "./transaction.ts";

/** The options of `update` and `stm`. If `timeoutMs` is set, it limits all attempts together. */
export interface UpdateOptions extends RequestOptions {
  /**
   * Commits only while this lock or leadership is held, and otherwise rejects with a
   * `LeaseLostError`.
   */
  readonly lock?: Lock | undefined;
}

const UPDATE_RULES: Rules = {
  ...REQUEST_RULES,
  lock: [
    "a lock or a leadership",
    (v) => isObject(v) && POSITIVE[1](v.fencingToken) && POSITIVE[1](v.createRevision),
  ],
};

/** One call of `update` or `stm`. */
export class OptimisticWrite {
  readonly client: RpcClient;
  readonly budget: TimeBudget;
  private readonly lock: Lock | undefined;
  private conflicts = 0;

  constructor(client: RpcClient, options: UpdateOptions) {
    this.client = client;
    this.budget = timeBudget(checkOptions(options, UPDATE_RULES));
    this.lock = options.lock;
  }

  /** Returns the revision of the commit, or undefined after a conflict. */
  async commit(compare: Compare[], success: RequestOp[]): Promise<number | undefined> {
    const { lock } = this;
    const request = { compare, success, failure: [] as RequestOp[] };
    if (lock !== undefined) {
      const key = typeof lock.fullKey === "string" ? utf8Bytes(lock.fullKey) : lock.fullKey;
      request.compare = [...compare, comparison(key, "createRevision", "==", lock.createRevision)];
      // Tells a lost lock from a conflict, and makes a transaction without writes linearizable.
      request.failure = [{ case: "requestRange", value: createRangeRequest({ key }) }];
    }
    const response = await this.client.invoke(KVService.methods.txn, request, this.budget());
    if (response.succeeded) return response.header!.revision;
    const [read] = response.responses;
    const held = read?.case === "responseRange" ? read.value.kvs[0] : undefined;
    if (lock !== undefined && (held && decodeKeyValue(held).createRevision) !== lock.createRevision)
      throw new LeaseLostError(lock.lease, "no longer holds its key");
    return undefined;
  }

  /**
   * Instead of `commit`, if there is nothing to write: the caller may still act on what it read.
   */
  async checkLock(): Promise<void> {
    if (this.lock !== undefined) await this.commit([], []);
  }

  pauseAfterConflict(): Promise<void> {
    const { signal, timeoutMs = Number.POSITIVE_INFINITY } = this.budget();
    return sleep(Math.min(backoffMs(this.conflicts++, 1, 100), timeoutMs), signal, this.client.closed);
  }
}
