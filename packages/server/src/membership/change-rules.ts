/**
 * Which changes of members are rejected. All members must decide identically, because raft's
 * configuration follows from it (`peer-protocol.md`).
 */

import { EMPTY_BYTES, utf8String } from "@etcd-ts/base";
import { type ConfChange, ConfChangeType } from "@etcd-ts/proto";
import { decodeMemberContext, type MemberChangeContext, type MemberRecord } from "./member-record.ts";

export type MembershipError =
  | "ID removed"
  | "ID exists"
  | "ID not found"
  | "peerURL exists"
  | "can only promote a learner member"
  | "too many learner members in cluster";

export interface KnownMembers {
  readonly present: ReadonlyMap<bigint, MemberRecord>;
  readonly removed: ReadonlySet<bigint>;
}

/** The reason why the change is rejected, or undefined. */
export function changeError(
  known: KnownMembers,
  change: ConfChange,
  maxLearners: number,
): MembershipError | undefined {
  const { present, removed } = known;
  const { nodeId, type } = change;
  const member = present.get(nodeId);
  if (removed.has(nodeId)) return "ID removed";
  if (type === ConfChangeType.RemoveNode) return member === undefined ? "ID not found" : undefined;
  const context = memberContextOf(change);
  if (type === ConfChangeType.UpdateNode) {
    if (member === undefined) return "ID not found";
    return isTaken(present, context.member) ? "peerURL exists" : undefined;
  }
  if (context.isPromote) {
    if (member === undefined) return "ID not found";
    return member.isLearner ? undefined : "can only promote a learner member";
  }
  if (member !== undefined) return "ID exists";
  if (isTaken(present, context.member)) return "peerURL exists";
  const learners = Array.from(present.values()).filter(({ isLearner }) => isLearner);
  const isOneTooMany = context.member.isLearner && learners.length >= maxLearners;
  return isOneTooMany ? "too many learner members in cluster" : undefined;
}

/** Whether another member has one of the peer URLs. */
function isTaken(present: KnownMembers["present"], { id, peerUrls }: MemberRecord): boolean {
  return Array.from(present.values()).some(
    (other) => other.id !== id && other.peerUrls.some((url) => peerUrls.includes(url)),
  );
}

/** Whether {@link changeError} can validate it. */
export function isConfChange(change: ConfChange): boolean {
  switch (change.type) {
    case ConfChangeType.RemoveNode:
      return true;
    case ConfChangeType.AddNode:
    case ConfChangeType.AddLearnerNode:
    case ConfChangeType.UpdateNode:
      return change.nodeId !== 0n && decodeContextOf(change) !== undefined;
    default:
      return false;
  }
}

/** The member that the change is about, as it will be. */
export function memberContextOf(change: ConfChange): MemberChangeContext {
  const context = decodeContextOf(change);
  if (context === undefined)
    throw new Error(`a configuration change of node ${change.nodeId.toString(16)} carries no such member`);
  return context;
}

function decodeContextOf({ nodeId, context }: ConfChange): MemberChangeContext | undefined {
  const decoded = decodeMemberContext(utf8String(context ?? EMPTY_BYTES));
  return decoded?.member.id === nodeId ? decoded : undefined;
}
