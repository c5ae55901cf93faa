/**
 * Reads the records of one segment in order, and checks their checksums. The file is read in
 * blocks. A record's data is a view of its block, which never changes, so callers may keep it.
 *
 * A crash can tear the end of the last segment, and this is distinguished from damage: disks lose
 * whole sectors, so a torn record has a sector of zeros, or the file ends inside it. Everything
 * else is damage and throws.
 *
 *     end      a length field of zero, or the end of the file: no more records here
 *     torn     only in the last segment: the power failed during the write after `validEnd`
 */

import { assert } from "@etcd-ts/base";
import type { DiskFile } from "../disk/disk.ts";
import {
  CRC_TAG,
  chainCrc,
  DATA_TAG,
  LENGTH_FIELD_BYTES,
  paddingAfter,
  RecordType,
  RecordView,
  recordSizeAt,
  SECTOR_SIZE_BYTES,
  TYPE_TAG,
  WalError,
} from "./record.ts";

export type ReadOutcome = "record" | "end" | "torn";

const BLOCK_SIZE_BYTES = 262_144;
/** The longest header of a Record: type, crc, tag and length of the data. */
const RECORD_HEADER_BYTES_MAX = 16;

export class SegmentReader {
  /** Checksum of all data so far. The segment's first record gives that of the earlier segments. */
  crc = 0;
  /** End of the last valid record. */
  validEnd = 0;
  /** Start of the record that `next` has just read. */
  recordStart = 0;
  type: RecordType = RecordType.Crc;
  private readonly file: DiskFile;
  private readonly size: number;
  private readonly isLast: boolean;
  private readonly view = new RecordView();
  private block: Uint8Array = new Uint8Array(0);
  private blockStart = 0;
  private blockLength = 0;
  private isChecking = true;
  /** Block for skipped records, which is reused. */
  private scratch: Uint8Array = new Uint8Array(0);

  constructor(file: DiskFile, isLast: boolean) {
    this.file = file;
    this.size = Math.trunc(file.size()); // a small integer for V8
    this.isLast = isLast;
  }

  /** Data of the last record. Empty if it has none. */
  data(): Uint8Array {
    return this.block.subarray(this.view.dataStart, this.view.dataEnd);
  }

  /** Reads and checks the next record. */
  next(): ReadOutcome {
    this.isChecking = true;
    if (this.block === this.scratch) this.blockLength = 0;
    return this.readNext();
  }

  /**
   * Reads the record at `offset` without checking it, and returns its data, which are valid until
   * the next call. Its checksum is trusted, so that the next record can be checked.
   */
  seek(offset: number): Uint8Array {
    this.isChecking = false;
    this.validEnd = offset;
    if (this.readNext() !== "record") this.fail(offset, "the record cannot be parsed");
    return this.data();
  }

  /**
   * Passes over the next record, and checks only its header. Returns its type, or undefined at the
   * end. Throws at a torn record too.
   */
  skim(): RecordType | undefined {
    const start = this.validEnd;
    const length = Math.min(this.size - start, LENGTH_FIELD_BYTES + RECORD_HEADER_BYTES_MAX);
    this.isChecking = false;
    if (length > LENGTH_FIELD_BYTES) {
      const at = this.load(start, length);
      const { block } = this;
      const header = at + LENGTH_FIELD_BYTES;
      const size = recordSizeAt(block, at);
      const end = start + LENGTH_FIELD_BYTES + size + paddingAfter(size);
      const hasTags = block[header] === TYPE_TAG && block[header + 2] === CRC_TAG;
      if (hasTags && recordSizeByHeader(block, header, at + length) === size && end <= this.size) {
        this.recordStart = start;
        this.validEnd = end;
        return this.mustBeType(start, block[header + 1]!);
      }
    }
    return this.readNext() === "end" ? undefined : this.fail(start, "the record cannot be parsed");
  }

  private readNext(): ReadOutcome {
    const start = this.validEnd;
    const left = this.size - start;
    if (left === 0) return "end";
    if (left < LENGTH_FIELD_BYTES) return this.cutShort(start);
    const at = this.load(start, Math.min(left, LENGTH_FIELD_BYTES + RECORD_HEADER_BYTES_MAX));
    const size = recordSizeAt(this.block, at);
    const padding = paddingAfter(size);
    if (this.isLengthZero(at)) return this.endAtZero(start);
    if (LENGTH_FIELD_BYTES + size + padding > left) return this.overrun(start, size);
    return this.record(start, size, padding);
  }

  private record(start: number, size: number, padding: number): ReadOutcome {
    const at = this.load(start, LENGTH_FIELD_BYTES + size + padding) + LENGTH_FIELD_BYTES;
    const view = this.view;
    if (!view.parse(this.block, at, at + size))
      return this.bad(start, size, padding, "the record cannot be parsed");
    if (view.type === RecordType.Crc) {
      if (this.crc !== 0 && this.crc !== view.crc) this.fail(start, "crc mismatch");
      this.crc = view.crc;
    } else if (!this.isChecking) this.crc = view.crc;
    else {
      const crc = chainCrc(this.crc, this.block, view.dataStart, view.dataEnd);
      if (crc !== view.crc) return this.bad(start, size, padding, "crc mismatch");
      this.crc = crc;
    }
    this.type = this.mustBeType(start, view.type);
    this.recordStart = start;
    this.validEnd = start + LENGTH_FIELD_BYTES + size + padding;
    return "record";
  }

  private mustBeType(start: number, type: number): RecordType {
    switch (type) {
      case RecordType.Metadata:
      case RecordType.Entry:
      case RecordType.State:
      case RecordType.Crc:
      case RecordType.Snapshot:
        return type;
      default:
        return this.fail(start, `unexpected record type ${type}`);
    }
  }

  private isLengthZero(at: number): boolean {
    for (let i = 0; i < LENGTH_FIELD_BYTES; i++) if (this.block[at + i] !== 0) return false;
    return true;
  }

  /**
   * A length field of zero can be the result of a torn write, but then the rest of its sector is
   * zero too. Otherwise it is damage.
   */
  private endAtZero(start: number): ReadOutcome {
    const sectorEnd = Math.min(this.size, (Math.floor(start / SECTOR_SIZE_BYTES) + 1) * SECTOR_SIZE_BYTES);
    const at = this.load(start, sectorEnd - start);
    if (!isZero(this.block, at, at + sectorEnd - start)) this.fail(start, "a record's length is wiped");
    return "end";
  }

  /** The length points past the end of the file, as it does if the file ends inside a record. */
  private overrun(start: number, size: number): ReadOutcome {
    this.mustConfirmLength(start, size);
    return this.cutShort(start);
  }

  /**
   * A torn Record's own header, unless it is lost, shows the same length. Otherwise the length
   * field is damaged, and may reach over acknowledged records into the zeros after them.
   */
  private mustConfirmLength(start: number, size: number): void {
    const header = start + LENGTH_FIELD_BYTES;
    const length = Math.min(this.size - header, RECORD_HEADER_BYTES_MAX);
    if (this.hasLostSector(header, length)) return;
    const at = this.load(header, length);
    const declared = recordSizeByHeader(this.block, at, at + length);
    if (declared !== undefined && declared !== size)
      this.fail(start, `a record's length is damaged (${size} bytes)`);
  }

  private cutShort(start: number): ReadOutcome {
    if (!this.isLast) this.fail(start, "the segment ends inside a record, and it is not the last one");
    return "torn";
  }

  private bad(start: number, size: number, padding: number, reason: string): ReadOutcome {
    if (!this.isLast || !this.hasLostSector(start + LENGTH_FIELD_BYTES, size + padding))
      this.fail(start, reason);
    this.mustConfirmLength(start, size);
    return "torn";
  }

  private hasLostSector(start: number, length: number): boolean {
    const base = this.load(start, length) - start;
    for (let chunk = start; chunk < start + length; ) {
      const boundary = (Math.floor(chunk / SECTOR_SIZE_BYTES) + 1) * SECTOR_SIZE_BYTES;
      const end = Math.min(start + length, boundary);
      if (isZero(this.block, base + chunk, base + end)) return true;
      chunk = end;
    }
    return false;
  }

  private fail(start: number, reason: string): never {
    throw new WalError("damaged", this.file.path, start, reason);
  }

  /**
   * Makes sure that the block contains `length` bytes from `position`. Returns where they begin in
   * the block.
   */
  private load(position: number, length: number): number {
    const at = position - this.blockStart;
    if (at >= 0 && at + length <= this.blockLength) return at;
    const wanted = Math.min(this.size - position, Math.max(length, BLOCK_SIZE_BYTES));
    this.block = this.isChecking ? Buffer.allocUnsafeSlow(wanted) : this.scratchOf(wanted);
    this.blockStart = position;
    this.blockLength = this.file.read(this.block, 0, wanted, position);
    assert(this.blockLength >= length, "a segment does not shrink while it is read");
    return 0;
  }

  private scratchOf(length: number): Uint8Array {
    if (this.scratch.length < length) this.scratch = Buffer.allocUnsafeSlow(length);
    return this.scratch;
  }
}

/** The size that a canonical Record header gives. Undefined if the header is incomplete. */
function recordSizeByHeader(bytes: Uint8Array, start: number, end: number): number | undefined {
  let position = start + 3;
  while (position < end && bytes[position]! >= 0x80) position++;
  position += 1;
  if (position >= end) return undefined;
  if (bytes[position] !== DATA_TAG) return position - start;
  let length = 0;
  for (let scale = 1; ; scale *= 128) {
    position += 1;
    if (position >= end) return undefined;
    const byte = bytes[position]!;
    length += (byte & 0x7f) * scale;
    if (byte < 0x80) return position + 1 - start + length;
  }
}

function isZero(bytes: Uint8Array, start: number, end: number): boolean {
  for (let i = start; i < end; i++) if (bytes[i] !== 0) return false;
  return true;
}
