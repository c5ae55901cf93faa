/**
 * Flow control for a follower that is far behind. A leader can send its WAL faster than entries are
 * applied, and they would pile up in memory. So a follower with a large backlog delays its
 * acknowledgement, and the leader's window stops the appends.
 *
 * Invariant: the backlog has only entries that this member knows to be committed. It therefore
 * drains without the leader, and a delayed acknowledgement never waits for itself.
 */

import { type Message, MessageType } from "@etcd-ts/proto";
import { AFTER_SNAPSHOT_MS } from "../limits.ts";

/** The memory of an entry besides its data. */
const ENTRY_OVERHEAD_BYTES = 256;

export class AcknowledgementPace {
  /** The unapplied appends that were committed when they arrived. `index` is their last entry's. */
  private backlog: { readonly index: number; readonly bytes: number }[] = [];
  private backlogBytes = 0;
  /**
   * After a snapshot, nothing is delayed until this index is applied; it is Infinity until the log is
   * current. An upstream leader keeps the entries after a snapshot only briefly, and would send the
   * next one to a member that delays them.
   */
  private exemptUntilIndex = 0;
  /** The last delayed acknowledgement, which covers the earlier ones. */
  private held: Message | undefined;

  constructor(private readonly backlogBytesMax: number) {}

  /** The indexes are this member's commit index before and after raft has processed the append. */
  onAppend({ entries, commit }: Message, committedBefore: number, committed: number): void {
    const index = entries.at(-1)?.index ?? 0;
    const isCurrent = index > commit && committed >= commit;
    if (isCurrent && this.exemptUntilIndex === Number.POSITIVE_INFINITY) this.exemptUntilIndex = commit;
    if (this.exemptUntilIndex > 0 || index <= committedBefore || index > committed) return;
    let bytes = 0;
    for (const { data } of entries) bytes += ENTRY_OVERHEAD_BYTES + (data?.length ?? 0);
    this.backlog.push({ index, bytes });
    this.backlogBytes += bytes;
  }

  onSnapshot(): void {
    this.exemptUntilIndex = Number.POSITIVE_INFINITY;
    this.backlog = [];
    this.backlogBytes = 0;
    this.held = undefined;
  }

  /** After a long silence, the leader can have far more to send than followed the snapshot. */
  onLeaderHeard(silenceMs: number): void {
    if (silenceMs > AFTER_SNAPSHOT_MS) this.exemptUntilIndex = 0;
  }

  /** Returns false if the response is to be sent now. */
  maybeHold(response: Message): boolean {
    const { type, reject, index, term } = response;
    if (type !== MessageType.AppResp || reject || this.backlogBytes <= this.backlogBytesMax) return false;
    if (index > this.backlog.at(-1)!.index) return false;
    if (this.held?.term !== term || index > this.held.index) this.held = response;
    return true;
  }

  /** Returns the delayed acknowledgement when the backlog has room again. */
  onApplied(index: number): Message | undefined {
    if (index >= this.exemptUntilIndex) this.exemptUntilIndex = 0;
    while (this.backlog.length > 0 && this.backlog[0]!.index <= index)
      this.backlogBytes -= this.backlog.shift()!.bytes;
    if (this.backlogBytes > this.backlogBytesMax) return undefined;
    const due = this.held;
    this.held = undefined;
    return due;
  }
}
