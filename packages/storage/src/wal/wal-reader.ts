/**
 * Reads a log from the segment that a snapshot names to the end, and returns what raft starts from.
 * It never changes anything; `Wal.open`, which opens a log for append, uses its result to repair a
 * torn end.
 *
 * A later entry replaces an earlier one with the same index and everything after that. The last
 * hard state counts. Every segment must repeat the first metadata record unchanged.
 */

import { assert, equalBytes } from "@etcd-ts/base";
import {
  type ConfState,
  decodeEntry,
  decodeHardState,
  decodeWalMetadata,
  EMPTY_HARD_STATE,
  type Entry,
  EntryType,
  type HardState,
  type WalMetadata,
} from "@etcd-ts/proto";
import type { Disk, DiskFile } from "../disk/disk.ts";
import {
  type LoadedSegment,
  loadSegment,
  mustFollow,
  type SkippedRange,
  visitRecords,
} from "./loaded-segment.ts";
import { RecordType, WalError } from "./record.ts";
import { type SegmentName, segmentPositionAt, segmentsAmong } from "./segment-name.ts";
import { SegmentOutline } from "./segment-outline.ts";
import { decodeWalSnapshot, type WalSnapshot } from "./walpb.ts";

/** Where reading begins: the snapshot that the caller has, or `LOG_START`. */
export interface WalPosition {
  readonly index: number;
  readonly term: number;
}

export const LOG_START: WalPosition = { index: 0, term: 0 };

export interface WalContents {
  readonly metadata: WalMetadata;
  readonly hardState: HardState;
  /** The entries begin at the index after the position, and have no gap. */
  readonly entries: Entry[];
  /**
   * From the snapshot record at the position. Undefined in logs of 3.4, and at the start of a log.
   */
  readonly confState: ConfState | undefined;
}

/** What a writer must know to continue after the last record. */
export interface WalTail {
  readonly metadataRecord: Uint8Array;
  /** Data of the last state record. Undefined if there is none. */
  readonly stateRecord: Uint8Array | undefined;
  readonly crc: number;
  readonly end: number;
  readonly isTorn: boolean;
  /** Index of the last entry or snapshot record. */
  readonly lastIndex: number;
}

/** The segments of a log, in order. */
export function listSegments(disk: Disk, directory: string): SegmentName[] {
  return segmentsAmong(disk.list(directory));
}

/** Whether a member has written a log here. */
export function walExists(disk: Disk, directory: string): boolean {
  return disk.isDirectory(directory) && disk.list(directory).some((name) => name.endsWith(".wal"));
}

/** The segments that hold what follows `position`. */
export function segmentsFrom(disk: Disk, directory: string, position: WalPosition): SegmentName[] {
  const segments = listSegments(disk, directory);
  const chosen = segments.slice(mustHold(directory, segments, position));
  mustBeConsecutive(directory, chosen);
  return chosen;
}

/** Position of the first segment that is needed. */
function mustHold(directory: string, segments: readonly SegmentName[], { index }: WalPosition): number {
  const first = segmentPositionAt(segments, index);
  if (first >= 0) return first;
  throw new WalError("missing", directory, undefined, `no segment holds what follows index ${index}`);
}

function mustBeConsecutive(directory: string, segments: readonly SegmentName[]): void {
  for (let i = 1; i < segments.length; i++) {
    if (segments[i]!.sequence !== segments[i - 1]!.sequence + 1) {
      throw new WalError(
        "missing",
        directory,
        undefined,
        `no segment between ${segments[i - 1]!.name} and ${segments[i]!.name}`,
      );
    }
  }
}

/** The consecutive segments at the end. A purge may have left a gap before them. */
export function lastRunOf(segments: readonly SegmentName[]): SegmentName[] {
  let first = segments.length - 1;
  while (first > 0 && segments[first - 1]!.sequence === segments[first]!.sequence - 1) first--;
  return segments.slice(Math.max(0, first));
}

/** Reads a log for a tool. It takes no lock, changes nothing, and stops silently at a torn end. */
export function readWal(disk: Disk, directory: string, position: WalPosition): WalContents {
  const segments = segmentsFrom(disk, directory, position);
  const log = new WalReader(directory, position);
  log.readAll(withFiles(disk, directory, segments, loadAll));
  return log.contents();
}

/** The snapshot records, in order, that a hard state has committed. */
export function listWalSnapshots(disk: Disk, directory: string): WalSnapshot[] {
  const loaded = withFiles(disk, directory, lastRunOf(listSegments(disk, directory)), loadAll);
  const commit = loaded.map(commitOf).findLast((known) => known !== undefined) ?? 0;
  return loaded.flatMap((segment) => snapshotsOf(segment, commit));
}

/**
 * The last of {@link listWalSnapshots}. Reads backwards from the end of the log, only as far as
 * necessary.
 */
export function newestWalSnapshot(disk: Disk, directory: string): WalSnapshot | undefined {
  const segments = lastRunOf(listSegments(disk, directory));
  return withFiles(disk, directory, segments, (files) => loadToSnapshot(files).snapshot);
}

/** Loads segments backwards from the last one until there is a valid snapshot record. */
function loadToSnapshot(files: readonly DiskFile[]): {
  snapshot: WalSnapshot | undefined;
  loaded: LoadedSegment[];
} {
  const loaded: LoadedSegment[] = [];
  // The last segment knows the commit index, since each one except the first begins with the hard
  // state of its time.
  let commit: number | undefined;
  while (loaded.length < files.length) {
    loadBefore(loaded, files);
    commit ??= commitOf(loaded[0]!);
    const snapshot = snapshotsOf(loaded[0]!, commit ?? 0).at(-1);
    if (snapshot !== undefined) return { snapshot, loaded };
  }
  return { snapshot: undefined, loaded };
}

/** What follows a position: the segments that hold it, each loaded once. */
export interface LoadedLog {
  readonly position: WalPosition;
  /** How many of the given segments lie completely before the position. */
  readonly skipped: number;
  readonly loaded: readonly LoadedSegment[];
}

/** Loads what follows the newest valid snapshot record. */
export function loadNewest(
  directory: string,
  segments: readonly SegmentName[],
  files: readonly DiskFile[],
): LoadedLog {
  const start = findStart(directory, segments, files);
  if (start === undefined) return loadWhole(directory, segments, files);
  const { position, skipped, leftOut } = start;
  const loaded: LoadedSegment[] = [];
  while (loaded.length < files.length - skipped - 1) loadBefore(loaded, files);
  loadBefore(loaded, files, leftOut);
  return loaded.at(-1)!.isTorn ? loadWhole(directory, segments, files) : { position, skipped, loaded };
}

/** Finds that record by the segments' outlines. Returns undefined if the log needs a full read. */
function findStart(directory: string, segments: readonly SegmentName[], files: readonly DiskFile[]) {
  const outlines: SegmentOutline[] = [];
  const outlineOf = (at: number) =>
    (outlines[at] ??= new SegmentOutline(files[at]!, at === files.length - 1));
  let commit: number | undefined;
  try {
    for (let at = files.length - 1; at >= 0; at--) {
      commit ??= outlineOf(at).commit;
      const position = [...outlineOf(at).snapshots.values()].findLast(({ index }) => index <= (commit ?? 0));
      if (position === undefined) continue;
      const skipped = mustHold(directory, segments, position);
      return { position, skipped, leftOut: outlineOf(skipped).before(position) };
    }
  } catch {
    // The full read tells a torn end from damage, and reports the damage.
  }
  return undefined;
}

function loadWhole(
  directory: string,
  segments: readonly SegmentName[],
  files: readonly DiskFile[],
): LoadedLog {
  const { snapshot, loaded } = loadToSnapshot(files);
  const position = snapshot ?? LOG_START;
  const skipped = mustHold(directory, segments, position);
  while (loaded.length < files.length - skipped) loadBefore(loaded, files);
  return { position, skipped, loaded: loaded.slice(skipped - files.length) };
}

/** Loads the next earlier segment, and adds it at the front. */
function loadBefore(loaded: LoadedSegment[], files: readonly DiskFile[], leftOut?: SkippedRange): void {
  const file = files[files.length - 1 - loaded.length];
  assert(file !== undefined, "there is a segment before the loaded ones");
  const segment = loadSegment(file, loaded.length === 0, leftOut);
  if (loaded.length > 0) mustFollow(loaded[0]!, segment);
  loaded.unshift(segment);
}

export function loadAll(files: readonly DiskFile[]): LoadedSegment[] {
  const loaded: LoadedSegment[] = [];
  while (loaded.length < files.length) loadBefore(loaded, files);
  return loaded;
}

function commitOf(segment: LoadedSegment): number | undefined {
  let commit: number | undefined;
  visitRecords(segment, (type, data) => {
    if (type === RecordType.State) commit = decodeHardState(data).commit;
  });
  return commit;
}

function snapshotsOf(segment: LoadedSegment, commit: number): WalSnapshot[] {
  const snapshots: WalSnapshot[] = [];
  visitRecords(segment, (type, data) => {
    if (type === RecordType.Snapshot) snapshots.push(decodeWalSnapshot(data));
  });
  return snapshots.filter((snapshot) => snapshot.index <= commit);
}

function withFiles<T>(
  disk: Disk,
  directory: string,
  segments: readonly SegmentName[],
  use: (files: DiskFile[]) => T,
): T {
  const files: DiskFile[] = [];
  try {
    for (const segment of segments) files.push(disk.open(`${directory}/${segment.name}`, "read"));
    return use(files);
  } finally {
    for (const file of files) file.close();
  }
}

type Fail = (reason: string) => never;

export class WalReader {
  private readonly entries: Entry[] = [];
  private metadataRecord: Uint8Array | undefined;
  private metadata: WalMetadata | undefined;
  private stateRecord: Uint8Array | undefined;
  private hardState = EMPTY_HARD_STATE;
  private lastIndex = 0;
  /** The term of the last entry that was written at the index of the position. */
  private termAtPosition: number | undefined;
  private snapshot: WalSnapshot | undefined;
  private end: LoadedSegment | undefined;

  constructor(
    private readonly directory: string,
    private readonly position: WalPosition,
  ) {}

  /** Reads consecutive segments. The first must begin at or before the position. */
  readAll(segments: readonly LoadedSegment[]): void {
    for (const segment of segments) visitRecords(segment, this.onRecord);
    const last = segments.at(-1)!;
    this.mustBeWhole(last);
    // A segment that has lost its head begins again, where the one before has ended.
    this.end = last.types.includes(RecordType.Metadata)
      ? last
      : { ...last, crc: segments.at(-2)!.crc, end: 0 };
  }

  contents(): WalContents {
    return {
      metadata: this.metadata!,
      hardState: this.reachedState(),
      entries: this.entries,
      confState: this.snapshot?.confState,
    };
  }

  tail(): WalTail {
    const { crc, end, isTorn } = this.end!;
    return {
      crc,
      end,
      isTorn,
      metadataRecord: this.metadataRecord!,
      stateRecord: this.stateRecord,
      lastIndex: this.lastIndex,
    };
  }

  /**
   * The hard state is written after the entries of its batch, and a torn batch can lose it. Then
   * the last entry gives the term. This member has not voted in it, because a vote is durable
   * before it is sent. New segments begin with the old state until the next one is written.
   */
  private reachedState(): HardState {
    const term = this.entries.at(-1)?.term ?? 0;
    return term > this.hardState.term ? { ...this.hardState, term, vote: 0n } : this.hardState;
  }

  private readonly onRecord = (type: RecordType, data: Uint8Array, fail: Fail): void => {
    switch (type) {
      case RecordType.Entry:
        this.onEntry(decodeEntry(data), fail);
        break;
      case RecordType.State:
        this.onState(data, fail);
        break;
      case RecordType.Metadata:
        this.onMetadata(data, fail);
        break;
      case RecordType.Snapshot:
        this.onSnapshot(decodeWalSnapshot(data), fail);
        break;
      case RecordType.Crc:
        break;
    }
  };

  private onEntry(entry: Entry, fail: Fail): void {
    if (entry.term === 0 || entry.index === 0 || entry.type > EntryType.ConfChangeV2) {
      fail("an entry record holds no entry");
    }
    this.lastIndex = entry.index;
    const position = entry.index - this.position.index - 1;
    // An entry below the position also removes everything after it. Otherwise an overwritten entry
    // could come back.
    if (position < 0) this.entries.length = 0;
    if (position === -1) this.termAtPosition = entry.term;
    if (position < 0) return;
    if (position > this.entries.length) {
      fail(`entry ${entry.index} follows entry ${this.position.index + this.entries.length}`);
    }
    if (position < this.entries.length) this.entries.length = position;
    this.entries.push(entry);
  }

  private onState(data: Uint8Array, fail: Fail): void {
    const state = decodeHardState(data);
    const { term } = this.hardState;
    if (state.term < term) fail(`the term falls from ${term} to ${state.term}`);
    this.hardState = state;
    this.stateRecord = data;
  }

  private onMetadata(data: Uint8Array, fail: Fail): void {
    if (this.metadataRecord === undefined) {
      this.metadata = decodeWalMetadata(data);
      this.metadataRecord = data;
    } else if (!equalBytes(this.metadataRecord, data)) {
      fail("the metadata differs from that of the segment before");
    }
  }

  private onSnapshot(snapshot: WalSnapshot, fail: Fail): void {
    this.lastIndex = Math.max(this.lastIndex, snapshot.index);
    const { index, term } = this.position;
    if (snapshot.index !== index) return;
    if (snapshot.term !== term)
      fail(`the snapshot at index ${index} has term ${term}, here ${snapshot.term}`);
    // A leader's snapshot also replaces the entries that follow a conflicting one.
    if ((this.termAtPosition ?? term) !== term) this.entries.length = 0;
    this.termAtPosition = term;
    this.snapshot = snapshot;
  }

  private mustBeWhole(last: LoadedSegment): void {
    const { index } = this.position;
    if (this.metadataRecord === undefined) {
      throw new WalError("missing", this.directory, undefined, "no metadata record");
    }
    if (this.snapshot === undefined) {
      throw new WalError("missing", this.directory, undefined, `no record of the snapshot at index ${index}`);
    }
    const lastIndex = index + this.entries.length;
    if (this.hardState.commit > lastIndex) {
      const reason = `entries end at ${lastIndex}, but ${this.hardState.commit} is committed`;
      throw new WalError("damaged", last.path, last.end, reason);
    }
  }
}
