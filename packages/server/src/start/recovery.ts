/**
 * Checks a log and a database that an earlier run of any release has left, before anything in the
 * directory is changed. It finds out whether they belong together, whether this version can
 * continue with them, and what must be changed that current releases would not understand
 * (`formats.md`; the tests contain the rules).
 *
 * If they cannot be recovered, it throws a {@link CannotStartError}.
 */

import { utf8String } from "@etcd-ts/base";
import { type Entry, EntryType, RaftRequestField } from "@etcd-ts/proto";
import type { OpenedDatabase, WalContents, WalPosition } from "@etcd-ts/storage";
import { decodeRaftRequest, isV2Request } from "../apply/raft-request.ts";
import { canApply } from "../apply/request.ts";
import { storageVersionOf } from "../disk/storage-layout.ts";
import { decodeMemberRecord } from "../membership/member-record.ts";
import { isAbove } from "../membership/version-order.ts";
import { CLUSTER_VERSION } from "../version.ts";
import { type MembershipSnapshot, membershipAt, NO_MEMBERS } from "./log-membership.ts";

/**
 * The contents of a log that has not been changed yet, and the snapshot record before its entries.
 */
export interface FoundLog extends Pick<WalContents, "metadata" | "hardState" | "entries"> {
  readonly snapshot: WalPosition;
  /** Where the data of the v2 API is that the next snapshot drops. */
  readonly v2Data?: string | undefined;
}

export interface Recovery {
  /** The correct contents of the membership buckets. Undefined: they are correct. */
  readonly membership: MembershipSnapshot | undefined;
  /**
   * Clients are served only after a snapshot at or after this index, because current releases
   * cannot read the entries up to there. 0: there are no such entries.
   */
  readonly snapshotIndex: number;
}

/** The oldest layout with a version. */
const OLDEST_LAYOUT = "3.5.0";

/** Reads the v2 store in the snapshot, for databases without members. May throw. */
export type ReadV2Store = () => MembershipSnapshot;

/** Whether the log's first entries never became durable, so that the member has never run. */
export function isIncompleteBootstrap(log: FoundLog, opened: OpenedDatabase | undefined): boolean {
  const { commit, term, vote } = log.hardState;
  const nothing = commit === 0 && term <= 1 && vote === 0n && log.snapshot.index === 0;
  return nothing && (opened?.consistentIndex ?? 0) === 0;
}

/** Whether a database that was received from a leader must replace this one. */
export function needsReceivedDatabase(log: FoundLog, opened: OpenedDatabase | undefined): boolean {
  return log.snapshot.index > (opened?.consistentIndex ?? 0);
}

/** `opened` is undefined if the database does not exist yet. */
export function inspect(
  log: FoundLog,
  opened: OpenedDatabase | undefined,
  readV2Store: ReadV2Store,
): Recovery {
  const index = opened?.consistentIndex ?? 0;
  if (opened !== undefined) {
    mustHaveSupportedVersions(opened);
    mustMatch(log, opened);
  }
  const stored = storedMembership(opened);
  const membership = isMembershipStored(opened, stored)
    ? undefined
    : membershipAt(log.snapshot.index === 0 ? NO_MEMBERS : readV2Store(), log.entries, index);
  const toCome = log.entries.slice(Math.max(0, index - log.snapshot.index));
  let snapshotIndex = 0;
  for (const entry of log.entries) if (isV2(entry)) snapshotIndex = entry.index;
  for (const entry of toCome) mustBeApplicable(entry);
  mustNotBeRemoved(log, membership ?? stored);
  return { membership, snapshotIndex };
}

/** The members after the whole log is applied. */
export function membershipAtEnd(
  log: FoundLog,
  opened: OpenedDatabase,
  recovery: Recovery,
  maxLearners: number,
): MembershipSnapshot {
  const toCome = log.entries.slice(Math.max(0, opened.consistentIndex - log.snapshot.index));
  return membershipAt(
    recovery.membership ?? storedMembership(opened),
    toCome,
    Number.POSITIVE_INFINITY,
    maxLearners,
  );
}

/** The contents of the buckets. The version is not needed here. */
export function storedMembership(opened: OpenedDatabase | undefined): MembershipSnapshot {
  const kvs = opened?.small ?? [];
  const members = kvs.flatMap(({ bucket, value }) => {
    const member = bucket === "members" ? decodeMemberRecord(utf8String(value)) : undefined;
    return member === undefined ? [] : [member];
  });
  const removed = kvs.flatMap(({ bucket, key }) =>
    bucket === "members_removed" && /^[0-9a-f]{1,16}$/.test(utf8String(key))
      ? [BigInt(`0x${utf8String(key)}`)]
      : [],
  );
  return { members, removed, version: undefined };
}

/**
 * 3.4 has its members elsewhere, and the databases that it restores contain those of another
 * cluster. They can be recognized because 3.4 writes no term.
 */
function isMembershipStored(opened: OpenedDatabase | undefined, stored: MembershipSnapshot): boolean {
  if (opened === undefined || opened.consistentIndex === 0) return true;
  return opened.term > 0 && stored.members.length > 0;
}

function mustHaveSupportedVersions(opened: OpenedDatabase): void {
  const version = storageVersionOf(opened);
  if (version !== "" && !isSupported(version))
    throw new CannotStartError(`version "${version}" is not supported`);
  const cluster = opened.small.find(
    ({ bucket, key }) => bucket === "cluster" && utf8String(key) === "clusterVersion",
  );
  if (cluster !== undefined) mustNotBeNewer(utf8String(cluster.value));
}

function isSupported(storageVersion: string): boolean {
  const isVersion = /^[0-9]+\.[0-9]+\.[0-9]+$/.test(storageVersion);
  return isVersion && !isAbove(OLDEST_LAYOUT, storageVersion) && !isAbove(storageVersion, CLUSTER_VERSION);
}

function mustNotBeNewer(clusterVersion: string): void {
  if (!isAbove(clusterVersion, CLUSTER_VERSION)) return;
  throw new CannotStartError(
    `invalid downgrade; server version is lower than determined cluster version (${CLUSTER_VERSION} and ${clusterVersion})`,
  );
}

function mustMatch({ snapshot, entries }: FoundLog, opened: OpenedDatabase): void {
  const { consistentIndex: index, term } = opened;
  const last = snapshot.index + entries.length;
  if (index < snapshot.index)
    throw new CannotStartError(
      `the database, at index ${index}, does not match with the snapshot (index ${snapshot.index})`,
      "database",
    );
  if (index > last)
    throw new CannotStartError(
      `the database is at index ${index}, but the log ends at ${last}: they do not belong together, or the end of the log is lost`,
      "log",
    );
  const written = index === snapshot.index ? snapshot.term : entries[index - snapshot.index - 1]!.term;
  if (term > 0 && index > 0 && written !== term)
    throw new CannotStartError(
      `the database is at index ${index} of term ${term}, where the log has term ${written}: they do not belong together`,
    );
}

/** A member need not be in its own database: a new one replays the log from before its addition. */
export function mustNotBeRemoved({ metadata }: FoundLog, { removed }: MembershipSnapshot): void {
  if (removed.includes(metadata.nodeId))
    throw new CannotStartError("the member has been permanently removed from the cluster");
}

/** Checks an entry that is not applied yet. */
function mustBeApplicable(entry: Entry): void {
  if (entry.type === EntryType.ConfChangeV2)
    throw new CannotStartError(`the entry at index ${entry.index} of the log is of an unknown kind`);
  if (entry.type === EntryType.ConfChange || entry.data === undefined || entry.data.length === 0) return;
  const { field, request } = decodeRaftRequest(entry.data, entry.index);
  if (!canApply(field))
    throw new CannotStartError(
      `the entry at index ${entry.index} of the log is a request of kind ${field}, which this version cannot apply: start the ` +
        "directory once under the release that wrote it",
    );
  if (field === RaftRequestField.clusterVersionSet) mustNotBeNewer(request.ver);
}

function isV2(entry: Entry): boolean {
  return entry.type === EntryType.Normal && entry.data !== undefined && isV2Request(entry.data);
}

/**
 * The member cannot continue with the contents of the data directory, or this version cannot. The
 * message says what is wrong and, if possible, what to do. Nothing in the directory has been
 * changed.
 */
export class CannotStartError extends Error {
  override readonly name = "CannotStartError";
  /** Which of the two has lost data, if that is the reason. */
  readonly lacks: "database" | "log" | undefined;

  constructor(message: string, lacks?: "database" | "log") {
    super(message);
    this.lacks = lacks;
  }
}
