/**
 * Finds the members at an index from the log alone: from the v2 store in the snapshot with which
 * the log begins, and from the entries up to the index. 3.4 finds its members in the same way; its
 * database may contain none, or those of another cluster.
 */

import { EMPTY_BYTES } from "@etcd-ts/base";
import { ConfChangeType, decodeConfChange, type Entry, EntryType, RaftRequestField } from "@etcd-ts/proto";
import { decodeRaftRequest, v2UserRequest } from "../apply/raft-request.ts";
import { changeError, isConfChange, memberContextOf } from "../membership/change-rules.ts";
import type { MemberRecord } from "../membership/member-record.ts";

/** The limit of 3.4, which has no `--max-learners`. */
const LEGACY_LEARNERS_MAX = 1;

export interface MembershipSnapshot {
  readonly members: readonly MemberRecord[];
  readonly removed: readonly bigint[];
  /** The cluster version. Undefined if there is none. */
  readonly version: string | undefined;
}

export const NO_MEMBERS: MembershipSnapshot = { members: [], removed: [], version: undefined };

/** `entries` follow the snapshot. Those above `index` are ignored. */
export function membershipAt(
  snapshot: MembershipSnapshot,
  entries: readonly Entry[],
  index: number,
  maxLearners = LEGACY_LEARNERS_MAX,
): MembershipSnapshot {
  const members = new Map(snapshot.members.map((member) => [member.id, member]));
  const removed = new Set(snapshot.removed);
  let version = snapshot.version;
  for (const entry of entries) {
    if (entry.index > index) break;
    if (entry.type === EntryType.ConfChange) change(members, removed, entry, maxLearners);
    else version = applyRequest(members, entry) ?? version;
  }
  return { members: [...members.values()], removed: [...removed], version };
}

/** Changes that the applier rejected are rejected here too. */
function change(
  present: Map<bigint, MemberRecord>,
  removed: Set<bigint>,
  entry: Entry,
  maxLearners: number,
): void {
  const change = decodeConfChange(entry.data ?? EMPTY_BYTES);
  if (!isConfChange(change) || changeError({ present, removed }, change, maxLearners) !== undefined) return;
  const { nodeId, type } = change;
  if (type === ConfChangeType.RemoveNode) {
    present.delete(nodeId);
    removed.add(nodeId);
    return;
  }
  const { member, isPromote } = memberContextOf(change);
  const known = present.get(nodeId);
  if (known === undefined) present.set(nodeId, member);
  else if (isPromote) present.set(nodeId, { ...known, isLearner: false });
  else present.set(nodeId, { ...known, peerUrls: member.peerUrls });
}

/** The cluster version if the entry sets one. */
function applyRequest(members: Map<bigint, MemberRecord>, entry: Entry): string | undefined {
  if (entry.data === undefined || entry.data.length === 0 || v2UserRequest(entry.data) !== undefined)
    return undefined;
  const { field, request } = decodeRaftRequest(entry.data, entry.index);
  if (field === RaftRequestField.clusterVersionSet) return request.ver;
  if (field !== RaftRequestField.clusterMemberAttrSet) return undefined;
  const { memberId, memberAttributes } = request;
  const member = members.get(memberId);
  if (member === undefined) return undefined;
  const { name = "", clientUrls = [] } = memberAttributes ?? {};
  members.set(memberId, { ...member, name, clientUrls });
  return undefined;
}
