/**
 * Applies configuration changes. They are checked against the membership, and then passed to raft
 * and to the membership together, so that these two always agree (`peer-protocol.md`). Raft gets
 * invalid changes too, with no node in them, because it must clear its pending change.
 */

import { type ConfChange, ConfChangeType, ERRORS, type Status } from "@etcd-ts/proto";
import type { MemberLogger } from "../log/member-logger.ts";
import { type MembershipError, memberContextOf } from "../membership/change-rules.ts";
import type { Membership } from "../membership/membership.ts";
import type { ChangeWaiter } from "../proposal/membership-changes.ts";

export interface ConfChangeContext {
  readonly membership: Membership;
  readonly memberLogger: MemberLogger;
  readonly maxLearners: number;
  /** Passes the change to raft, and stores the new configuration with the next batch. */
  applyToRaft(change: ConfChange): void;
  /** Returns the caller on this member that waits for the change with this id, and forgets it. */
  takeChange(id: bigint): ChangeWaiter | undefined;
}

export function applyConfChange(context: ConfChangeContext, change: ConfChange): void {
  const waiter = context.takeChange(change.id);
  const error = context.membership.changeError(change, context.maxLearners);
  if (error !== undefined) {
    context.applyToRaft({ ...change, nodeId: 0n });
    waiter?.onRejected(STATUSES[error]);
    return;
  }
  context.applyToRaft(change);
  changeMembership(context, change);
  waiter?.onApplied(context.membership.list());
}

const STATUSES: Readonly<Record<MembershipError, Status>> = {
  "ID removed": ERRORS.memberNotFound,
  "ID not found": ERRORS.memberNotFound,
  "ID exists": ERRORS.memberExist,
  "peerURL exists": ERRORS.peerUrlExist,
  "can only promote a learner member": ERRORS.memberNotLearner,
  "too many learner members in cluster": ERRORS.tooManyLearners,
};

function changeMembership({ membership, memberLogger }: ConfChangeContext, change: ConfChange): void {
  switch (change.type) {
    case ConfChangeType.AddNode:
    case ConfChangeType.AddLearnerNode: {
      const { member, isPromote } = memberContextOf(change);
      if (isPromote) memberLogger.promoted(member.id);
      else memberLogger.added(member);
      return isPromote ? membership.promote(member.id) : membership.add(member);
    }
    case ConfChangeType.RemoveNode:
      memberLogger.removed(membership.get(change.nodeId)!);
      return membership.remove(change.nodeId);
    case ConfChangeType.UpdateNode: {
      const { peerUrls } = memberContextOf(change).member;
      memberLogger.peerUrlsUpdated(membership.get(change.nodeId)!, peerUrls);
      return membership.updatePeerUrls(change.nodeId, peerUrls);
    }
  }
}

/** Logs a change that was already applied before a restart. */
export function logReplayedChange(memberLogger: MemberLogger, change: ConfChange): void {
  const isAddition = change.type === ConfChangeType.AddNode || change.type === ConfChangeType.AddLearnerNode;
  if (!isAddition) return;
  const { member, isPromote } = memberContextOf(change);
  if (!isPromote) memberLogger.addedBefore(member);
}
