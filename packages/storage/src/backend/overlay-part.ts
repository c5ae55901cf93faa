/**
 * One batch's part of the overlay: its operations as packed for the commit thread, and for each key
 * the place of its last operation. The open part is written. Afterwards it can be read until its
 * commit is reported and its last view is closed.
 *
 * Records are in two runs. `ascending` holds those that had the highest revision when they came,
 * which is nearly all. It only grows at its end, so a view only needs its length. `late` holds all
 * others (deletions by compaction). If a record is in both, `late` is newer. `late` and the maps of
 * the small buckets are copied before a write if a view may use them.
 */

import { assert, copyBytes, setBytes } from "@etcd-ts/base";
import { KEY_BYTES_MAX } from "../bbolt/page-layout.ts";
import { BUCKETS } from "./backend-types.ts";
import { BatchWriter, placeOffset } from "./batch-writer.ts";
import { recordKeyBytes, writeRecordKey } from "./record-key.ts";
import { DELETED, RecordRun, RUN_BYTES_PER_RECORD } from "./record-run.ts";
import { SmallMap } from "./small-map.ts";

export const RECORD_BUCKET = BUCKETS.indexOf("key");
/** Memory of an operation in addition to its key and value. */
const OPERATION_BYTES = 8;

/** The part at one moment, with the `late` and `maps` of that moment. */
export class OverlayLayer {
  late: RecordRun;
  maps: readonly (SmallMap | undefined)[];
  /** How many records of the ascending run belong to it. */
  ascendingEnd: number;

  constructor(readonly part: OverlayPart) {
    this.late = part.late;
    this.maps = part.maps;
    this.ascendingEnd = part.ascending.length;
  }

  /** Updates the layer to the present state of the part. */
  refresh(): void {
    this.late = this.part.late;
    this.maps = this.part.maps;
    this.ascendingEnd = this.part.ascending.length;
  }
}

export class OverlayPart {
  readonly ascending = new RecordRun();
  late = new RecordRun();
  maps: (SmallMap | undefined)[] = new Array(BUCKETS.length).fill(undefined);
  readonly writer = new BatchWriter();
  operations = 0;
  /** Memory of the operations and of their look-up structures. */
  bytes = 0;
  /**
   * One for the overlay while it holds the part, and one for each view. At 0 the memory is reused.
   */
  pins = 0;

  /** A view may use `late`, `maps` or one of the maps, so copy before the next write. */
  private lateShared = false;
  private mapsShared = false;
  private readonly mapShared = new Uint8Array(BUCKETS.length);

  putRecord(main: number, minor: number, source: Uint8Array, start: number, end: number): void {
    const valueBytes = end - start;
    const keyBytes = recordKeyBytes(minor);
    const writer = this.writer;
    const place = writer.reserve(RECORD_BUCKET, false, keyBytes, valueBytes);
    writeRecordKey(writer.bytes, writer.at, main, minor);
    const whole = start === 0 && end === source.length;
    setBytes(writer.bytes, whole ? source : source.subarray(start, end), writer.at + keyBytes);
    this.note(main, minor, place, valueBytes);
    this.bytes += OPERATION_BYTES + RUN_BYTES_PER_RECORD + keyBytes + valueBytes;
  }

  deleteRecord(main: number, minor: number): void {
    const keyBytes = recordKeyBytes(minor);
    const writer = this.writer;
    const place = writer.reserve(RECORD_BUCKET, true, keyBytes, 0);
    writeRecordKey(writer.bytes, writer.at, main, minor);
    this.note(main, minor, place, DELETED);
    this.bytes += OPERATION_BYTES + RUN_BYTES_PER_RECORD + keyBytes;
  }

  /** Puts into a small bucket. Deletes if `value` is undefined. */
  setSmall(bucket: number, key: Uint8Array, value: Uint8Array | undefined): void {
    assert(bucket !== RECORD_BUCKET, "records have runs of their own");
    assert(key.length > 0 && key.length <= KEY_BYTES_MAX, "key length out of range");
    const writer = this.writer;
    const valueBytes = value?.length ?? 0;
    writer.reserve(bucket, value === undefined, key.length, valueBytes);
    writer.bytes.set(key, writer.at);
    if (value !== undefined) writer.bytes.set(value, writer.at + key.length);
    this.operations++;
    this.bytes += OPERATION_BYTES + key.length + valueBytes + this.ownMap(bucket).set(key, value);
  }

  /**
   * Copies the value of a run's record, since the chunk will be reused. Undefined if the record was
   * deleted.
   */
  valueOf(run: RecordRun, index: number): Uint8Array | undefined {
    const valueBytes = run.lengths[index]!;
    if (valueBytes === DELETED) return undefined;
    const place = run.places[index]!;
    const start = placeOffset(place) + recordKeyBytes(run.minors[index]!);
    return copyBytes(this.writer.chunkAt(place), start, start + valueBytes);
  }

  /** The present state of the part, which later writes do not change. */
  freeze(): OverlayLayer {
    this.lateShared = true;
    this.mapsShared = true;
    this.mapShared.fill(1);
    return new OverlayLayer(this);
  }

  clear(): void {
    assert(this.pins === 0, "a pinned part is not used again");
    this.ascending.clear();
    this.late.clear();
    this.maps = new Array(BUCKETS.length).fill(undefined);
    this.lateShared = false;
    this.mapsShared = false;
    this.mapShared.fill(0);
    this.writer.clear();
    this.operations = 0;
    this.bytes = 0;
  }

  invariants(): void {
    this.ascending.invariants();
    this.late.invariants();
    assert(this.ascending.length + this.late.length <= this.operations, "more records than operations");
  }

  private note(main: number, minor: number, place: number, valueBytes: number): void {
    if (this.ascending.isBehind(main, minor)) this.ascending.append(main, minor, place, valueBytes);
    else this.ownLate().set(main, minor, place, valueBytes);
    this.operations++;
  }

  private ownLate(): RecordRun {
    if (this.lateShared) {
      this.late = this.late.clone();
      this.lateShared = false;
    }
    return this.late;
  }

  private ownMap(bucket: number): SmallMap {
    if (this.mapsShared) {
      this.maps = this.maps.slice();
      this.mapsShared = false;
    }
    const map = this.maps[bucket];
    const own = map === undefined ? new SmallMap() : this.mapShared[bucket] === 1 ? map.clone() : map;
    this.maps[bucket] = own;
    this.mapShared[bucket] = 0;
    return own;
  }
}
