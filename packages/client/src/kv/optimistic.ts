/** What `update` and `transact` share: a conditional commit, and retries after conflicts. */

import type { Compare, RequestOp } from "@etcd-ts/proto";
import type { RpcClient } from "../rpc/rpc-client.ts";
import { type TimeBudget, timeBudget } from "../rpc/time-budget.ts";
import { checkOptions } from "../runtime/arguments.ts";
import { backoffMs, sleep } from "../runtime/timers.ts";
import { commitGuarded, type Guard, WRITE_RULES, type WriteOptions } from "./guard.ts";

/** One call of `update` or `transact`. */
export class OptimisticWrite {
  readonly client: RpcClient;
  readonly budget: TimeBudget;
  private readonly guard: Guard | undefined;
  private conflicts = 0;

  constructor(client: RpcClient, options: WriteOptions) {
    this.client = client;
    this.budget = timeBudget(checkOptions(options, WRITE_RULES));
    this.guard = options.guard;
  }

  /** Returns the revision of the commit, or undefined after a conflict. */
  async commit(compare: Compare[], success: RequestOp[]): Promise<number | undefined> {
    const { client, guard } = this;
    const options = { ...this.budget(), ...(guard && { guard }) };
    const { succeeded, header } = await commitGuarded(client, { compare, success, failure: [] }, options);
    return succeeded ? header!.revision : undefined;
  }

  /**
   * Checks the guard when there is nothing to commit, because the caller may still act on what it
   * has read.
   */
  async checkGuard(): Promise<void> {
    if (this.guard !== undefined) await this.commit([], []);
  }

  pauseAfterConflict(): Promise<void> {
    const { signal, timeoutMs = Number.POSITIVE_INFINITY } = this.budget();
    return sleep(Math.min(backoffMs(this.conflicts++, 1, 100), timeoutMs), signal, this.client.closed);
  }
}
