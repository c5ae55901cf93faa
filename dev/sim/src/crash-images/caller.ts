/**
 * Makes calls one after the other, each when the last one completed, and records the responses.
 */

import type { Scheduler } from "../scheduler.ts";
import type { SimulatedMember } from "../simulated-member.ts";
import { send } from "../workload/endpoint.ts";
import type { History, Operation } from "../workload/history.ts";
import type { OperationResult } from "../workload/requests.ts";

export type Call = Exclude<Operation, { readonly kind: "get" }>;

export class Caller {
  done = false;
  private next = 0;

  constructor(
    private readonly scheduler: Scheduler,
    private readonly member: SimulatedMember,
    private readonly calls: readonly Call[],
    private readonly history: History,
  ) {
    scheduler.after(1, this.invoke);
  }

  private readonly invoke = (): void => {
    const call = this.calls[this.next];
    // A member that does not lead yet drops requests.
    if (this.member.member?.isPublished !== true) {
      this.scheduler.after(10, this.invoke);
      return;
    }
    if (call === undefined) {
      this.done = true;
      return;
    }
    this.next++;
    const entry = this.history.invoke(call, this.scheduler.nowMs);
    send(this.member, call, (response: OperationResult | undefined) => {
      if (response !== undefined) {
        this.history.acknowledge(entry, { atMs: this.scheduler.nowMs, ...response });
      }
      this.scheduler.after(1, this.invoke);
    });
  };
}
