/**
 * Flow control for a follower that is far behind. A leader can send its WAL faster than entries are
 * applied, and they would pile up in memory. So such a follower acknowledges entries only when it
 * has applied them, and the leader's window limits the backlog. These entries are committed
 * already, so no write waits for the acknowledgement.
 */

import { type Message, MessageType } from "@etcd-ts/proto";

export class AcknowledgementPace {
  /** The highest commit index of any leader's append. */
  private leaderCommit = 0;
  /**
   * Whether this member has not caught up since it got a snapshot. An upstream leader keeps the
   * entries after one only briefly, and would send the next snapshot to a member that delays them.
   */
  private followsSnapshot = false;
  /** Their indexes ascend. */
  private held: Message[] = [];

  /** A member that lags by no more than `lagEntriesMax` is never delayed. */
  constructor(private readonly lagEntriesMax: number) {}

  onAppend({ commit, index, entries }: Message): void {
    this.leaderCommit = Math.max(this.leaderCommit, commit);
    if (!this.isFarBehind(index + entries.length)) this.followsSnapshot = false;
  }

  onSnapshot(): void {
    this.followsSnapshot = true;
    this.held = [];
  }

  /** Returns false if the response is to be sent now. */
  maybeHold(response: Message, appliedIndex: number): boolean {
    const { type, reject, index } = response;
    if (type !== MessageType.AppResp || reject || index <= appliedIndex) return false;
    if (this.followsSnapshot || !this.isFarBehind(index)) return false;
    // Each heartbeat can lead to an empty append, and so to the same response again.
    if (index > (this.held.at(-1)?.index ?? 0)) this.held.push(response);
    return true;
  }

  /** Returns the last held response whose entries are applied. It covers the earlier ones. */
  takeApplied(appliedIndex: number): Message | undefined {
    let due: Message | undefined;
    while (this.held.length > 0 && this.held[0]!.index <= appliedIndex) due = this.held.shift();
    return due;
  }

  private isFarBehind(index: number): boolean {
    return this.leaderCommit - index > this.lagEntriesMax;
  }
}
