/**
 * Segment files as a whole: creates, locks and copies them. Also the zeros that are written in
 * advance.
 */

import type { Disk, DiskFile } from "../disk/disk.ts";
import { WalError } from "./record.ts";
import type { SegmentName } from "./segment-name.ts";

/** What a repair has cut off the log: the torn end of its last segment. A copy is kept. */
export interface WalRepair {
  readonly segment: string;
  readonly offset: number;
  readonly copy: string;
}

const COPY_CHUNK_BYTES = 1_048_576;

export function createSegment(disk: Disk, path: string, sizeBytes: number): DiskFile {
  const file = disk.open(path, "create");
  mustLock(file);
  file.truncate(sizeBytes);
  return file;
}

export function openLocked(disk: Disk, path: string): DiskFile {
  const file = disk.open(path, "write");
  const hasLock = file.tryLock("ofd-write");
  if (hasLock) return file;
  file.close();
  throw lockedError(path);
}

/** Opens the file under its new name. It stays locked. */
export function reopen(disk: Disk, file: DiskFile, path: string): DiskFile {
  const renamed = disk.open(path, "write");
  file.close();
  mustLock(renamed);
  return renamed;
}

function mustLock(file: DiskFile): void {
  const hasLock = file.tryLock("ofd-write");
  if (!hasLock) throw lockedError(file.path);
}

function lockedError(path: string): WalError {
  return new WalError("locked", path, undefined, "another process uses this segment");
}

/** Keeps a copy of a segment with a torn end, before that end is cut off. */
export function setAside(
  disk: Disk,
  directory: string,
  file: DiskFile,
  segment: SegmentName,
  offset: number,
): WalRepair {
  const copyPath = `${directory}/${segment.name}.broken`;
  const copy = disk.open(copyPath, "create");
  const chunk = new Uint8Array(Math.min(file.size(), COPY_CHUNK_BYTES));
  for (let position = 0; ; ) {
    const count = file.read(chunk, 0, chunk.length, position);
    if (count === 0) break;
    copy.write(chunk, 0, count, position);
    position += count;
  }
  copy.sync();
  copy.close();
  disk.syncDirectory(directory);
  return { segment: segment.name, offset, copy: copyPath };
}

let zeroBytes = new Uint8Array(0);

export function zeros(length: number): Uint8Array {
  if (zeroBytes.length < length) zeroBytes = new Uint8Array(length);
  return zeroBytes;
}
