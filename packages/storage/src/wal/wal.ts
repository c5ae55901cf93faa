/**
 * The write-ahead log of one member, for append: segments of 64,000,000 bytes in one directory, of
 * which the last one grows.
 *
 *     append(batch)*   frames the records, continues the checksums, writes
 *     flush()          makes everything appended durable; only then may anything depend on it
 *     prepare()        between batches: ends a full segment, removes an old one, writes zeros
 *
 * Invariants:
 * - A record is only reported as durable when its bytes, its segment's name and everything before
 *   it are.
 * - Everything after the tail is zero, so the length field there ends the log.
 * - A snapshot record is never durable before a hard state that commits it: readers would ignore
 *   it, and miss the entries that were released.
 * - After a failure nothing is retried: the log rejects all further calls.
 *
 * The caller decides what records mean and when to release segments, and on which thread this runs.
 */

import { assert } from "@etcd-ts/base";
import type { WalMetadata } from "@etcd-ts/proto";
import { decodeEntry, decodeHardState, EMPTY_HARD_STATE, type HardState } from "@etcd-ts/proto";
import { type Disk, DiskError, type DiskFile, parentOf } from "../disk/disk.ts";
import { Preallocation } from "./preallocation.ts";
import { chainCrc, RecordType, recordSizeMax, writeRecord } from "./record.ts";
import { firstRetained, NO_RETENTION, type WalRetention } from "./retention.ts";
import { createSegment, reopen } from "./segment-file.ts";
import { type SegmentName, segmentName } from "./segment-name.ts";
import { BATCH_RECORD_HEADER_BYTES, type WalBatch } from "./wal-batch.ts";
import { listSegments } from "./wal-reader.ts";
import { DEFAULT_WAL_OPTIONS, emptyState, type WalOptions, type WalState } from "./wal-state.ts";
import { decodeWalSnapshot, encodeWalSnapshot } from "./walpb.ts";

/** Framed records are written when this buffer is full. It grows up to a limit. */
const BUFFER_BYTES_MIN = 65_536;
const BUFFER_BYTES_MAX = 1_048_576;
const NOTHING = new Uint8Array(0);

export class Wal {
  readonly directory: string;
  private readonly disk: Disk;
  readonly options: Required<WalOptions>;
  /** Segments that are open and locked. The last one is growing. */
  private readonly segments: SegmentName[];
  private readonly files: DiskFile[];
  private readonly metadataRecord: Uint8Array;
  private stateRecord: Uint8Array | undefined;
  private state: HardState;
  /** Index of the last entry or snapshot record. It gives the next segment its name. */
  private lastIndex: number;
  /** Index of the last snapshot record. */
  private snapshotIndex = 0;
  /** Checksum of all data framed so far. */
  private crc: number;
  /** Where the growing segment ends, without the contents of the buffer. */
  private endOffset: number;
  /** Framed records that are not written yet. */
  private buffer = NOTHING;
  private buffered = 0;
  private needsSync = false;
  private readonly ahead: Preallocation;
  /** Undefined until the first release, before which nothing is removed. */
  private retention: WalRetention | undefined;
  /** Whether there may be a segment to remove. */
  private isPurgeDue = false;
  /** Whether the last purge has kept segments for a member. They depend on the disk's free space. */
  isRetaining = false;
  private failed = false;

  constructor(disk: Disk, state: WalState, files: DiskFile[]) {
    assert(
      files.length === state.segments.length && files.length > 0,
      "every segment of an open log is open",
    );
    this.directory = state.directory;
    this.disk = disk;
    this.options = state.options;
    this.segments = [...state.segments];
    this.files = files;
    this.metadataRecord = state.metadataRecord;
    this.stateRecord = state.stateRecord;
    this.state = state.stateRecord === undefined ? EMPTY_HARD_STATE : decodeHardState(state.stateRecord);
    this.lastIndex = state.lastIndex;
    this.crc = state.crc;
    this.endOffset = state.end;
    this.ahead = new Preallocation(disk, state.directory, state.options, state.filledEnd);
  }

  /**
   * Creates a log that contains `first`. It is written under a temporary name and renamed, so a
   * crash leaves either no log or a complete one.
   */
  static create(
    disk: Disk,
    directory: string,
    metadata: WalMetadata,
    options: WalOptions,
    first?: WalBatch,
  ): Wal {
    const chosen = { ...DEFAULT_WAL_OPTIONS, ...options };
    const temporary = `${directory}.tmp`;
    disk.removeTree(temporary);
    disk.makeDirectory(temporary);
    const name = segmentName(0, 0);
    const building = new Wal(disk, emptyState(temporary, chosen, name, metadata), [
      createSegment(disk, `${temporary}/${name.name}`, chosen.segmentSizeBytes),
    ]);
    building.frameHead();
    building.frame(RecordType.Snapshot, encodeWalSnapshot({ index: 0, term: 0, confState: undefined }));
    if (first !== undefined) building.append(first.bytes, first.length);
    building.needsSync = true;
    building.flush();
    disk.syncDirectory(temporary);
    disk.removeTree(directory);
    disk.rename(temporary, directory);
    disk.syncDirectory(parentOf(directory));
    return building.movedTo(directory);
  }

  /** Begins the growing segment again, after damage has emptied it. */
  writeHead(): void {
    assert(this.endOffset === 0 && this.buffered === 0, "a head is the beginning of its segment");
    this.frameHead();
    this.write();
    this.sync(this.files.at(-1)!);
  }

  /** Where the growing segment ends, in bytes. */
  get end(): number {
    return this.endOffset;
  }

  /** Names of the locked segments, oldest first. */
  segmentNames(): string[] {
    return this.segments.map((segment) => segment.name);
  }

  /** Frames the records of an encoded batch. They are durable after `flush`. */
  append(batch: Uint8Array, length: number): void {
    assert(!this.failed, "a log that failed is not written");
    let position = 0;
    let lastEntry = -1;
    while (position < length) {
      const start = position + BATCH_RECORD_HEADER_BYTES;
      const end = start + lengthAt(batch, position + 1);
      assert(end <= length, "a batch ends with a record");
      const type = batch[position];
      if (type === RecordType.Entry) {
        lastEntry = position;
        this.needsSync = true;
        this.frameRange(type, batch, start, end);
      } else this.appendRare(type, batch.slice(start, end));
      position = end;
    }
    if (lastEntry >= 0) this.noteEntry(batch, lastEntry);
    assert(this.snapshotIndex <= this.state.commit, "a snapshot record does not lie above the commit");
  }

  /**
   * Writes what was appended, and syncs it if it holds more than a new commit index. `onWritten` is
   * called before the sync.
   */
  flush(onWritten?: () => void): void {
    assert(!this.failed, "a log that failed is not written");
    this.failed = true;
    this.write();
    if (this.needsSync) {
      onWritten?.();
      // failpoint: walBeforeSync
      this.sync(this.files.at(-1)!);
      // failpoint: walAfterSync
    }
    this.needsSync = false;
    this.failed = false;
  }

  /**
   * Does one bounded unit of the work between batches. Returns true if there is more. A full
   * segment is ended at once. Zeros are only written when due, or in advance if the caller is
   * `idle`.
   */
  prepare(idle: boolean): boolean {
    assert(!this.failed && this.buffered === 0, "a log is prepared between batches");
    this.failed = true;
    if (this.endOffset >= this.options.segmentSizeBytes) this.cut();
    if (this.isPurgeDue) this.purge(1);
    const more = this.ahead.fill(this.files.at(-1)!, this.endOffset, idle);
    this.failed = false;
    return more || this.isPurgeDue;
  }

  /**
   * Call when a snapshot at `index` is durable, also in this log. Unlocks segments that only hold
   * earlier records, and removes the oldest files beyond the number to keep, except for those
   * that `retention` keeps. It applies until the next call.
   */
  release(index: number, retention = NO_RETENTION): void {
    assert(!this.failed, "a log that failed is not written");
    this.failed = true;
    let needed = 0;
    while (needed + 1 < this.segments.length && this.segments[needed + 1]!.index < index) needed++;
    for (const file of this.files.splice(0, needed)) file.close();
    this.segments.splice(0, needed);
    this.retention = retention;
    // Removing all that was kept for a member would stall the writes, so `prepare` does the rest.
    this.purge(Math.max(needed, 1));
    this.failed = false;
  }

  close(): void {
    if (!this.failed) this.flush();
    this.ahead.removeSpare();
    for (const file of this.files) file.close();
    this.files.length = 0;
    this.failed = true;
  }

  /**
   * Ends the use of this object, so that another one can continue with its state and files. Only
   * directly after `create` or `open`.
   */
  detach(): { state: WalState; files: readonly DiskFile[] } {
    assert(
      !this.failed && this.buffered === 0 && !this.ahead.hasSpare,
      "a log is detached before it is used",
    );
    this.failed = true;
    return { state: this.stateNow(this.directory), files: this.files };
  }

  private stateNow(directory: string): WalState {
    return {
      directory,
      options: this.options,
      segments: this.segments,
      metadataRecord: this.metadataRecord,
      stateRecord: this.stateRecord,
      crc: this.crc,
      end: this.endOffset,
      filledEnd: this.ahead.filledEnd,
      lastIndex: this.lastIndex,
    };
  }

  /**
   * The same log after its directory was renamed. Its file is opened again, so that errors show the
   * right name.
   */
  private movedTo(directory: string): Wal {
    const file = reopen(this.disk, this.files[0]!, `${directory}/${this.segments[0]!.name}`);
    this.failed = true;
    return new Wal(this.disk, this.stateNow(directory), [file]);
  }

  private appendRare(type: number | undefined, data: Uint8Array): void {
    if (type === RecordType.State) {
      const state = decodeHardState(data);
      if (state.term !== this.state.term || state.vote !== this.state.vote) this.needsSync = true;
      this.state = state;
      this.stateRecord = data;
      this.frame(RecordType.State, data);
    } else {
      assert(type === RecordType.Snapshot, "a batch holds entries, hard states and snapshot records");
      this.snapshotIndex = decodeWalSnapshot(data).index;
      this.lastIndex = Math.max(this.lastIndex, this.snapshotIndex);
      this.needsSync = true;
      this.frame(RecordType.Snapshot, data);
    }
  }

  private noteEntry(batch: Uint8Array, position: number): void {
    const start = position + BATCH_RECORD_HEADER_BYTES;
    const { index } = decodeEntry(batch.subarray(start, start + lengthAt(batch, position + 1)));
    this.lastIndex = Math.max(index, this.snapshotIndex);
  }

  private frameHead(): void {
    this.frame(RecordType.Crc, NOTHING);
    this.frame(RecordType.Metadata, this.metadataRecord);
    if (this.stateRecord !== undefined) this.frame(RecordType.State, this.stateRecord);
  }

  private frame(type: RecordType, data: Uint8Array): void {
    this.frameRange(type, data, 0, data.length);
  }

  private frameRange(type: RecordType, source: Uint8Array, start: number, end: number): void {
    const needed = recordSizeMax(end - start);
    if (this.buffered + needed > this.buffer.length) this.ensureCapacity(needed);
    this.crc = chainCrc(this.crc, source, start, end);
    this.buffered = writeRecord(this.buffer, this.buffered, type, this.crc, source, start, end);
  }

  private ensureCapacity(needed: number): void {
    const wanted = Math.max(BUFFER_BYTES_MIN, 2 * this.buffer.length);
    if (this.buffered + needed <= wanted && wanted <= BUFFER_BYTES_MAX) {
      this.buffer = widened(this.buffer, wanted);
      return;
    }
    this.failed = true;
    this.write();
    this.failed = false;
    if (needed > this.buffer.length) this.buffer = new Uint8Array(needed);
  }

  private write(): void {
    if (this.buffered === 0) return;
    this.files.at(-1)!.write(this.buffer, 0, this.buffered, this.endOffset);
    this.endOffset += this.buffered;
    this.buffered = 0;
    if (this.buffer.length > BUFFER_BYTES_MAX) this.buffer = new Uint8Array(BUFFER_BYTES_MAX);
  }

  /**
   * Ends the full segment and begins a new one. The new name is durable before any record in it is
   * reported, and the old segment is cut to its records before there is a newer one.
   */
  private cut(): void {
    const full = this.files.at(-1)!;
    full.truncate(this.endOffset);
    this.sync(full);
    const spare = this.ahead.takeSpare();
    const next = segmentName(this.segments.at(-1)!.sequence + 1, this.lastIndex + 1);
    this.files.push(spare);
    this.segments.push(next);
    this.endOffset = 0;
    this.frameHead();
    this.write();
    this.sync(spare);
    const path = `${this.directory}/${next.name}`;
    this.disk.rename(spare.path, path);
    if (this.options.syncs) this.disk.syncDirectory(this.directory);
    this.files[this.files.length - 1] = reopen(this.disk, spare, path);
    // The new segment has used space, and every absent member now lags by one more.
    this.isPurgeDue = this.retention !== undefined;
  }

  /**
   * Removes segments, oldest first. Each removal is durable before the next, so a crash leaves no
   * gap. It stops at a segment that is locked by a reader in another process.
   */
  private purge(countMax: number): void {
    const removable = this.removableSegments();
    this.isPurgeDue = false;
    for (const segment of removable.slice(0, countMax)) {
      const path = `${this.directory}/${segment.name}`;
      const file = this.disk.open(path, "write");
      const isFree = file.tryLock("ofd-write");
      if (isFree) this.disk.remove(path);
      file.close();
      if (!isFree) return;
      this.disk.syncDirectory(this.directory);
    }
    this.isPurgeDue = removable.length > countMax;
  }

  private removableSegments(): SegmentName[] {
    const { disk, directory, retention = NO_RETENTION } = this;
    const { segmentsMax, segmentSizeBytes } = this.options;
    if (segmentsMax === 0) return [];
    const listed = listSegments(disk, directory);
    const excess = Math.max(0, listed.length - segmentsMax);
    const retained = firstRetained(listed, retention, segmentSizeBytes);
    this.isRetaining =
      retained < excess && this.hasFreeSpace(retention.reservedBytes + segmentsMax * segmentSizeBytes);
    return listed
      .slice(0, this.isRetaining ? retained : excess)
      .filter(({ sequence }) => sequence < this.segments[0]!.sequence);
  }

  /** False if the file system does not tell, because retention is not worth stopping the member. */
  private hasFreeSpace(bytes: number): boolean {
    try {
      return this.disk.availableBytes(this.directory) >= bytes;
    } catch (error) {
      if (error instanceof DiskError) return false;
      throw error;
    }
  }

  private sync(file: DiskFile): void {
    if (this.options.syncs) file.sync();
  }
}

function widened(bytes: Uint8Array<ArrayBuffer>, length: number): Uint8Array<ArrayBuffer> {
  const wider = new Uint8Array(length);
  wider.set(bytes);
  return wider;
}

function lengthAt(bytes: Uint8Array, position: number): number {
  return (
    (bytes[position]! |
      (bytes[position + 1]! << 8) |
      (bytes[position + 2]! << 16) |
      (bytes[position + 3]! << 24)) >>>
    0
  );
}
