/** One renewal of a lease on the leader, requested by another member for its client. */

import { createLeaseCheckpointRequest, ERRORS, RaftRequestField, type Status } from "@etcd-ts/proto";
import type { RenewResult } from "../lease/lessor.ts";
import type { ServedMember } from "../node/served-member.ts";
import { InternalProposal } from "../proposal/proposal.ts";
import { BarrierRead } from "../read/read.ts";

export type RenewalResult =
  | { readonly error: undefined; readonly ttlSeconds: number }
  | { readonly error: Status };

/**
 * `onEnd` is called once, at the end of this turn at the earliest, because the time is only exact
 * then. The caller holds the lease meanwhile (`Lessor.hold`).
 */
export function renewLease(member: ServedMember, id: bigint, onEnd: (outcome: RenewalResult) => void): void {
  renew(member, id, onEnd, false);
}

/** Must be called at the end of a turn. */
export function tryRenewal(
  { leadership, lessor, nowMs, expiryClock }: ServedMember,
  id: bigint,
): RenewResult {
  return leadership.isCertain ? lessor.renew(id, nowMs, expiryClock.timeMs) : "not-primary";
}

function renew(
  member: ServedMember,
  id: bigint,
  onEnd: (outcome: RenewalResult) => void,
  isCaughtUp: boolean,
): void {
  member.atTurnEnd(() => finishRenewal(member, id, tryRenewal(member, id), onEnd, isCaughtUp));
}

/**
 * Does what is missing after the lessor's first response. `isCaughtUp`: this member has applied
 * every grant that a client has been notified of.
 */
export function finishRenewal(
  member: ServedMember,
  id: bigint,
  renewal: RenewResult,
  onEnd: (outcome: RenewalResult) => void,
  isCaughtUp = false,
): void {
  const again = (catchesUp: boolean) => (error: Status | undefined) =>
    error === undefined ? renew(member, id, onEnd, catchesUp) : onEnd({ error });
  switch (renewal) {
    case "not-found":
      // A follower can apply a grant, and respond to its client, before the leader applies it.
      if (!isCaughtUp) return member.read(new BarrierRead(again(true)));
      return onEnd({ error: ERRORS.leaseNotFound });
    case "not-primary":
      return onEnd({ error: ERRORS.notPrimaryLessor });
    case "expired":
      return member.lessor.whenRemoved(id, (gone) =>
        onEnd({ error: gone ? ERRORS.leaseNotFound : ERRORS.notPrimaryLessor }),
      );
    case "checkpointed":
      return clearCheckpoint(member, id, again(isCaughtUp));
    default:
      member.metrics.leasesRenewed++;
      return onEnd({ error: undefined, ttlSeconds: renewal });
  }
}

/** After this, every member counts the whole TTL from now. It must happen before the renewal. */
function clearCheckpoint(member: ServedMember, id: bigint, onEnd: (error: Status | undefined) => void): void {
  const request = createLeaseCheckpointRequest({ checkpoints: [{ id, remainingTtl: 0 }] });
  const onCleared = member.lessor.checkpoints.clearing(id);
  const { term } = member.status;
  const proposal = new InternalProposal(RaftRequestField.leaseCheckpoint, request, (error) => {
    if (error === undefined) onCleared();
    // The renewal continues at the next leader.
    const isDeposed = member.status.term !== term || member.status.leader !== member.id;
    onEnd(error !== undefined && isDeposed ? ERRORS.notPrimaryLessor : error);
  });
  member.propose(proposal);
}
