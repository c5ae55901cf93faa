/** Creates a member from its log and its database. The server and the simulator both use it. */

import { confStateOf } from "../membership/membership.ts";
import { Member } from "../node/member.ts";
import type { RestoredState } from "../node/state-machine.ts";
import type { FoundLog, Recovery } from "./recovery.ts";
import { electionTicksOf, type MemberSettings, StateRestore } from "./state-restore.ts";

export function startMember(
  settings: MemberSettings,
  { metadata, hardState, snapshot, entries, v2Data }: FoundLog,
  recovery: Recovery,
  state: RestoredState,
): Member {
  const { clusterId, nodeId } = metadata;
  return new Member(
    { ...settings, clusterId },
    {
      raft: {
        memberId: nodeId,
        random: settings.random,
        electionTicks: electionTicksOf(settings),
        preVote: settings.preVote,
        snapshotCatchupEntries: settings.snapshotCatchupEntries,
        logBytesMax: settings.logBytesMax,
        hardState,
        snapshot: { ...snapshot, confState: confStateOf(state.membership.list()) },
        entries,
      },
      state,
      restore: ({ opened, keys }, fetchIds) =>
        new StateRestore(settings, { clusterId, memberId: nodeId }, opened, undefined, fetchIds).finish(keys),
      // After a snapshot without the v2 data, the next start does not need the operator's consent.
      snapshotIndexMin: Math.max(recovery.snapshotIndex, v2Data === undefined ? 0 : snapshot.index + 1),
    },
  );
}
