/** What a leader contributes to the repair of one of its members. See `PeerProvenance`. */

import { AlarmAction, AlarmType, createAlarmRequest } from "@etcd-ts/proto";
import type { MemberView } from "@etcd-ts/server";

/** A request that every release commits through raft, and that changes nothing. */
export const NO_OPERATION = createAlarmRequest({ action: AlarmAction.DEACTIVATE, alarm: AlarmType.NONE });

/**
 * The term of each voter but `damaged`, if all of them have acknowledged the entry at `index` to
 * this leader. Undefined otherwise.
 */
export function termsOfVoters(
  leader: MemberView,
  damaged: bigint,
  index: number,
): Map<bigint, number> | undefined {
  const { progress } = leader.raftStatus();
  const voters = leader.membership.voters().filter((id) => id !== damaged);
  const hasEntry = (voter: bigint) => progress.some(({ id, match }) => id === voter && match >= index);
  if (!leader.isLeader || !voters.every(hasEntry)) return undefined;
  return new Map(voters.map((id) => [id, leader.status.term]));
}
