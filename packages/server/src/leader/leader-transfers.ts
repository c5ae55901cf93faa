/**
 * Requested transfers of leadership that are not finished. A transfer ends when its target leads,
 * when raft has given it up, or after the time that any request may take.
 */

import { ERRORS, type Status } from "@etcd-ts/proto";

export interface LeaderTransfer {
  readonly target: bigint;
  readonly startedAtMs: number;
  readonly onEnd: (error: Status | undefined) => void;
}

export class LeaderTransfers {
  private inFlight: LeaderTransfer[] = [];

  constructor(private readonly timeoutMs: number) {}

  add(transfer: LeaderTransfer): void {
    this.inFlight.push(transfer);
  }

  /**
   * `leader`: the leader that this member knows, or 0. `hasGivenUp`: this member leads, and raft
   * does not transfer the leadership any more.
   */
  onTick(nowMs: number, leader: bigint, hasGivenUp: boolean): void {
    if (this.inFlight.length === 0) return;
    const isOver = ({ target, startedAtMs }: LeaderTransfer) =>
      target === leader || hasGivenUp || nowMs - startedAtMs >= this.timeoutMs;
    const over = this.inFlight.filter(isOver);
    this.inFlight = this.inFlight.filter((transfer) => !isOver(transfer));
    for (const { target, onEnd } of over) onEnd(target === leader ? undefined : ERRORS.timeoutLeaderTransfer);
  }
}
