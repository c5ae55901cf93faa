/** Checks changes of the membership, and proposes them for a caller. */

import { ConfChangeType, ERRORS } from "@etcd-ts/proto";
import { computeMemberId } from "../membership/identity.ts";
import { encodeMemberRecord, encodePromotion, type MemberRecord } from "../membership/member-record.ts";
import {
  additionError,
  promotionError,
  type ReconfiguredCluster,
  removalError,
} from "../membership/reconfiguration-rules.ts";
import type { ServerMetrics } from "../metrics/server-metrics.ts";
import type { ServedMember } from "../node/served-member.ts";
import type { ChangeWaiter } from "../proposal/membership-changes.ts";

/**
 * A learner that has a smaller share of the leader's log would slow the cluster down as a voter.
 */
const LEARNER_IS_READY_FROM = 0.9;
/** A member that has been reachable for this time counts as connected. */
const STABLE_MS = 5000;

/** `peerUrls`: sorted. Returns the member that the change adds if it succeeds. */
export function addMember(
  member: ServedMember,
  peerUrls: readonly string[],
  isLearner: boolean,
  waiter: ChangeWaiter,
): MemberRecord {
  const check = () =>
    member.options.strictReconfigCheck ? additionError(viewOf(member), isLearner) : undefined;
  const id = computeMemberId(peerUrls, "", Math.floor(member.clock.unixSeconds()));
  const added = { id, peerUrls, isLearner, name: "", clientUrls: [] };
  const type = isLearner ? ConfChangeType.AddLearnerNode : ConfChangeType.AddNode;
  member.changeMembership({ type, nodeId: id, context: encodeMemberRecord(added), waiter, check });
  return added;
}

export function removeMember(member: ServedMember, id: bigint, waiter: ChangeWaiter): void {
  const check = () => {
    if (member.options.strictReconfigCheck) return removalError(viewOf(member), id);
    // No member could apply the removal of the last voter, or start with it in its log.
    return member.membership.cluster.onlyVoter === id ? ERRORS.memberNotEnoughStarted : undefined;
  };
  member.changeMembership({ type: ConfChangeType.RemoveNode, nodeId: id, context: "", waiter, check });
}

export function updateMember(
  member: ServedMember,
  id: bigint,
  peerUrls: readonly string[],
  waiter: ChangeWaiter,
): void {
  const record = { id, peerUrls, isLearner: false, name: "", clientUrls: [] };
  member.changeMembership({
    type: ConfChangeType.UpdateNode,
    nodeId: id,
    context: encodeMemberRecord(record),
    waiter,
  });
}

/**
 * Only the leader knows how much of the log the learner has. It counts promotions and rejections.
 * `onNotLeader` is called instead of the caller if this member does not lead when the change is due.
 */
export function promoteMember(
  member: ServedMember,
  id: bigint,
  caller: ChangeWaiter,
  onNotLeader = () => caller.onRejected(ERRORS.notLeader),
): void {
  const check = () => {
    if (member.status.leader !== member.id) return ERRORS.notLeader;
    const share = member.shareOfLog(id);
    if (share === undefined) return ERRORS.memberNotFound;
    if (share < LEARNER_IS_READY_FROM) return ERRORS.learnerNotReady;
    return member.options.strictReconfigCheck ? promotionError(viewOf(member)) : undefined;
  };
  const waiter = counted(member.metrics, caller, onNotLeader);
  member.changeMembership({
    type: ConfChangeType.AddNode,
    nodeId: id,
    context: encodePromotion(id),
    waiter,
    check,
  });
}

function counted(metrics: ServerMetrics, waiter: ChangeWaiter, onNotLeader: () => void): ChangeWaiter {
  const failures = metrics.learnerPromotionFailures;
  return {
    get gone() {
      return waiter.gone;
    },
    get detached() {
      return waiter.detached === true;
    },
    checkPermission: () => waiter.checkPermission?.(),
    onApplied(members) {
      metrics.learnerPromotions++;
      waiter.onApplied(members);
    },
    onRejected(error) {
      if (error === ERRORS.notLeader) return onNotLeader();
      failures.set(error.message, (failures.get(error.message) ?? 0) + 1);
      waiter.onRejected(error);
    },
  };
}

function viewOf(member: ServedMember): ReconfiguredCluster {
  return {
    members: member.membership.list(),
    isConnected: (id) => id === member.id || (member.reachableForMs(id) ?? 0) >= STABLE_MS,
    isReachable: (id) => id === member.id || member.reachableForMs(id) !== undefined,
  };
}
