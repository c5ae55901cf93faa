/**
 * Whether a copy of the database, the source, may replace a damaged one. Three things need proof:
 *
 *     the source is of this member's history
 *     the source is not corrupt
 *     the source and the WAL together have everything that the member has acknowledged
 *
 * The third is the hard one. A disk that has damaged the database may also have lost the end of the
 * WAL, and a WAL that is cut short looks like any other. A member that votes with such a log can
 * elect a leader that lacks committed entries. Without a repair it would not have started.
 *
 * A source at index C is then used in one of three ways:
 *
 *     before the WAL's snapshot   the WAL is replayed up to the snapshot; then the next row
 *     within the WAL              it is installed, and the member applies the rest when it starts
 *     beyond or against the WAL   it is installed like a snapshot from a leader
 */

import { assert } from "@etcd-ts/base";
import type { HardState } from "@etcd-ts/proto";
import { hex, type MemberRecord, type MembershipSnapshot } from "@etcd-ts/server";
import { isDataSound, type KeyValueHash, no, unknown, type Verdict, yes } from "./verdict.ts";

/** What the damaged member's own files show. */
export interface MemberEvidence {
  readonly id: bigint;
  readonly clusterId: bigint;
  readonly hardState: HardState;
  /** The newest snapshot record of the WAL. */
  readonly snapshotIndex: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** The term of the last entry that is known to be committed. */
  readonly committedTerm: number;
  /** Whether bytes follow the last valid record. A torn write leaves some, and so does a hole. */
  readonly hasBytesAfterEnd: boolean;
  /** The consistent index of the damaged database. Undefined if it is unreadable. */
  readonly databaseIndex: number | undefined;
  /** The members at the commit index. Undefined if the WAL does not tell. */
  readonly membership: MembershipSnapshot | undefined;
  /**
   * The others that may be voters, at the commit index or later. Undefined if the WAL does not
   * tell.
   */
  readonly otherVoters: readonly bigint[] | undefined;
  /** Where the WAL or its snapshot has data of the v2 API, which no database holds. */
  readonly v2Data: string | undefined;
  /** The last index of this log that the backup has; 0 without a backup. Undefined if unknown. */
  readonly archivedIndex: number | undefined;
}

/** What the source's file shows, and what the WAL says about its index. */
export interface SourceEvidence {
  readonly index: number;
  readonly term: number;
  readonly members: readonly MemberRecord[];
  readonly hasChecksums: boolean;
  /** The members that a CORRUPT alarm names. 0 stands for all. */
  readonly corruptMembers: readonly bigint[];
  /** The term of the WAL's entry at the source's index. Undefined if the WAL lacks that entry. */
  readonly termInWal: number | undefined;
  /** The first index after the source's from which the WAL has every entry. */
  readonly firstReplayableIndex: number;
  /** The members that the WAL has removed up to the source's index. */
  readonly removedInWal: readonly bigint[];
  /**
   * A bucket in which the damaged database differs from the source, after a replay to its index.
   */
  readonly differingBucket?: string | undefined;
}

/** Where the source is from. */
export type Provenance =
  | PeerProvenance
  | BackupProvenance
  /** An empty database, for a WAL that still begins with the cluster's first entry. */
  | { readonly kind: "wal" }
  | { readonly kind: "file" };

/** A timeline that has the fingerprint of the WAL at `index`. */
export interface BackupProvenance {
  readonly kind: "backup";
  readonly timeline: string;
  readonly index: number;
  /** The damage that a check has recorded. */
  readonly checkFailure: string | undefined;
}

/**
 * The evidence about a peer's database. All of it was observed after the damaged member stopped.
 */
export interface PeerProvenance {
  readonly kind: "peer";
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** An index at or after a newly proposed entry. Undefined if the cluster has committed none. */
  readonly newEntryIndex: number | undefined;
  /**
   * The term in which each member had that entry; infinity if it lacks it. Members that did not
   * respond are missing.
   */
  readonly terms: ReadonlyMap<bigint, number>;
  readonly hash: KeyValueHash | undefined;
  readonly otherHashes: readonly KeyValueHash[];
}

/** An operator's answers to "unknown". */
export interface Overrides {
  /** The operator passed `--trust-source`. */
  readonly trustsSource: boolean;
  /** The operator passed `--accept-data-loss`. */
  readonly acceptsDataLoss: boolean;
}

export const NO_OVERRIDES: Overrides = { trustsSource: false, acceptsDataLoss: false };

export interface RepairPlan {
  readonly kind: "repair";
  readonly step: "replay" | "install" | "install-as-snapshot";
  /** The consistent index of the source, and the term of that entry. */
  readonly index: number;
  readonly term: number;
  readonly isSameHistory: Verdict;
  readonly isSound: Verdict;
  readonly isComplete: Verdict;
}

export interface RepairRejection {
  readonly kind: "reject";
  readonly reason: string;
  /** The overrides that would allow the repair. Empty if evidence contradicts it. */
  readonly needs: readonly (keyof Overrides)[];
}

export function decideRepair(
  member: MemberEvidence,
  source: SourceEvidence,
  from: Provenance,
  overrides: Overrides,
): RepairPlan | RepairRejection {
  assert(member.snapshotIndex <= member.lastIndex, "a WAL ends at or after its snapshot");
  const step = stepFor(member, source);
  const isSameHistory = isOfSameHistory(member, source, from);
  const isSound = isSourceSound(member, source, from);
  const isComplete = isStateComplete(member, source, from);
  const questions = [
    { verdict: isSameHistory, override: "trustsSource" },
    { verdict: isSound, override: "trustsSource" },
    { verdict: isUsable(member, source, from), override: "trustsSource" },
    { verdict: isComplete, override: "acceptsDataLoss" },
    { verdict: agreesWithDatabase(source), override: "acceptsDataLoss" },
    { verdict: keepsV2Data(member, step), override: "acceptsDataLoss" },
  ] as const;
  const contradicted = questions.find(({ verdict }) => verdict.value === "no");
  if (contradicted) return { kind: "reject", reason: contradicted.verdict.reason, needs: [] };
  const open = questions.filter(
    ({ verdict, override }) => verdict.value === "unknown" && !overrides[override],
  );
  if (open.length > 0) {
    const reason = open.map(({ verdict }) => verdict.reason).join("; and ");
    return { kind: "reject", reason, needs: [...new Set(open.map(({ override }) => override))] };
  }
  return { kind: "repair", step, index: source.index, term: source.term, isSameHistory, isSound, isComplete };
}

/**
 * Whether the member's own files prove that its WAL has every acknowledged write. This is the only
 * proof for sources other than a peer, so callers can ask before they fetch one.
 */
export function isWalComplete(member: MemberEvidence): Verdict {
  const { lastIndex, snapshotIndex, databaseIndex, archivedIndex, otherVoters } = member;
  const mayBeTruncated = (reason: string) =>
    unknown(`the WAL ends at index ${lastIndex}, but may have had more: ${reason}`);
  if (databaseIndex !== undefined && databaseIndex > lastIndex)
    return no(
      `the database is at index ${databaseIndex}, so the end of the WAL is lost after index ${lastIndex}`,
    );
  if (otherVoters === undefined) return mayBeTruncated("it does not tell who the voters are");
  // The database lags behind the WAL, so it cannot prove that the WAL has the last acknowledged
  // entries and votes.
  if (otherVoters.length > 0)
    return mayBeTruncated("only the other voters can tell what this member has acknowledged");
  if (archivedIndex === undefined)
    return mayBeTruncated("the backup, which would show that, is unreadable or has none of its entries");
  if (archivedIndex > lastIndex)
    return no(
      `the backup is at index ${archivedIndex}, so the end of the WAL is lost after index ${lastIndex}`,
    );
  if (member.hasBytesAfterEnd) return mayBeTruncated("unreadable records follow");
  if (databaseIndex === undefined || databaseIndex < snapshotIndex)
    return mayBeTruncated("the database, which would show that, is unreadable or outdated");
  const backup = archivedIndex > 0 ? "nor has the backup" : "but no backup was compared";
  return yes(`this is the only voter, and its files have no trace of a later entry, ${backup}`);
}

/**
 * A new entry commits only after everything that the member has acknowledged to this leader, and
 * its quorum rules out a later leader. The member may still have voted for a candidate of a later
 * term, so every other voter must have had that entry in the source's term.
 */
function isStateComplete(member: MemberEvidence, source: SourceEvidence, from: Provenance): Verdict {
  const local = isWalComplete(member);
  if (from.kind !== "peer" || local.value !== "unknown") return local;
  const mayHaveForgotten = (reason: string) =>
    unknown(`the member may have forgotten a write or a vote: ${reason}`);
  const unseen = source.members.filter(
    ({ id, isLearner }) => id !== member.id && !isLearner && (from.terms.get(id) ?? Infinity) > source.term,
  );
  if (unseen.length > 0) {
    const names = unseen.map(({ id, name }) => name || hex(id)).join(", ");
    return mayHaveForgotten(`member ${names} has not confirmed a new entry in term ${source.term}`);
  }
  if (from.newEntryIndex === undefined)
    return mayHaveForgotten("the other members have not committed a new entry");
  if (source.index < from.newEntryIndex) return mayHaveForgotten("the source lags behind its cluster");
  return yes("all other voters are in the source's term, and have committed an entry without this member");
}

function isOfSameHistory(member: MemberEvidence, source: SourceEvidence, from: Provenance): Verdict {
  const { index, term, termInWal } = source;
  const foreign = (reason: string) => no(`the source is of another cluster: ${reason}`);
  const isCommitted = index <= member.hardState.commit;
  if (from.kind === "peer" && from.clusterId !== member.clusterId)
    return foreign(`it has the ID ${hex(from.clusterId)}, and the WAL has ${hex(member.clusterId)}`);
  // The members that `--force-new-cluster` has removed can continue, under the same cluster ID.
  const removed = source.members.find(({ id }) => source.removedInWal.includes(id));
  if (removed) return foreign(`it has member ${hex(removed.id)}, which the WAL has removed`);
  if (isCommitted && termInWal !== undefined && termInWal !== term)
    return foreign(`entry ${index} has term ${term} there, and term ${termInWal} in the WAL`);
  if (!isCommitted && term < member.committedTerm)
    return foreign(
      `entry ${index} has term ${term} there, and the WAL has committed term ${member.committedTerm} before it`,
    );
  if (from.kind === "wal") return yes("it is empty, and the WAL has every entry");
  if (from.kind === "backup")
    return yes(`timeline ${from.timeline} has the fingerprint of the WAL at index ${from.index}`);
  const mismatch = membershipMismatch(member, source);
  if (mismatch !== undefined) return foreign(mismatch);
  if (from.kind === "file") return unknown("nothing in a snapshot file proves that it is of this cluster");
  if (from.terms.has(member.id)) return foreign(`member ${hex(member.id)} is running there`);
  // Raft would accept this peer's snapshot too. A restore keeps the ID, but begins again at term 1.
  if (
    source.index >= (from.newEntryIndex ?? Infinity) &&
    (isCommitted || termInWal === term || term < member.lastTerm)
  )
    return foreign(`its newest entry, ${index} of term ${term}, is not newer than the WAL`);
  if (member.membership === undefined)
    return unknown("the members cannot be compared, because the file of the WAL's snapshot is unreadable");
  if (index < member.hardState.commit)
    return unknown("the peer is behind this member, or of a restored cluster");
  return yes(`member ${hex(from.memberId)} has the cluster ID, and continues the WAL`);
}

function membershipMismatch({ id, hardState, membership }: MemberEvidence, source: SourceEvidence) {
  if (membership === undefined) return undefined;
  const own = membership.members.find((member) => member.id === id);
  if (source.index < hardState.commit) {
    const known = [...membership.members.map((member) => member.id), ...membership.removed];
    const other = source.members.find((member) => !known.includes(member.id));
    return other && `it has member ${hex(other.id)}, which the WAL has never had`;
  }
  const there = source.members.find((member) => member.id === id);
  if (own !== undefined && there === undefined) return `it does not have member ${hex(id)}`;
  // Other members can have formed a cluster of the same ID, from empty directories or by a restore.
  if (own?.clientUrls.length && there?.clientUrls.length === 0)
    return `member ${hex(id)} has never run there`;
  return undefined;
}

function isSourceSound(member: MemberEvidence, source: SourceEvidence, from: Provenance): Verdict {
  // No file records which release has applied an entry, and releases differ in rare cases.
  if (from.kind === "wal")
    return unknown("a replay of the whole WAL gives the same data only if no other release has applied it");
  const peer = from.kind === "peer" ? from : undefined;
  const otherVoters = source.members.filter(
    ({ id, isLearner }) => !isLearner && id !== member.id && id !== peer?.memberId,
  );
  const evidence = {
    // Other sources do not tell which member they are from.
    hasCorruptAlarm: source.corruptMembers.some((id) => id === 0n || id === (peer?.memberId ?? id)),
    hasChecksums: source.hasChecksums,
    hash: peer?.hash,
    otherHashes: peer?.otherHashes ?? [],
  };
  // A peer's database needs another member's hash: if it had a wrong value, a copy would give that
  // value the majority.
  const verdict = isDataSound(evidence, peer !== undefined && otherVoters.length > 0);
  const corrupt = (reason: string) => `the source may be corrupt: ${reason}`;
  if (verdict.value === "no") return no(corrupt(verdict.reason));
  if (from.kind === "backup" && from.checkFailure !== undefined)
    return unknown(corrupt(`a check of the backup has failed: ${from.checkFailure}`));
  return verdict.value === "yes" ? verdict : unknown(corrupt(verdict.reason));
}

function agreesWithDatabase({ differingBucket }: SourceEvidence): Verdict {
  if (differingBucket === undefined) return yes("no readable page differs");
  return unknown(
    `the source and the WAL give other data in bucket "${differingBucket}" than the readable part of the database has: one of them is corrupt or of another history, or another release has applied the WAL`,
  );
}

/** Whether the WAL can continue the source. */
function isUsable(member: MemberEvidence, source: SourceEvidence, from: Provenance): Verdict {
  const { index, term, firstReplayableIndex } = source;
  const step = stepFor(member, source);
  if (index > 0 && term === 0) return no("the source was written by etcd 3.4, which stores no term");
  if (step === "replay" && firstReplayableIndex > index + 1)
    return no(
      `the source is too old: entries ${index + 1} to ${firstReplayableIndex - 1} are neither in it nor in the WAL`,
    );
  if (step === "install-as-snapshot" && from.kind !== "peer")
    return no(`the source is at index ${index} of term ${term}, which the WAL does not have`);
  return yes("the WAL continues it");
}

function keepsV2Data({ v2Data }: MemberEvidence, step: RepairPlan["step"]): Verdict {
  if (v2Data === undefined || step !== "install-as-snapshot") return yes("the WAL's snapshot stays");
  return unknown(`${v2Data}, which the repair would drop`);
}

function stepFor({ hardState, snapshotIndex }: MemberEvidence, source: SourceEvidence): RepairPlan["step"] {
  if (source.index > hardState.commit && source.termInWal !== source.term) return "install-as-snapshot";
  return source.index >= snapshotIndex ? "install" : "replay";
}

/**
 * The hard state after a source was installed as a snapshot. The member may have forgotten a vote
 * in the source's term. That term has a leader, so a vote for itself only prevents a second one.
 */
export function hardStateAfter({ id, hardState }: MemberEvidence, { index, term }: RepairPlan): HardState {
  if (hardState.term > term) return { ...hardState, commit: index };
  const knownVote = hardState.term === term ? hardState.vote : 0n;
  return { term, vote: knownVote || id, commit: index };
}
