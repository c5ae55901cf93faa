/**
 * Measures where the time of writes goes. Each member measures its own part. Only a leader can
 * measure `quorum`.
 *
 *    arrival ─ queued ─> raft ─┬─ fsync ──> on this disk ─┬─ applied ─> result ─ answered ─> socket
 *                              └─ quorum ─> committed ────┘
 *
 * One append at a time is followed on its way. The cost therefore does not grow with the load, and
 * nothing is allocated for a write.
 */

import type { Clock } from "@etcd-ts/base";
import { APPLY_SECONDS, Histogram } from "@etcd-ts/base";

export class WriteTimes {
  /** The steps in their order, by their names in the metrics. */
  readonly steps = {
    queued: new Histogram(APPLY_SECONDS),
    fsync: new Histogram(APPLY_SECONDS),
    quorum: new Histogram(APPLY_SECONDS),
    applied: new Histogram(APPLY_SECONDS),
    answered: new Histogram(APPLY_SECONDS),
  };
  /** The other members, as long as this one leads. */
  followers: readonly FollowerTimes[] = [];
  /** The last entry of this member's log. */
  lastIndex = 0;
  private lastAppendedAtMs = 0;
  private positions: readonly FollowerPosition[] = [];
  /** The last entry of the append that is followed. 0 if the next append is to be followed. */
  private index = 0;
  private appendedAtMs = 0;
  private isDurable = false;
  private isCommitted = false;
  private isApplied = false;
  /** When the last step ended. */
  private endedAtMs = 0;

  constructor(private readonly clock: Clock) {}

  /** Proposals go to raft. The first of them, which has waited longest, arrived at this time. */
  onProposed(arrivedAtMs: number): void {
    this.steps.queued.observe(Math.max(this.clock.nowMs() - arrivedAtMs, 0) / 1000);
  }

  /** Entries up to `index` go to the log. */
  onAppended(index: number): void {
    const nowMs = this.clock.nowMs();
    this.lastIndex = index;
    this.lastAppendedAtMs = nowMs;
    for (const follower of this.followers) follower.onAppended(index, nowMs);
    if (this.index > 0) return;
    this.index = index;
    this.appendedAtMs = nowMs;
    this.isDurable = false;
    this.isCommitted = false;
  }

  /** Entries up to `index` are on the disk of this member. */
  onDurable(index: number): void {
    if (this.isDurable || this.index === 0 || index < this.index) return;
    this.isDurable = true;
    this.endStep(this.appendedAtMs, this.steps.fsync);
  }

  /**
   * Entries up to `index` may be committed. A follower learns of that later than the leader, so it
   * does not measure how long the quorum takes.
   */
  onCommitted(index: number, isLeader: boolean): void {
    if (this.isCommitted || this.index === 0 || index < this.index) return;
    this.isCommitted = true;
    this.endStep(this.appendedAtMs, isLeader ? this.steps.quorum : undefined);
  }

  /** Called on the leader when more entries may be on the disks of other members. */
  onPositions(positions: readonly FollowerPosition[], ownId: bigint): void {
    if (positions !== this.positions) this.follow(positions, ownId);
    for (const follower of this.followers)
      follower.onProgress(this.clock, this.lastIndex, this.lastAppendedAtMs);
  }

  /** Entries up to `index` are applied. Their responses are sent at the end of the turn. */
  onApplied(index: number): void {
    if (this.index === 0 || this.isApplied || index < this.index) return;
    this.endStep(this.endedAtMs, this.steps.applied);
    this.isApplied = true;
    this.clock.afterTurn(this.onTurnOver);
  }

  private readonly onTurnOver = (): void => {
    if (this.isApplied) this.endStep(this.endedAtMs, this.steps.answered);
    this.isApplied = false;
    this.index = 0;
  };

  /** Called when the leader changes: the append that is followed may be lost. */
  restart(): void {
    this.index = 0;
    this.isApplied = false;
    this.followers = [];
    this.positions = [];
  }

  private endStep(beganAtMs: number, step: Histogram | undefined): void {
    this.endedAtMs = this.clock.nowMs();
    step?.observe((this.endedAtMs - beganAtMs) / 1000);
  }

  private follow(positions: readonly FollowerPosition[], ownId: bigint): void {
    this.positions = positions;
    this.followers = positions
      .filter(({ id }) => id !== ownId)
      .map((position) => {
        const known = this.followers.find((follower) => follower.position.id === position.id);
        if (known === undefined) return this.newFollower(position);
        known.position = position;
        return known;
      });
  }

  /** The entries that it already lacks count from now, because an idle cluster appends no others. */
  private newFollower(position: FollowerPosition): FollowerTimes {
    const follower = new FollowerTimes(position);
    if (position.match < this.lastIndex) follower.onAppended(this.lastIndex, this.clock.nowMs());
    return follower;
  }
}

/** What the leader knows of a member's log. */
export interface FollowerPosition {
  readonly id: bigint;
  /** The last index that the member is known to have on its disk. */
  readonly match: number;
}

/**
 * Measures how long one follower takes until it has the leader's writes on its disk. One append at
 * a time is followed.
 */
export class FollowerTimes {
  /** Measures from the leader's append until it learns that the follower has it on its disk. */
  readonly durable = new Histogram(APPLY_SECONDS);
  /** The last entry of the append that is followed. 0 if there is none. */
  private index = 0;
  private appendedAtMs = 0;
  /** The follower has every entry that was appended before this time. */
  private completeAtMs = 0;

  constructor(public position: FollowerPosition) {}

  onAppended(index: number, nowMs: number): void {
    if (this.index > 0) return;
    this.index = index;
    this.appendedAtMs = nowMs;
    this.completeAtMs = nowMs;
  }

  /** Called when the position may have moved, with the leader's last append. */
  onProgress(clock: Clock, lastIndex: number, lastAppendedAtMs: number): void {
    if (this.index === 0 || this.position.match < this.index) return;
    this.durable.observe((clock.nowMs() - this.appendedAtMs) / 1000);
    this.completeAtMs = this.appendedAtMs;
    this.index = this.position.match < lastIndex ? lastIndex : 0;
    this.appendedAtMs = lastAppendedAtMs;
  }

  /**
   * An upper bound on how long this leader has known the follower to lack its oldest missing entry.
   * 0 if it lacks none.
   */
  lagMs(nowMs: number): number {
    return this.index === 0 ? 0 : nowMs - this.completeAtMs;
  }
}
