/**
 * Opens a log for append, in two steps. The first locks and reads its segments, and changes
 * nothing. The second cuts a torn end off the last one.
 */

import type { Disk, DiskFile } from "../disk/disk.ts";
import { alignedUp } from "./preallocation.ts";
import { openLocked, setAside, type WalRepair, zeros } from "./segment-file.ts";
import type { SegmentName } from "./segment-name.ts";
import { Wal } from "./wal.ts";
import {
  lastRunOf,
  listSegments,
  loadAll,
  loadNewest,
  segmentsFrom,
  type WalContents,
  type WalPosition,
  WalReader,
  type WalTail,
} from "./wal-reader.ts";
import { DEFAULT_WAL_OPTIONS, type WalOptions } from "./wal-state.ts";

export interface OpenedWal {
  readonly wal: Wal;
  /** Where reading began. */
  readonly position: WalPosition;
  readonly contents: WalContents;
  readonly repair: WalRepair | undefined;
}

const TEMPORARY = /^[0-9]+\.tmp$/;
/**
 * Every start looks this far for bytes after the last record. Scanning the rest of the segment
 * would take too long.
 */
const SCAN_BYTES = 1024 * 1024;

/** Takes both steps of {@link LockedWal} at once. */
export function openWal(
  disk: Disk,
  directory: string,
  position: WalPosition | "newest",
  options: WalOptions = {},
): OpenedWal {
  const locked = new LockedWal(disk, directory, position);
  try {
    return locked.openForAppend(options);
  } finally {
    locked.close();
  }
}

export class LockedWal {
  readonly position: WalPosition;
  readonly contents: WalContents;
  private readonly disk: Disk;
  private readonly directory: string;
  private readonly segments: readonly SegmentName[];
  private readonly tail: WalTail;
  private readonly files: DiskFile[] = [];
  private foundBytesAfterEnd = false;

  /**
   * Reads what follows `position`, or else what follows the newest valid snapshot record. Every
   * segment is locked before it is read. Throws a `WalError`.
   */
  constructor(disk: Disk, directory: string, position: WalPosition | "newest") {
    const { files } = this;
    this.disk = disk;
    this.directory = directory;
    try {
      const isNewest = position === "newest";
      const segments = isNewest
        ? lastRunOf(listSegments(disk, directory))
        : segmentsFrom(disk, directory, position);
      for (const { name } of segments) files.push(openLocked(disk, `${directory}/${name}`));
      const log = isNewest
        ? loadNewest(directory, segments, files)
        : { position, skipped: 0, loaded: loadAll(files) };
      for (const file of files.splice(0, log.skipped)) file.close();
      const reader = new WalReader(directory, log.position);
      reader.readAll(log.loaded);
      this.segments = segments.slice(log.skipped);
      this.position = log.position;
      this.contents = reader.contents();
      this.tail = reader.tail();
      // A segment gets its name only when its head is durable. So a segment without a head shows
      // lost records, as bytes after the end do.
      this.foundBytesAfterEnd = this.tail.end === 0;
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /**
   * Whether anything but zeros follows the last valid record. That is left by a torn write, but
   * also by a sector of acknowledged records that the disk has lost.
   */
  hasBytesAfterEnd(bytesMax = Number.POSITIVE_INFINITY): boolean {
    const file = this.files.at(-1)!;
    const end = Math.min(file.size(), this.tail.end + bytesMax);
    const chunk = Buffer.allocUnsafeSlow(SCAN_BYTES);
    for (let at = this.tail.end; at < end && !this.foundBytesAfterEnd; at += chunk.length) {
      const length = file.read(chunk, 0, Math.min(chunk.length, end - at), at);
      this.foundBytesAfterEnd = chunk.compare(zeros(length), 0, length, 0, length) !== 0;
    }
    return this.foundBytesAfterEnd;
  }

  /** Cuts off everything after the last record, and keeps a copy. The result owns the locks. */
  openForAppend(given: WalOptions): OpenedWal {
    const { disk, directory, segments, tail, position, contents } = this;
    const options = { ...DEFAULT_WAL_OPTIONS, ...given };
    const last = this.files.at(-1)!;
    const isCut = tail.isTorn || this.hasBytesAfterEnd(SCAN_BYTES);
    const repair = isCut ? setAside(disk, directory, last, segments.at(-1)!, tail.end) : undefined;
    last.truncate(tail.end);
    last.truncate(Math.max(tail.end, options.segmentSizeBytes));
    last.sync();
    for (const name of disk.list(directory)) if (TEMPORARY.test(name)) disk.remove(`${directory}/${name}`);
    disk.syncDirectory(directory);
    const state = { directory, options, segments, ...tail, filledEnd: alignedUp(tail.end) };
    const wal = new Wal(disk, state, this.files.splice(0));
    if (tail.end === 0) wal.writeHead();
    return { wal, position, contents, repair };
  }

  /** Does nothing after `openForAppend`. */
  close(): void {
    for (const file of this.files.splice(0)) file.close();
  }
}
