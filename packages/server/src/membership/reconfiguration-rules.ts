/**
 * Decides which changes of the membership are rejected because the cluster could lose its quorum
 * (`peer-protocol.md`). A member has started when it has a name. A voter that was added and
 * never started also counts for the quorum.
 */

import { type ConfChange, ConfChangeType, ERRORS, type Status } from "@etcd-ts/proto";
import type { MemberRecord } from "./member-record.ts";

export interface ReconfiguredCluster {
  readonly members: readonly MemberRecord[];
  /**
   * Whether the member has been connected long enough to rely on it. A member is always connected
   * to itself.
   */
  isConnected(id: bigint): boolean;
  /** Whether there is a connection to the member now, however recent. */
  isReachable(id: bigint): boolean;
}

/** The reason why no member may be added now, or undefined. */
export function additionError(view: ReconfiguredCluster, isLearner: boolean): Status | undefined {
  const voters = votersOf(view);
  const started = voters.filter(isStarted).length;
  const isAlone = voters.length === 1 && started === 1;
  const quorum = quorumOf(voters.length + 1);
  if (!isLearner && !isAlone && started < quorum) return ERRORS.memberNotEnoughStarted;
  const connected = voters.filter(({ id }) => view.isConnected(id)).length;
  return voters.length > 1 && connected < quorum ? ERRORS.unhealthy : undefined;
}

/** An unknown id counts as a voter's. */
export function removalError(view: ReconfiguredCluster, id: bigint): Status | undefined {
  if (view.members.some((member) => member.id === id && member.isLearner)) return undefined;
  const others = votersOf(view).filter((voter) => voter.id !== id);
  if (others.filter(isStarted).length < quorumOf(others.length)) return ERRORS.memberNotEnoughStarted;
  // Removing a member that cannot be reached loses nothing.
  if (!view.isReachable(id)) return undefined;
  const connected = votersOf(view).filter((voter) => view.isConnected(voter.id)).length;
  return connected - 1 < quorumOf(others.length) ? ERRORS.unhealthy : undefined;
}

export function promotionError(view: ReconfiguredCluster): Status | undefined {
  const voters = votersOf(view);
  const started = voters.filter(isStarted).length + 1;
  return started < quorumOf(voters.length + 1) ? ERRORS.memberNotEnoughStarted : undefined;
}

/**
 * Applies the rules above to an encoded change. One that leaves the voters as they are passes, so
 * that its sender gets the result of applying it.
 */
export function checkVoterChange(
  view: ReconfiguredCluster,
  { type, nodeId }: ConfChange,
): Status | undefined {
  const member = view.members.find(({ id }) => id === nodeId);
  if (type === ConfChangeType.RemoveNode) return member && removalError(view, nodeId);
  if (type !== ConfChangeType.AddNode) return undefined;
  if (member === undefined) return additionError(view, false);
  return member.isLearner ? promotionError(view) : undefined;
}

function votersOf({ members }: ReconfiguredCluster): readonly MemberRecord[] {
  return members.filter(({ isLearner }) => !isLearner);
}

function isStarted({ name }: MemberRecord): boolean {
  return name !== "";
}

export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}
