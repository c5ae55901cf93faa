/**
 * Where a member keeps its files. The names are etcd's, and permanent.
 *
 *     <data-dir>/member/wal/                 the log, or `--wal-dir`
 *     <data-dir>/member/snap/                snapshots
 *     <data-dir>/member/snap/db              the database
 *     <data-dir>/member/index-checkpoint     our own: it makes a start faster
 */

import { type Disk, parentOf, withoutTrailingSlash } from "../disk/disk.ts";

export interface DataDirectory {
  readonly root: string;
  readonly member: string;
  readonly wal: string;
  readonly snap: string;
  readonly database: string;
  readonly checkpoint: string;
}

export function dataDirectory(root: string, walDirectory?: string): DataDirectory {
  const trimmed = withoutTrailingSlash(root);
  const member = `${trimmed}/member`;
  const wal =
    walDirectory === undefined || walDirectory === "" ? `${member}/wal` : withoutTrailingSlash(walDirectory);
  return {
    root: trimmed,
    member,
    wal,
    snap: `${member}/snap`,
    database: `${member}/snap/db`,
    checkpoint: `${member}/index-checkpoint`,
  };
}

/**
 * Creates the missing directories, makes their names durable, and checks that all are writable. The
 * log creates its own directory.
 */
export function prepareDataDirectory(disk: Disk, directory: DataDirectory): void {
  disk.makeDirectory(directory.snap);
  for (const dir of [directory.root, directory.member, directory.snap]) proveWritable(disk, dir);
  disk.makeDirectory(parentOf(directory.wal));
  proveWritable(disk, disk.exists(directory.wal) ? directory.wal : parentOf(directory.wal));
  for (const dir of [directory.snap, directory.member, directory.root, parentOf(directory.wal)]) {
    disk.syncDirectory(parentOf(dir));
  }
}

/** Throws the `DiskError` that a write in this directory would cause. */
export function proveWritable(disk: Disk, dir: string): void {
  const path = `${dir}/.touch`;
  disk.open(path, "create").close();
  disk.remove(path);
}
