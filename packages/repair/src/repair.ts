/**
 * One repair of a data directory, whose locks it holds.
 *
 *     a source is put at `sourcePath` ── plan ── install
 *
 * Everything that takes long, or can fail, changes only that file. The last steps are ordered so
 * that after an interruption the member has its old database, none, or the new one. In the first
 * two cases the repair can be repeated.
 */

import { Replica } from "@etcd-ts/backup";
import { assert, utf8String } from "@etcd-ts/base";
import { removeCheckpoint } from "@etcd-ts/mvcc";
import type { ConfState, Entry } from "@etcd-ts/proto";
import {
  confStateOf,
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
  decodeV2Store,
  encodeV2Store,
  hasChecksums,
  type OpenedDatabase,
  type OpenedWal,
  openWal,
  Snapshotter,
  WalBatch,
  WalError,
  type WalOptions,
  walExists,
} from "@etcd-ts/storage";
import { readableIndexOf } from "./find-damage.ts";
import { type Plan, type Provenance, planRepair, RepairError, type RepairedLog } from "./plan.ts";

/** The member's settings that affect the result of an entry. */
export interface ReplaySettings {
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly learnersMax: number;
}

export class Repair {
  readonly disk: Disk;
  readonly directory: DataDirectory;
  readonly opened: OpenedWal;
  readonly log: RepairedLog;
  /** A start removes this file, as it removes all whose names begin with `tmp`. */
  readonly sourcePath: string;
  private readonly lock: DiskFile | undefined;

  /**
   * Locks the directory and reads the WAL, as a start does. Returns undefined while another process
   * has the database. Throws a `WalError` if the WAL is damaged, or ends before the database.
   */
  static open(disk: Disk, directory: DataDirectory, options: WalOptions = {}): Repair | undefined {
    if (!walExists(disk, directory.wal)) throw new RepairError(`there is no WAL in ${directory.wal}`);
    const lock = disk.exists(directory.database) ? disk.open(directory.database, "read") : undefined;
    let repair: Repair | undefined;
    try {
      if (lock?.tryLock("flock-exclusive") === false) return undefined;
      const applied = lock === undefined ? 0 : readableIndexOf(lock);
      const opened = openWal(disk, directory.wal, "newest", options, undefined, ({ entries }, { index }) => {
        if (applied <= index + entries.length) return;
        const reason = `the database is at index ${applied}, so the end of the WAL is lost after ${index + entries.length}`;
        throw new WalError("damaged", directory.wal, undefined, reason);
      });
      repair = new Repair(disk, directory, opened, lock);
      return repair;
    } finally {
      if (repair === undefined) lock?.close();
    }
  }

  private constructor(disk: Disk, directory: DataDirectory, opened: OpenedWal, lock: DiskFile | undefined) {
    this.disk = disk;
    this.directory = directory;
    this.opened = opened;
    this.lock = lock;
    this.sourcePath = `${directory.snap}/tmp-repair`;
    this.log = {
      ...opened.contents,
      snapshot: opened.position,
      entriesFrom: (first) => this.entriesFrom(first),
      membersAt: (index) => membershipAt(this.snapshotMembers(), this.log.entries, index, Infinity),
    };
    disk.makeDirectory(directory.snap);
  }

  /** Checks every page of the source, and compares it with the WAL. Throws a `RepairError`. */
  plan(from: Provenance): Plan {
    const [problem] = checkDatabase(this.disk, this.sourcePath).problems;
    if (problem !== undefined) throw new RepairError(`the source is damaged too: ${problem.text}`);
    const source = this.withSource(({ opened }) => opened);
    const file = this.disk.open(this.sourcePath, "read");
    try {
      return planRepair(this.log, source, file, from);
    } finally {
      file.close();
    }
  }

  /** Returns the path of the old database, or undefined if there was none. */
  install(plan: Plan, settings: ReplaySettings): string | undefined {
    const { disk, directory, sourcePath } = this;
    const isSnapshot = plan.step === "install-as-snapshot";
    if (plan.step === "replay") this.replay(plan.index, settings);
    const source = this.withSource((committer) => {
      addChecksums(committer);
      return committer.opened;
    });
    // The checks of a start: versions, index and term, and that the member was not removed.
    recoverDatabase(
      disk,
      directory,
      isSnapshot ? { ...this.log, snapshot: plan, entries: [] } : this.log,
      source,
    );
    const file = disk.open(sourcePath, "write");
    file.sync();
    file.close();
    removeCheckpoint(disk, directory.checkpoint);
    const kept = this.keepDatabase();
    disk.rename(isSnapshot ? this.recordSnapshot(plan, source) : sourcePath, directory.database);
    disk.syncDirectory(directory.snap);
    return kept;
  }

  /** Removes an unused source, and releases the locks. */
  close(): void {
    this.discardSource();
    this.opened.wal.close();
    this.lock?.close();
  }

  discardSource(): void {
    if (this.disk.exists(this.sourcePath)) this.disk.remove(this.sourcePath);
  }

  private *entriesFrom(first: number): Generator<readonly Entry[]> {
    let next = first;
    for (const run of committedEntries(this.disk, this.directory.wal, first)) {
      next = run.at(-1)!.index + 1;
      yield run;
    }
    const tail = this.log.entries.filter(({ index }) => index >= next);
    if (tail.length > 0) yield tail;
  }

  private snapshotMembers(): MembershipSnapshot {
    const { term, index } = this.log.snapshot;
    try {
      const data = new Snapshotter(this.disk, this.directory.snap).at(term, index)?.data;
      return data === undefined ? NO_MEMBERS : decodeV2Store(data);
    } catch {
      // A member starts without this file, so its damage must not prevent a repair.
      return NO_MEMBERS;
    }
  }

  /** A member cannot start with a database that precedes the newest snapshot record. */
  private replay(applied: number, settings: ReplaySettings): void {
    const { snapshot } = this.log;
    const replica = new Replica(this.sourcePath, settings, this.disk);
    try {
      for (const run of this.entriesFrom(applied + 1))
        for (const entry of run) if (entry.index <= snapshot.index) replica.apply(entry);
      assert(replica.index === snapshot.index, "the replay reaches the snapshot");
      const recorded = this.opened.contents.confState;
      if (recorded !== undefined && membersText(recorded) !== membersText(replica.confState))
        throw new RepairError(
          "the replay ended with other members than the WAL has: pass the member's --max-learners",
        );
      replica.commit();
    } finally {
      replica.close();
    }
  }

  private keepDatabase(): string | undefined {
    const { disk, directory } = this;
    if (!disk.exists(directory.database)) return undefined;
    let number = 1;
    while (disk.exists(`${directory.member}/db.damaged.${number}`)) number++;
    const kept = `${directory.member}/db.damaged.${number}`;
    disk.rename(directory.database, kept);
    disk.syncDirectory(directory.member);
    disk.syncDirectory(directory.snap);
    return kept;
  }

  /** In the order of a snapshot from a leader, which a start completes. Returns the file's path. */
  private recordSnapshot({ index, term }: Plan, source: OpenedDatabase): string {
    const snapshotter = new Snapshotter(this.disk, this.directory.snap);
    const stored = source.small.find(
      ({ bucket, key }) => bucket === "cluster" && utf8String(key) === "clusterVersion",
    );
    const membership = { ...storedMembership(source), version: stored && utf8String(stored.value) };
    const metadata = { index, term, confState: confStateOf(membership.members) };
    snapshotter.keepDatabase("tmp-repair", index);
    snapshotter.save({ data: encodeV2Store(membership), metadata });
    const { hardState } = this.log;
    const batch = new WalBatch();
    batch.addSnapshot(metadata);
    batch.addHardState({ ...(term > hardState.term ? { term, vote: 0n } : hardState), commit: index });
    this.opened.wal.append(batch.bytes, batch.length);
    this.opened.wal.flush();
    return snapshotter.databasePath(index);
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

/** If the disk has no space for the copy, the member runs without checksums, and reports that. */
function addChecksums(committer: Committer): void {
  if (hasChecksums(committer.database)) return;
  committer.defragment();
  while (committer.takeDefragmentationEnd() === undefined) committer.work();
}

function membersText({ voters, learners }: ConfState): string {
  return `${voters.map(String).sort()}/${learners.map(String).sort()}`;
}
