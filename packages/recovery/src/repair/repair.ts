/**
 * One repair of a data directory, whose locks it holds. It collects the evidence for
 * `decisions/repair.ts`, and carries out the result.
 *
 *     a source is put at `sourcePath` ── plan ── install
 *
 * Until `install`, only that file is written. The last steps are ordered so that after an
 * interruption the member either still has its damaged database, or its start completes the repair.
 */

import { createHash } from "node:crypto";
import { assert, EMPTY_BYTES, utf8String } from "@etcd-ts/base";
import { removeCheckpoint } from "@etcd-ts/mvcc";
import {
  AlarmType,
  ConfChangeType,
  type ConfState,
  decodeAlarmMember,
  decodeConfChange,
  type Entry,
  EntryType,
} from "@etcd-ts/proto";
import {
  confStateOf,
  type FoundLog,
  findV2Data,
  type MembershipSnapshot,
  membershipAt,
  NO_MEMBERS,
  recoverDatabase,
  storedMembership,
} from "@etcd-ts/server";
import {
  Committer,
  checkDatabase,
  committedEntries,
  type DataDirectory,
  type Disk,
  type DiskFile,
  decodeRecordKey,
  decodeV2Store,
  encodeV2Store,
  hasChecksums,
  isInRange,
  LockedWal,
  type LostRange,
  type OpenedDatabase,
  PAGE_BYTES_DEFAULT,
  parentOf,
  Salvage,
  Snapshotter,
  WalBatch,
  WalError,
  type WalOptions,
  walExists,
} from "@etcd-ts/storage";
import {
  decideRepair,
  hardStateAfter,
  isWalComplete,
  type MemberEvidence,
  type Overrides,
  type Provenance,
  type RepairPlan,
  type SourceEvidence,
} from "../decisions/repair.ts";
import { Replica } from "../restore/replica.ts";
import { readableIndexOf } from "./find-damage.ts";

/** A start removes this file, as it removes all whose names begin with `tmp`. */
const SOURCE_NAME = "tmp-repair";

/** The repair is not possible with this source. Nothing has been changed. */
export class RepairError extends Error {
  override readonly name = "RepairError";
  /** These overrides would allow the repair. */
  readonly needs: readonly (keyof Overrides)[];

  constructor(message: string, needs: RepairError["needs"] = []) {
    super(message);
    this.needs = needs;
  }
}

/** The member's settings that affect the result of an entry. */
export interface ReplaySettings {
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly learnersMax: number;
}

export class Repair {
  readonly log: FoundLog;
  /** The file that holds the source. A dry run can put it outside of the data directory. */
  sourcePath: string;
  /** The last index of this log that the backup has: 0 without a backup, undefined if unknown. */
  archivedIndex: number | undefined = 0;
  private readonly walOptions: WalOptions;
  private readonly lock: DiskFile | undefined;
  private readonly found: Omit<MemberEvidence, "archivedIndex">;

  /**
   * Locks the directory and reads the WAL. Returns undefined while another process has the
   * database. Throws a `WalError` if the WAL is damaged, or ends before the database.
   */
  static open(disk: Disk, directory: DataDirectory, options: WalOptions = {}): Repair | undefined {
    if (!walExists(disk, directory.wal)) throw new RepairError(`there is no WAL in ${directory.wal}`);
    const lock = disk.exists(directory.database) ? disk.open(directory.database, "read") : undefined;
    if (lock !== undefined) {
      const isLocked = lock.tryLock("flock-exclusive");
      if (!isLocked) {
        lock.close();
        return undefined;
      }
    }
    let wal: LockedWal | undefined;
    try {
      wal = new LockedWal(disk, directory.wal, "newest");
      const repair = new Repair(disk, directory, wal, options, lock);
      const isComplete = isWalComplete(repair.evidence);
      if (isComplete.value === "no")
        throw new WalError("damaged", directory.wal, undefined, isComplete.reason);
      return repair;
    } catch (error) {
      wal?.close();
      lock?.close();
      throw error;
    }
  }

  private constructor(
    readonly disk: Disk,
    readonly directory: DataDirectory,
    private readonly wal: LockedWal,
    options: WalOptions,
    lock?: DiskFile,
  ) {
    this.walOptions = options;
    this.lock = lock;
    this.sourcePath = `${directory.snap}/${SOURCE_NAME}`;
    this.log = { ...wal.contents, snapshot: wal.position };
    this.found = this.examineMember();
  }

  get evidence(): MemberEvidence {
    return { ...this.found, archivedIndex: this.archivedIndex };
  }

  /** Removes an earlier source, and returns the path for the next one. */
  prepareSource(): string {
    this.discardSource();
    this.disk.makeDirectory(parentOf(this.sourcePath));
    return this.sourcePath;
  }

  /**
   * Checks every page of the source, compares it with the WAL, and applies the entries that it
   * lacks. Throws a `RepairError`.
   */
  plan(from: Provenance, overrides: Overrides, settings: ReplaySettings): RepairPlan {
    const [problem] = checkDatabase(this.disk, this.sourcePath).problems;
    if (problem !== undefined) throw new RepairError(`the source is damaged too: ${problem.text}`);
    const source = this.withSource(({ opened }) => this.examineSource(opened));
    const decide = (evidence: SourceEvidence) => {
      const decision = decideRepair(this.evidence, evidence, from, overrides);
      if (decision.kind === "reject") throw new RepairError(decision.reason, decision.needs);
      return decision;
    };
    const plan = decide(source);
    if (plan.step === "install-as-snapshot") return plan;
    return decide({ ...source, differingBucket: this.replay(source.index, settings) });
  }

  /** Returns the path of the old database, or undefined if there was none. */
  install(plan: RepairPlan): string | undefined {
    const { disk, directory, sourcePath, log } = this;
    assert(parentOf(sourcePath) === directory.snap, "a dry run installs nothing");
    const isSnapshot = plan.step === "install-as-snapshot";
    const source = this.withSource(({ opened }) => opened);
    // These are the checks of a start: versions, index and term, and that the member was not
    // removed.
    recoverDatabase(disk, directory, isSnapshot ? { ...log, snapshot: plan, entries: [] } : log, source);
    const file = disk.open(sourcePath, "write");
    file.sync();
    file.close();
    removeCheckpoint(disk, directory.checkpoint);
    // A start that finds no database takes the one that is named after the WAL's snapshot.
    const snapshotter = new Snapshotter(disk, directory.snap);
    const snapshotIndex = isSnapshot ? plan.index : log.snapshot.index;
    snapshotter.keepDatabase(SOURCE_NAME, snapshotIndex);
    // The member must not start until the WAL is complete. A damaged database ensures that, so an
    // invalid file stands in for a missing one.
    const isMissing = !disk.exists(directory.database);
    if (isMissing) this.writeInvalidDatabase();
    this.completeWal(plan, source);
    const kept = isMissing ? undefined : this.keepDatabase();
    disk.rename(snapshotter.databasePath(snapshotIndex), directory.database);
    disk.syncDirectory(directory.snap);
    return kept;
  }

  /** Removes an unused source, and releases the locks. */
  close(): void {
    this.wal.close();
    this.lock?.close();
    this.discardSource();
  }

  /** The members at an index of the WAL. Undefined if the file of its snapshot is lost. */
  membersAt(index: number): MembershipSnapshot | undefined {
    const before = this.snapshotMembers();
    return before && membershipAt(before, this.log.entries, index, Number.POSITIVE_INFINITY);
  }

  /** The first index from which the WAL has every entry up to its end. */
  firstReplayableIndex(from = 1): number {
    const { snapshot } = this.log;
    let first = from;
    let next = from;
    for (const run of this.entriesFrom(from)) {
      if (run[0]!.index !== next) first = run[0]!.index;
      next = run.at(-1)!.index + 1;
    }
    return next > snapshot.index ? first : snapshot.index + 1;
  }

  /** Ascending runs of entries from an index on, also from before the snapshot. */
  *entriesFrom(first: number): Generator<readonly Entry[]> {
    let next = first;
    for (const run of committedEntries(this.disk, this.directory.wal, first)) {
      next = run.at(-1)!.index + 1;
      yield run;
    }
    const tail = this.log.entries.filter(({ index }) => index >= next);
    if (tail.length > 0) yield tail;
  }

  private examineMember(): Repair["found"] {
    const { metadata, hardState, snapshot, entries } = this.log;
    const membership = this.membersAt(hardState.commit);
    const isVoter = membership?.members.some(({ id, isLearner }) => id === metadata.nodeId && !isLearner);
    const others = this.possibleVoters()?.filter((id) => id !== metadata.nodeId);
    return {
      id: metadata.nodeId,
      clusterId: metadata.clusterId,
      hardState,
      snapshotIndex: snapshot.index,
      lastIndex: snapshot.index + entries.length,
      lastTerm: entries.at(-1)?.term ?? snapshot.term,
      committedTerm: this.termAt(Math.max(hardState.commit, snapshot.index))!,
      hasBytesAfterEnd: this.wal.hasBytesAfterEnd(),
      databaseIndex: this.lock && readableIndexOf(this.lock),
      membership,
      v2Data: findV2Data(this.disk, this.directory, this.log, undefined),
      // A member that is still joining has not seen the voters yet, so an empty list means
      // "unknown".
      otherVoters: isVoter || others?.length ? others : undefined,
    };
  }

  /**
   * Returns the members that may be voters. Whether a membership change was accepted depends on
   * flags, and an uncommitted one may have taken effect. So every addition counts, but a removal
   * counts only if it is committed.
   */
  private possibleVoters(): bigint[] | undefined {
    const members = this.snapshotMembers()?.members;
    if (members === undefined) return undefined;
    const voters = new Set(members.filter(({ isLearner }) => !isLearner).map(({ id }) => id));
    for (const { type, index, data = EMPTY_BYTES } of this.log.entries) {
      if (type !== EntryType.ConfChange) continue;
      const change = decodeConfChange(data);
      if (change.type === ConfChangeType.AddNode) voters.add(change.nodeId);
      if (change.type === ConfChangeType.RemoveNode && index <= this.log.hardState.commit)
        voters.delete(change.nodeId);
    }
    return [...voters];
  }

  private examineSource(source: OpenedDatabase): SourceEvidence {
    const { consistentIndex: index, term, small } = source;
    const { snapshot, hardState } = this.log;
    const alarms = small.filter(({ bucket }) => bucket === "alarm").map(({ key }) => decodeAlarmMember(key));
    // Without the snapshot's file, the removals after it are still known.
    const before = this.snapshotMembers() ?? NO_MEMBERS;
    const known = membershipAt(before, this.log.entries, Math.min(index, hardState.commit), Infinity);
    return {
      index,
      term,
      members: storedMembership(source).members,
      hasChecksums: hasChecksums(source),
      corruptMembers: alarms
        .filter(({ alarm }) => alarm === AlarmType.CORRUPT)
        .map(({ memberId }) => memberId),
      termInWal: this.termAt(index),
      firstReplayableIndex: index < snapshot.index ? this.firstReplayableIndex(index + 1) : index + 1,
      removedInWal: index < snapshot.index ? [] : known.removed,
    };
  }

  private termAt(index: number): number | undefined {
    const { snapshot, entries } = this.log;
    if (index > snapshot.index) return entries[index - snapshot.index - 1]?.term;
    if (index === snapshot.index) return snapshot.term;
    for (const [first] of this.entriesFrom(index)) return first!.index === index ? first!.term : undefined;
    return undefined;
  }

  private snapshotMembers(): MembershipSnapshot | undefined {
    const { term, index } = this.log.snapshot;
    if (index === 0) return NO_MEMBERS;
    try {
      const data = new Snapshotter(this.disk, this.directory.snap).at(term, index)?.data;
      return data && decodeV2Store(data);
    } catch {
      // A member starts without this file, so its damage must not prevent an operator's repair.
      return undefined;
    }
  }

  private discardSource(): void {
    if (this.disk.exists(this.sourcePath)) this.disk.remove(this.sourcePath);
  }

  /**
   * Brings the source up to the WAL's snapshot, before which a member cannot start, and on to the
   * damaged database. Returns the bucket in which the two then differ, if any.
   */
  private replay(applied: number, settings: ReplaySettings): string | undefined {
    const { snapshotIndex, databaseIndex = 0 } = this.found;
    const target = Math.max(snapshotIndex, databaseIndex);
    if (applied > target) return undefined;
    const replica = new Replica(this.sourcePath, settings, this.disk);
    const { confState } = this.wal.contents;
    try {
      for (const run of this.entriesFrom(applied + 1))
        for (const entry of run) {
          if (entry.index > target) break;
          replica.apply(entry);
          if (entry.index === snapshotIndex && confState) mustHaveMembers(replica, confState);
        }
      assert(replica.index === target, "the replay reaches the snapshot and the damaged database");
      replica.commit();
    } finally {
      replica.close();
    }
    if (this.lock === undefined || databaseIndex < target) return undefined;
    const rebuilt = this.disk.open(this.sourcePath, "read");
    try {
      return differingBucket(this.lock, rebuilt, replica.store.compactRevision);
    } finally {
      rebuilt.close();
    }
  }

  private writeInvalidDatabase(): void {
    const { disk, directory, sourcePath } = this;
    // A start would initialize an empty file, so the file gets its name only when it is complete.
    const file = disk.open(sourcePath, "create");
    try {
      const zeros = new Uint8Array(2 * PAGE_BYTES_DEFAULT);
      file.write(zeros, 0, zeros.length, 0);
      file.sync();
    } finally {
      file.close();
    }
    disk.rename(sourcePath, directory.database);
    disk.syncDirectory(directory.snap);
  }

  private keepDatabase(): string {
    const { disk, directory } = this;
    let number = 1;
    while (disk.exists(`${directory.member}/db.damaged.${number}`)) number++;
    const kept = `${directory.member}/db.damaged.${number}`;
    disk.rename(directory.database, kept);
    disk.syncDirectory(directory.member);
    disk.syncDirectory(directory.snap);
    return kept;
  }

  /**
   * Cuts off a torn end, and records a source from beyond the WAL like a snapshot from a leader.
   */
  private completeWal(plan: RepairPlan, source: OpenedDatabase): void {
    const batch = new WalBatch();
    if (plan.step === "install-as-snapshot") {
      const stored = source.small.find(
        ({ bucket, key }) => bucket === "cluster" && utf8String(key) === "clusterVersion",
      );
      const membership = { ...storedMembership(source), version: stored && utf8String(stored.value) };
      const metadata = { index: plan.index, term: plan.term, confState: confStateOf(membership.members) };
      new Snapshotter(this.disk, this.directory.snap).save({ data: encodeV2Store(membership), metadata });
      batch.addSnapshot(metadata);
      batch.addHardState(hardStateAfter(this.evidence, plan));
    }
    const { wal } = this.wal.openForAppend(this.walOptions);
    wal.append(batch.bytes, batch.length);
    wal.close();
  }

  private withSource<T>(use: (committer: Committer) => T): T {
    const committer = Committer.open(this.disk, this.sourcePath, { sync: true });
    assert(committer !== undefined, "nobody else has the source of a repair");
    try {
      return use(committer);
    } finally {
      committer.close();
    }
  }
}

/**
 * Describes a plan for the operator: three lines say what is known, and the others are the steps.
 */
export function planText(member: MemberEvidence, plan: RepairPlan): string[] {
  const { snapshotIndex, databaseIndex = 0, lastIndex } = member;
  const replayed = plan.step === "install-as-snapshot" ? 0 : Math.max(snapshotIndex, databaseIndex);
  const answers = [
    ["Is the source of this cluster?", plan.isSameHistory],
    ["Is the source sound?", plan.isSound],
    ["Are all acknowledged writes kept?", plan.isComplete],
  ] as const;
  return [
    ...answers.map(
      ([question, { value, reason }]) => `${question} ${value === "yes" ? "Yes" : "UNKNOWN"}: ${reason}.`,
    ),
    ...(plan.index < replayed
      ? [`Apply entries ${plan.index + 1} to ${replayed} of the WAL to the source.`]
      : []),
    `Keep the present database as member/db.damaged.N, and put the source, at index ${Math.max(plan.index, replayed)}, in its place.`,
    plan.step === "install-as-snapshot"
      ? `Record the source as a snapshot in the WAL, which ends at index ${lastIndex}.`
      : `The member applies the rest of the WAL, up to index ${lastIndex}, when it starts.`,
  ];
}

function mustHaveMembers(replica: Replica, recorded: ConfState): void {
  if (membersText(recorded) !== membersText(replica.confState))
    throw new RepairError(
      "the replay ended with other members than the WAL has: pass the member's --max-learners",
    );
}

function membersText({ voters, learners }: ConfState): string {
  return `${voters.map(String).sort()}/${learners.map(String).sort()}`;
}

const COMPARED_BUCKETS = ["key", "lease", "alarm", "authUsers", "authRoles"];

/**
 * Compares a rebuilt database with what is readable of the damaged one, at the same index. A
 * complete log does not prove an equal state: an earlier release may have applied its entries under
 * other rules, and a snapshot may be corrupt. Nor does an equal result, since damaged pages are
 * left out, so this can only prevent a repair.
 *
 * Returns the first bucket that differs. Records before `compactRevision` are left out, because
 * they may be half removed.
 */
function differingBucket(damaged: DiskFile, rebuilt: DiskFile, compactRevision: number): string | undefined {
  const salvage = new Salvage(damaged);
  const expected = digestsOf(salvage, [], compactRevision);
  const found = digestsOf(new Salvage(rebuilt), salvage.lost, compactRevision);
  return COMPARED_BUCKETS.find((_, i) => expected[i] !== found[i]);
}

function digestsOf(database: Salvage, omitted: readonly LostRange[], compactRevision: number): string[] {
  const hashes = COMPARED_BUCKETS.map(() => createHash("sha256"));
  database.readTree((bucket) => {
    const hash = hashes[COMPARED_BUCKETS.indexOf(bucket)];
    const ranges = omitted.filter((range) => range.bucket === bucket || range.bucket === "");
    return (key, value) => {
      if (hash === undefined || ranges.some((range) => isInRange(range, key))) return;
      if (bucket === "key" && isCompacted(key, compactRevision)) return;
      hash.update(key);
      // The values of leases are left out, because the stored TTLs depend on a member's flags.
      if (bucket !== "lease") hash.update(value);
    };
  });
  return hashes.map((hash) => hash.digest("hex"));
}

/** Releases differ in whether a tombstone at the compact revision stays. */
function isCompacted(key: Uint8Array, compactRevision: number): boolean {
  const { main = 0, tombstone } = decodeRecordKey(key) ?? {};
  return main < compactRevision || (main === compactRevision && tombstone === true);
}
