/**
 * The directory `member/snap`: `.snap` files, databases received from a leader, and remains of
 * unfinished work. It does not touch the database `db` itself. A `.snap` file is written under a
 * name that begins with `tmp`, synced and renamed, then the directory is synced. So a file with its
 * final name is always complete.
 */

import type { Snapshot } from "@etcd-ts/proto";
import { type Disk, DiskError } from "../disk/disk.ts";
import {
  decodeSnapFile,
  encodeSnapFile,
  SnapError,
  type SnapName,
  snapDatabaseIndex,
  snapDatabaseName,
  snapName,
  snapsAmong,
} from "./snap-file.ts";

const SNAP_PERMISSIONS = 0o666;

export interface FoundSnapshot {
  readonly snapshot: Snapshot;
  readonly name: string;
}

export class Snapshotter {
  constructor(
    private readonly disk: Disk,
    readonly path: string,
  ) {}

  /** The file is durable when this returns. */
  save(snapshot: Snapshot): void {
    const name = snapName(snapshot.metadata.term, snapshot.metadata.index);
    const temporary = `${this.path}/tmp-${name}`;
    const bytes = encodeSnapFile(snapshot);
    const file = this.disk.open(temporary, "create", SNAP_PERMISSIONS);
    file.write(bytes, 0, bytes.length, 0);
    file.sync();
    file.close();
    this.disk.rename(temporary, `${this.path}/${name}`);
    this.disk.syncDirectory(this.path);
  }

  /**
   * The newest readable snapshot that `isWanted` accepts by its term and index. Unreadable files
   * are renamed to `.broken` and reported to `onBroken`.
   */
  newest(
    isWanted: (term: number, index: number) => boolean,
    onBroken: (error: SnapError) => void,
  ): FoundSnapshot | undefined {
    for (const { name } of this.list()) {
      const snapshot = this.load(name, onBroken);
      if (snapshot === undefined) continue;
      if (isWanted(snapshot.metadata.term, snapshot.metadata.index)) return { snapshot, name };
    }
    return undefined;
  }

  /**
   * The snapshot with exactly this term and index. Undefined if there is no such file. Throws a
   * {@link SnapError} if it is damaged.
   */
  at(term: number, index: number): Snapshot | undefined {
    const path = `${this.path}/${snapName(term, index)}`;
    return this.disk.exists(path) ? decodeSnapFile(path, this.read(path)) : undefined;
  }

  /** Lists the snapshot files, newest first. */
  list(): SnapName[] {
    return snapsAmong(this.disk.list(this.path));
  }

  /**
   * Removes what an earlier run left unfinished: partly received databases, partly written `.snap`
   * files, a defragmentation.
   */
  removeLeftovers(): void {
    for (const name of this.disk.list(this.path)) {
      if (name.startsWith("tmp") || name.startsWith("db.tmp.")) this.disk.remove(`${this.path}/${name}`);
    }
  }

  /** Keeps the newest `countMax` snapshots. 0 keeps all. */
  purge(countMax: number): void {
    for (const name of snapNamesToPurge(this.disk.list(this.path), countMax))
      this.disk.remove(`${this.path}/${name}`);
  }

  /**
   * Removes received databases that are older than the present one, whose index is `index`. The
   * member may still wait for the others: a leader can send several while the disk stalls.
   */
  releaseDatabases(index: number): void {
    for (const name of this.disk.list(this.path)) {
      const received = snapDatabaseIndex(name);
      if (received !== undefined && received < index) this.disk.remove(`${this.path}/${name}`);
    }
  }

  databasePath(index: number): string {
    return `${this.path}/${snapDatabaseName(index)}`;
  }

  /**
   * Gives a received database, complete and synced, the name by which the snapshot at `index` finds
   * it.
   */
  keepDatabase(temporaryName: string, index: number): void {
    this.disk.rename(`${this.path}/${temporaryName}`, this.databasePath(index));
    // failpoint: snapDBRenameBeforeDirSync
    // failpoint: snapDBDirSyncError then throw new Error(value)
    this.disk.syncDirectory(this.path);
  }

  private load(name: string, onBroken: (error: SnapError) => void): Snapshot | undefined {
    const path = `${this.path}/${name}`;
    try {
      return decodeSnapFile(path, this.read(path));
    } catch (error) {
      if (!(error instanceof SnapError)) throw error;
      this.disk.rename(path, `${path}.broken`);
      onBroken(error);
      return undefined;
    }
  }

  private read(path: string): Uint8Array {
    const file = this.disk.open(path, "read");
    const bytes = new Uint8Array(file.size());
    const count = file.read(bytes, 0, bytes.length, 0);
    file.close();
    if (count < bytes.length) throw new DiskError("EIO", path, `read ${path}: the file became shorter`);
    return bytes;
  }
}

/** The names in the directory that {@link Snapshotter.purge} removes. */
export function snapNamesToPurge(names: readonly string[], countMax: number): string[] {
  if (countMax === 0) return [];
  const snaps = names.filter((name) => name.endsWith(".snap")).sort();
  return snaps.slice(0, Math.max(0, snaps.length - countMax));
}
