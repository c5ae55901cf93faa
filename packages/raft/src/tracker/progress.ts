/**
 * What the leader knows of one follower's log, and how it sends to it.
 *
 *              BecomeReplicate                 BecomeSnapshot
 *      Probe  ------------------->  Replicate  -------------->  Snapshot
 *        ^   <-------------------       |                          |
 *        |         BecomeProbe          +<-------------------------+
 *        +-----------------------------------------------------------+
 *
 * Probe: it is unknown where the logs part, so one append is sent at a time. Replicate: appends are
 * sent optimistically, up to the inflight window. Snapshot: nothing is sent until the snapshot has
 * arrived or failed.
 *
 * Invariants: match < next; sentCommit < next, unless a heartbeat said more.
 */

import { assert } from "@etcd-ts/base";
import type { Inflights } from "./inflights.ts";

export type ProgressState = "StateProbe" | "StateReplicate" | "StateSnapshot";

export class Progress {
  readonly id: bigint;
  /** Largest index known to be on the follower's disk. */
  match: number;
  /** Index of the next entry to send. */
  next: number;
  /** The largest commit index sent to the follower, as far as it had the entries. */
  sentCommit = 0;
  state: ProgressState = "StateProbe";
  /** Index of the pending snapshot; 0 in other states. */
  pendingSnapshot = 0;
  /** The follower was heard from since the last quorum check. */
  recentActive = false;
  /** No appends for now: the probe is unacknowledged, or the window is full. */
  appendPaused = false;
  inflights: Inflights;
  isLearner: boolean;

  constructor(id: bigint, match: number, next: number, inflights: Inflights, isLearner: boolean) {
    this.id = id;
    this.match = match;
    this.next = next;
    this.inflights = inflights;
    this.isLearner = isLearner;
  }

  /** Starts a new term: nothing is known any more, except whether the member is a learner. */
  reset(match: number, next: number): void {
    this.match = match;
    this.next = next;
    this.sentCommit = 0;
    this.recentActive = false;
    this.enter("StateProbe");
  }

  becomeProbe(): void {
    // After a snapshot the follower has at least its index, so probing starts behind it.
    const pending = this.state === "StateSnapshot" ? this.pendingSnapshot : 0;
    this.enter("StateProbe");
    this.next = Math.max(this.match + 1, pending + 1);
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
  }

  becomeReplicate(): void {
    this.enter("StateReplicate");
    this.next = this.match + 1;
  }

  becomeSnapshot(index: number): void {
    this.enter("StateSnapshot");
    this.pendingSnapshot = index;
    this.next = index + 1;
    this.sentCommit = index;
  }

  private enter(state: ProgressState): void {
    this.appendPaused = false;
    this.pendingSnapshot = 0;
    this.state = state;
    this.inflights.clear();
  }

  isPaused(): boolean {
    return this.state === "StateSnapshot" || this.appendPaused;
  }

  /** Records that an append with `count` entries of `bytes` payload was sent. */
  sentEntries(count: number, bytes: number): void {
    assert(this.state !== "StateSnapshot", "raft: sending append in snapshot state");
    if (this.state === "StateReplicate") {
      if (count > 0) {
        this.next += count;
        this.inflights.add(this.next - 1, bytes);
      }
      this.appendPaused = this.inflights.full();
    } else if (count > 0) {
      this.appendPaused = true;
    }
  }

  /**
   * Records that the follower acknowledged up to `index`. Returns false if that was already known.
   */
  maybeUpdate(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.appendPaused = false;
    return true;
  }

  /**
   * Records that the follower rejected the append after `rejected`. Returns false if the response
   * is out of date.
   */
  maybeDecreaseTo(rejected: number, hint: number): boolean {
    if (this.state === "StateReplicate") {
      if (rejected <= this.match) return false;
      this.next = this.match + 1;
      this.sentCommit = Math.min(this.sentCommit, this.next - 1);
      return true;
    }
    if (this.next - 1 !== rejected) return false;
    this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    this.appendPaused = false;
    return true;
  }

  /** Whether an empty append would notify the follower of a commit that it can use. */
  canBumpCommit(committed: number): boolean {
    return committed > this.sentCommit && this.sentCommit < this.next - 1;
  }

  clone(): Progress {
    const copy = new Progress(this.id, this.match, this.next, this.inflights.clone(), this.isLearner);
    copy.sentCommit = this.sentCommit;
    copy.state = this.state;
    copy.pendingSnapshot = this.pendingSnapshot;
    copy.recentActive = this.recentActive;
    copy.appendPaused = this.appendPaused;
    return copy;
  }

  describe(): string {
    let text = `${this.state} match=${this.match} next=${this.next}`;
    if (this.isLearner) text += " learner";
    if (this.isPaused()) text += " paused";
    if (this.pendingSnapshot > 0) text += ` pendingSnap=${this.pendingSnapshot}`;
    if (!this.recentActive) text += " inactive";
    if (this.inflights.count > 0) {
      text += ` inflight=${this.inflights.count}`;
      if (this.inflights.full()) text += "[full]";
    }
    return text;
  }

  invariants(): void {
    assert(this.match < this.next, "progress: match < next");
    assert(
      this.pendingSnapshot > 0 === (this.state === "StateSnapshot"),
      "progress: pending snapshot iff in Snapshot",
    );
    assert(
      this.inflights.count === 0 || this.state === "StateReplicate",
      "progress: inflights only in Replicate",
    );
    this.inflights.invariants();
  }
}
