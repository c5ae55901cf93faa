/**
 * The leader's work for leases. It proposes the revocation of expired leases, each as its own
 * entry. From time to time it also writes the remaining TTL of long leases through raft, so that
 * they do not start again under a new leader. Proposals that are rejected or lost become due again.
 */

import { createLeaseCheckpointRequest, createLeaseRevokeRequest, RaftRequestField } from "@etcd-ts/proto";
import type { Lessor } from "../lease/lessor.ts";
import { InternalProposal, type Proposal } from "../proposal/proposal.ts";
import type { ExpiryClock } from "./expiry-clock.ts";
import { RevocationPace } from "./revocation-pace.ts";

/** How many leases one checkpoint entry may contain, and the pause before the next entry. */
const CHECKPOINT_LEASES_MAX = 1000;
const CHECKPOINT_PAUSE_MS = 20;

export class LeaseKeeper {
  private readonly pace = new RevocationPace();
  /** Time of the last turn. */
  private nowMs = 0;
  /** When the next checkpoint may be proposed. */
  private checkpointsResumeAtMs = 0;

  /** `onExpired` is called for each revoked lease. */
  constructor(
    private readonly state: { readonly lessor: Lessor },
    private readonly clock: ExpiryClock,
    private readonly propose: (proposal: Proposal) => void,
    private readonly onExpired: () => void,
  ) {}

  /** Called each turn while this member leads and has applied all entries of earlier terms. */
  onTurn(nowMs: number): void {
    this.nowMs = nowMs;
    if (this.state.lessor.nextExpiryMs() <= this.clock.timeMs) this.revokeExpired();
    if (this.nextCheckpointMs() <= nowMs) this.checkpoint();
  }

  /** Returns when the next turn is needed, or Infinity if only an event can make work due. */
  nextWakeMs(): number {
    return Math.min(this.nextRevocationMs(), this.nextCheckpointMs());
  }

  private nextRevocationMs(): number {
    const { clock } = this;
    const expiryMs = this.state.lessor.nextExpiryMs();
    if (expiryMs <= clock.timeMs) return this.pace.readyAtMs;
    // The next tick looks at a deadline that waits for renewals.
    return expiryMs <= this.nowMs ? Number.POSITIVE_INFINITY : expiryMs;
  }

  private revokeExpired(): void {
    const expired = this.state.lessor.takeExpired(this.nowMs, this.pace.limit(this.nowMs), this.clock.timeMs);
    this.pace.use(expired.length);
    for (const id of expired) {
      const request = createLeaseRevokeRequest({ id });
      this.propose(
        new InternalProposal(RaftRequestField.leaseRevoke, request, (error) => {
          if (error === undefined) this.onExpired();
        }),
      );
    }
  }

  private checkpoint(): void {
    const due = this.state.lessor.checkpoints.takeDue(this.nowMs, CHECKPOINT_LEASES_MAX);
    if (due.length === 0) return;
    this.checkpointsResumeAtMs = this.nowMs + CHECKPOINT_PAUSE_MS;
    const checkpoints = due.map(({ id, remainingTtlSeconds }) => ({ id, remainingTtl: remainingTtlSeconds }));
    const request = createLeaseCheckpointRequest({ checkpoints });
    const field = RaftRequestField.leaseCheckpoint;
    this.propose(new InternalProposal(field, request, () => {}));
  }

  private nextCheckpointMs(): number {
    return Math.max(this.state.lessor.checkpoints.nextMs(), this.checkpointsResumeAtMs);
  }
}
