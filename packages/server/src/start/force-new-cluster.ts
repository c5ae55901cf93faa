/**
 * `--force-new-cluster`: a member whose cluster has lost its majority for ever continues alone with
 * its data. Its log gets entries that remove all other members. All of its entries then count as
 * committed, since only the lost members may have known which ones were.
 */

import { utf8Bytes } from "@etcd-ts/base";
import { ConfChangeType, decodeConfChange, Entry, EntryType, encodeConfChange } from "@etcd-ts/proto";
import { type OpenedDatabase, WalBatch } from "@etcd-ts/storage";
import { encodeMemberRecord, encodePromotion } from "../membership/member-record.ts";
import type { MemberLog } from "./member-log.ts";
import { type FoundLog, membershipAtEnd, mustNotBeRemoved, type Recovery } from "./recovery.ts";

export interface SoleMemberSettings {
  /** The URLs of this member, which are used if the cluster does not know it. */
  readonly peerUrls: readonly string[];
  readonly maxLearners: number;
}

/** Writes {@link forcedEntries} to the WAL, and commits the whole log. */
export function forceNewCluster(
  log: MemberLog,
  opened: OpenedDatabase,
  recovery: Recovery,
  settings: SoleMemberSettings,
): MemberLog {
  const entries = forcedEntries(log, opened, recovery, settings);
  const firstChanged = entries.findIndex((entry, i) => entry !== log.entries[i]);
  const hardState = { ...log.hardState, commit: log.snapshot.index + entries.length };
  const batch = new WalBatch();
  if (firstChanged >= 0) batch.addEntries(entries.slice(firstChanged));
  batch.addHardState(hardState);
  log.wal.append(batch.bytes, batch.length);
  log.wal.flush();
  return { ...log, hardState, entries };
}

/** The log that leaves this member alone. Throws `CannotStartError` if its removal is committed. */
export function forcedEntries(
  log: FoundLog,
  opened: OpenedDatabase,
  recovery: Recovery,
  { peerUrls, maxLearners }: SoleMemberSettings,
): Entry[] {
  const { nodeId: id } = log.metadata;
  const { term, commit } = log.hardState;
  // Committing a pending removal of this member would leave no voter.
  const entries = log.entries.map((entry) =>
    entry.index > commit && removes(entry, id)
      ? new Entry(EntryType.Normal, entry.term, entry.index, undefined)
      : entry,
  );
  const membership = membershipAtEnd({ ...log, entries }, opened, recovery, maxLearners);
  mustNotBeRemoved(log, membership);
  const { members } = membership;
  const own = members.find((member) => member.id === id);
  const record = { id, peerUrls, isLearner: false, name: "", clientUrls: [] };
  const changes: [ConfChangeType, bigint, string][] = [];
  if (own === undefined) changes.push([ConfChangeType.AddNode, id, encodeMemberRecord(record)]);
  else if (own.isLearner) changes.push([ConfChangeType.AddNode, id, encodePromotion(id)]);
  const others = members.map((member) => member.id).filter((other) => other !== id);
  for (const other of others.sort((a, b) => (a < b ? -1 : 1)))
    changes.push([ConfChangeType.RemoveNode, other, ""]);
  for (const [type, nodeId, json] of changes) {
    const data = encodeConfChange({
      id: 0n,
      type,
      nodeId,
      context: json === "" ? undefined : utf8Bytes(json),
    });
    entries.push(new Entry(EntryType.ConfChange, term, log.snapshot.index + entries.length + 1, data));
  }
  return entries;
}

function removes({ type, data }: Entry, id: bigint): boolean {
  if (type !== EntryType.ConfChange || data === undefined) return false;
  const change = decodeConfChange(data);
  return change.type === ConfChangeType.RemoveNode && change.nodeId === id;
}
