/**
 * Raises this member's NOSPACE alarm through the log. It is raised once, however many requests find
 * the database full meanwhile.
 */

import { createAlarmRequest, RaftRequestField } from "@etcd-ts/proto";
import { ALARM_NOSPACE } from "../alarm/alarm-store.ts";
import { InternalProposal, type Proposal } from "../proposal/proposal.ts";

const ACTIVATE = 1;

export class SpaceAlarm {
  /** Undefined if the alarm is not being raised. */
  private waiters: (() => void)[] | undefined;

  constructor(
    private readonly memberId: bigint,
    private readonly propose: (proposal: Proposal) => void,
  ) {}

  /** Calls `then` when the alarm is raised, or could not be raised. */
  raise(then: () => void): void {
    if (this.waiters !== undefined) {
      this.waiters.push(then);
      return;
    }
    this.waiters = [then];
    const request = createAlarmRequest({ action: ACTIVATE, memberId: this.memberId, alarm: ALARM_NOSPACE });
    this.propose(new InternalProposal(RaftRequestField.alarm, request, () => this.onEnd()));
  }

  private onEnd(): void {
    const waiters = this.waiters ?? [];
    this.waiters = undefined;
    for (const waiter of waiters) waiter();
  }
}
