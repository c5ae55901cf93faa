/**
 * Checkpoints of leases: the leader writes through raft how much time a lease has left. Without
 * them, each new leader would give every lease its whole TTL again. A renewal makes a checkpoint
 * wrong, so it must clear it through raft first.
 *
 * This class says which checkpoints are due. Only the primary has any.
 */

import { assert, type ClientIdMap, DeadlineHeap } from "@etcd-ts/base";
import { type Lease, type LeaseRecord, remainingSecondsOf } from "./lease.ts";

export class LeaseCheckpoints {
  private readonly leases: ClientIdMap<Lease>;
  /** Infinity: the feature gate `LeaseCheckpoint` is off. */
  private readonly intervalMs: number;
  private due = new DeadlineHeap<Lease>();
  /** Counts the calls that took checkpoints. */
  private taken = 0;

  /** `deadlineOf` includes the time that a former leader may have acknowledged. */
  constructor(
    leases: ClientIdMap<Lease>,
    private readonly deadlineOf: (lease: Lease) => number,
    intervalMs = Number.POSITIVE_INFINITY,
  ) {
    this.leases = leases;
    this.intervalMs = intervalMs;
  }

  /** Called when the lease has a new deadline or a new checkpoint. */
  schedule(lease: Lease): void {
    this.unschedule(lease);
    const dueMs = this.dueMs(lease);
    if (dueMs < lease.expiresAtMs) lease.checkpointing = this.due.push(dueMs, lease);
  }

  unschedule(lease: Lease): void {
    if (this.due.has(lease.checkpointing)) this.due.remove(lease.checkpointing);
    lease.checkpointing = undefined;
  }

  /** Forgets all times at once. */
  clear(): void {
    this.due = new DeadlineHeap();
  }

  /** When {@link takeDue} can next return a lease. Infinity if never. */
  nextMs(): number {
    return this.due.peek()?.atMs ?? Number.POSITIVE_INFINITY;
  }

  /**
   * Returns at most `limit` leases whose remaining TTL must be written through raft. Leases that
   * are kept alive are not among them, since a new leader would give them little more time than
   * they have.
   */
  takeDue(nowMs: number, limit: number): LeaseRecord[] {
    const records: LeaseRecord[] = [];
    this.taken++;
    while (records.length < limit) {
      const lease = this.due.popDue(nowMs);
      if (lease === undefined) break;
      lease.checkpointing = undefined;
      if (lease.expiresAtMs <= nowMs) continue;
      if (this.dueMs(lease) > nowMs) {
        this.schedule(lease);
        continue;
      }
      records.push(this.take(lease, nowMs));
      // The checkpoint becomes due again unless it is applied before this time.
      lease.checkpointing = this.due.push(nowMs + this.intervalMs, lease);
    }
    return records;
  }

  /**
   * Called when a renewal is about to clear the lease's checkpoint through raft. Returns the
   * function to call when that entry is applied: checkpoints that were taken before this call
   * precede it in the log, and those taken since do not.
   */
  clearing(id: bigint): () => void {
    const { taken } = this;
    return () => {
      const lease = this.leases.get(id);
      if (lease !== undefined && lease.lastCheckpoint <= taken) lease.lastCheckpoint = 0;
    };
  }

  /**
   * The lease can be renewed only after this checkpoint was cleared, even before the log has it.
   */
  private take(lease: Lease, nowMs: number): LeaseRecord {
    const { id, ttlSeconds } = lease;
    const expiresAtMs = this.deadlineOf(lease);
    // The checkpoint would set the TTL of a lease that was granted again, or that another leader
    // renews.
    assert(lease.expiry !== undefined, "only a lease with a deadline gets a checkpoint");
    lease.lastCheckpoint = this.taken;
    // At least a second: 0 would mean the whole TTL.
    return { id, ttlSeconds, remainingTtlSeconds: Math.max(1, Math.ceil((expiresAtMs - nowMs) / 1000)) };
  }

  /** When a new leader would give the lease one interval more than it has left. */
  private dueMs(lease: Lease): number {
    return lease.expiresAtMs - remainingSecondsOf(lease) * 1000 + this.intervalMs;
  }
}
