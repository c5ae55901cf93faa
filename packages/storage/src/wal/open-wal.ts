/**
 * Opens a log for append: locks its segments, reads them, and cuts a torn end off the last one.
 */

import type { Disk, DiskFile } from "../disk/disk.ts";
import { alignedUp } from "./preallocation.ts";
import { openLocked, setAside, type WalRepair } from "./segment-file.ts";
import type { SegmentName } from "./segment-name.ts";
import { Wal } from "./wal.ts";
import {
  type LoadedLog,
  lastRunOf,
  listSegments,
  loadAll,
  loadNewest,
  segmentsFrom,
  type WalContents,
  type WalPosition,
  WalReader,
} from "./wal-reader.ts";
import { DEFAULT_WAL_OPTIONS, type WalOptions } from "./wal-state.ts";

export interface OpenedWal {
  readonly wal: Wal;
  /** Where reading began. */
  readonly position: WalPosition;
  readonly contents: WalContents;
  readonly repair: WalRepair | undefined;
}

/** Sees a log before it is opened. */
export type InspectLog = (contents: WalContents, position: WalPosition) => void;

const TEMPORARY = /^[0-9]+\.tmp$/;

/**
 * Opens the log for append. Reads what follows `position`, or else what follows its newest valid
 * snapshot record. Every segment is locked before it is read. `locked` are files of this log that
 * the caller has already locked; they belong to the log from now on. `inspect` gets what was read
 * before anything is changed, and may throw.
 */
export function openWal(
  disk: Disk,
  directory: string,
  position: WalPosition | "newest",
  options: WalOptions = {},
  locked: ReadonlyMap<string, DiskFile> = new Map(),
  inspect: InspectLog = () => {},
): OpenedWal {
  const unused = new Map(locked);
  const files: DiskFile[] = [];
  try {
    const isNewest = position === "newest";
    const segments = isNewest
      ? lastRunOf(listSegments(disk, directory))
      : segmentsFrom(disk, directory, position);
    for (const { name } of segments) {
      files.push(unused.get(name) ?? openLocked(disk, `${directory}/${name}`));
      unused.delete(name);
    }
    const log = isNewest
      ? loadNewest(directory, segments, files)
      : { position, skipped: 0, loaded: loadAll(files) };
    for (const file of files.splice(0, log.skipped)) file.close();
    return openForAppend(
      disk,
      directory,
      log,
      { ...DEFAULT_WAL_OPTIONS, ...options },
      segments.slice(log.skipped),
      files,
      inspect,
    );
  } catch (error) {
    for (const file of files) file.close();
    throw error;
  } finally {
    for (const file of unused.values()) file.close();
  }
}

/**
 * Reads the log, and prepares the end of the last segment for writing: anything after the last
 * record is cut off.
 */
function openForAppend(
  disk: Disk,
  directory: string,
  log: LoadedLog,
  options: Required<WalOptions>,
  segments: readonly SegmentName[],
  files: DiskFile[],
  inspect: InspectLog,
): OpenedWal {
  const reader = new WalReader(directory, log.position);
  reader.readAll(log.loaded);
  inspect(reader.contents(), log.position);
  const tail = reader.tail();
  const last = files.at(-1)!;
  const repair = tail.isTorn ? setAside(disk, directory, last, segments.at(-1)!, tail.end) : undefined;
  last.truncate(tail.end);
  last.truncate(Math.max(tail.end, options.segmentSizeBytes));
  last.sync();
  for (const name of disk.list(directory)) if (TEMPORARY.test(name)) disk.remove(`${directory}/${name}`);
  disk.syncDirectory(directory);
  const state = { directory, options, segments, ...tail, filledEnd: alignedUp(tail.end) };
  return { wal: new Wal(disk, state, files), position: log.position, contents: reader.contents(), repair };
}
