/**
 * Decides how a copy of the database at index C can continue a member's WAL.
 *
 *     before the WAL           rejected: the entries between are missing
 *     before its snapshot      the WAL is replayed up to the snapshot, and then as in the next row
 *     within the WAL           installed; the member applies the rest when it starts
 *     beyond or against it     installed as a snapshot from a leader, if it comes from a peer
 *
 * Raft's promises are the term, the vote and the log, and the WAL has all three. The database is a
 * function of the committed log, so any copy of this history is valid.
 */

import { asBuffer, EMPTY_BYTES, utf8Bytes } from "@etcd-ts/base";
import { AlarmType, decodeAlarmMember, decodeKeyValue, type Entry } from "@etcd-ts/proto";
import { type FoundLog, hex, type MembershipSnapshot, storedMembership } from "@etcd-ts/server";
import {
  type DiskFile,
  decodeRecordKey,
  encodeRecordKey,
  FOUND,
  type OpenedDatabase,
  readNode,
  rootBucket,
  TreeCursor,
} from "@etcd-ts/storage";

/** How many of the newest writes in a source must be in the WAL. */
const COMPARED_WRITES = 8;
/** They are looked for in this many revisions. */
const COMPARED_REVISIONS = 1000;

/** What is known about a source, apart from its contents. */
export type Provenance =
  | { readonly kind: "peer"; readonly memberId: bigint; readonly clusterId: bigint }
  /** `proof` says why the source is of this history. */
  | { readonly kind: "proven"; readonly proof: string }
  /** `isTrusted`: the operator vouches for it if its contents prove nothing. */
  | { readonly kind: "file"; readonly isTrusted: boolean };

export interface Plan {
  /** The consistent index of the source, and the term of that entry. */
  readonly index: number;
  readonly term: number;
  readonly step: "replay" | "install" | "install-as-snapshot";
  readonly proof: string;
}

export interface RepairedLog extends FoundLog {
  /** Ascending runs of entries from an index on, also from before the snapshot. */
  entriesFrom(first: number): Iterable<readonly Entry[]>;
  /** As far as they are known: the snapshot file that has the earlier changes may be lost. */
  membersAt(index: number): MembershipSnapshot;
}

/** The repair is not possible with this source. Nothing has been changed. */
export class RepairError extends Error {
  override readonly name = "RepairError";
}

export class UnprovenSourceError extends RepairError {}

/** `file` has the pages of `source`. Throws a {@link RepairError}. */
export function planRepair(log: RepairedLog, source: OpenedDatabase, file: DiskFile, from: Provenance): Plan {
  const { consistentIndex: index, term } = source;
  if (index > 0 && term === 0)
    throw new RepairError("the source was written by etcd 3.4, which stores no term");
  if (from.kind === "peer") mustBeSoundPeer(log, source, from);
  mustKnowRemovals(log, source);
  const step = stepFor(log, index, term);
  if (step === "install-as-snapshot" && from.kind !== "peer")
    throw new RepairError(
      `the source is at index ${index} of term ${term}, which the WAL does not have: it is of another cluster, or this member was behind. Repair from a peer`,
    );
  return { index, term, step, proof: proofOf(log, source, file, from) };
}

export function planText({ snapshot, entries }: FoundLog, { index, step, proof }: Plan): string[] {
  const last = snapshot.index + entries.length;
  return [
    `The source is at index ${index}. It is of this cluster: ${proof}.`,
    ...(step === "replay"
      ? [`Apply entries ${index + 1} to ${snapshot.index} of the WAL to the source.`]
      : []),
    "Keep the present database as member/db.damaged.N, and put the source in its place.",
    step === "install-as-snapshot"
      ? `Record the source as a snapshot in the WAL, which ends at index ${last}.`
      : `The member applies the rest of the WAL, up to index ${last}, when it starts.`,
  ];
}

/** The first index from which the WAL has every entry up to its end. */
export function firstReplayableIndex(log: RepairedLog, from = 1): number {
  let first = from;
  let next = from;
  for (const run of log.entriesFrom(from)) {
    if (run[0]!.index !== next) first = run[0]!.index;
    next = run.at(-1)!.index + 1;
  }
  return next > log.snapshot.index ? first : log.snapshot.index + 1;
}

function stepFor(log: RepairedLog, index: number, term: number): Plan["step"] {
  const { snapshot, hardState } = log;
  const written = termAt(log, index);
  if (written !== term && index > hardState.commit) {
    const committed = termAt(log, Math.max(hardState.commit, snapshot.index))!;
    if (term >= committed) return "install-as-snapshot";
    throw new RepairError(
      `the source is of another cluster: entry ${index} has term ${term} there, and the WAL has committed term ${committed} before it`,
    );
  }
  if ((written ?? term) !== term)
    throw new RepairError(
      `the source is of another cluster: entry ${index} has term ${term} there, and term ${written} in the WAL`,
    );
  if (index >= snapshot.index) return "install";
  const first = firstReplayableIndex(log, index + 1);
  if (first === index + 1) return "replay";
  throw new RepairError(
    `the source is too old: entries ${index + 1} to ${first - 1} are neither in it nor in the WAL`,
  );
}

function termAt(log: RepairedLog, index: number): number | undefined {
  const { snapshot, entries } = log;
  if (index > snapshot.index) return entries[index - snapshot.index - 1]?.term;
  if (index === snapshot.index) return snapshot.term;
  for (const [first] of log.entriesFrom(index)) return first!.index === index ? first!.term : undefined;
  return undefined;
}

/** The members that `--force-new-cluster` has removed can continue, under the same cluster ID. */
function mustKnowRemovals(log: RepairedLog, source: OpenedDatabase): void {
  if (source.consistentIndex < log.snapshot.index) return;
  const { removed } = log.membersAt(Math.min(source.consistentIndex, log.hardState.commit));
  const member = storedMembership(source).members.find(({ id }) => removed.includes(id));
  if (member !== undefined)
    throw new RepairError(
      `the source is of another cluster: it has member ${hex(member.id)}, which the WAL has removed`,
    );
}

function mustBeSoundPeer(
  { metadata }: FoundLog,
  source: OpenedDatabase,
  peer: Extract<Provenance, { kind: "peer" }>,
): void {
  if (peer.clusterId !== metadata.clusterId)
    throw new RepairError(
      `the source is of cluster ${hex(peer.clusterId)}, and the WAL of cluster ${hex(metadata.clusterId)}`,
    );
  for (const { bucket, key } of source.small) {
    if (bucket !== "alarm") continue;
    const { memberId, alarm } = decodeAlarmMember(key);
    if (alarm !== AlarmType.CORRUPT) continue;
    if (memberId === 0n)
      throw new RepairError(
        "a CORRUPT alarm says that no majority agrees: compare the hashes, and disarm it if this source is right",
      );
    if (memberId === peer.memberId)
      throw new RepairError(`a CORRUPT alarm is active for the source, member ${hex(peer.memberId)}`);
  }
}

/**
 * A restore can repeat the cluster ID, and begins again at index 1. So the ID counts only for a
 * peer that is not behind this member.
 */
function proofOf(log: RepairedLog, source: OpenedDatabase, file: DiskFile, from: Provenance): string {
  if (from.kind === "proven") return from.proof;
  if (from.kind === "peer" && source.consistentIndex >= log.hardState.commit)
    return `member ${hex(from.memberId)} has cluster ID ${hex(from.clusterId)}`;
  const writes = newestWrites(source, file);
  if (writes.length > 0 && containsWrites(log, writes, source.consistentIndex))
    return `its last ${writes.length} write(s) are in the WAL`;
  if (from.kind === "file" && from.isTrusted) return "not proven, but trusted";
  if (from.kind === "peer") throw new RepairError("the peer is behind this member, or of a restored cluster");
  throw new UnprovenSourceError(
    "nothing proves that the source is of this cluster: its last writes are not in the WAL",
  );
}

interface Write {
  readonly key: Buffer;
  readonly value: Buffer;
}

/** The last put of each of the newest revisions, oldest first. */
function newestWrites(source: OpenedDatabase, file: DiskFile): Write[] {
  const cursor = new TreeCursor({ node: (page) => readNode(file, page, source.pageBytes, source) });
  const bucket = cursor.get(rootBucket(source.root), utf8Bytes("key")) === FOUND && cursor.bucketHere();
  if (!bucket || cursor.last(bucket) !== FOUND) return [];
  const from = Math.max(0, (decodeRecordKey(cursor.keyCopy())?.main ?? 0) - COMPARED_REVISIONS);
  const writes = new Map<number, Write>();
  for (let at = cursor.seek(bucket, encodeRecordKey(from, 0, false)); at === FOUND; at = cursor.next()) {
    const {
      key,
      value = EMPTY_BYTES,
      modRevision,
    } = decodeKeyValue(cursor.node, cursor.keyEnd, cursor.valueEnd);
    if (modRevision > 0) writes.set(modRevision, { key: asBuffer(key), value: asBuffer(value) });
    if (writes.size > COMPARED_WRITES) writes.delete(writes.keys().next().value!);
  }
  return [...writes.values()];
}

/** Whether entries up to `last` contain these keys and values, in this order. */
function containsWrites(log: RepairedLog, writes: readonly Write[], last: number): boolean {
  let found = 0;
  for (const run of log.entriesFrom(1))
    for (const { index, data = EMPTY_BYTES } of run) {
      if (index > last) return false;
      const { key, value } = writes[found]!;
      if (asBuffer(data).includes(key) && asBuffer(data).includes(value) && ++found === writes.length)
        return true;
    }
  return false;
}
