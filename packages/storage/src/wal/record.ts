/**
 * One record of the log as it is stored in a segment. All numbers here are permanent.
 *
 *     length field   u64 LE: bits 0-55 size of the Record, bits 56-58 size of the padding,
 *                    bit 63 set iff there is padding
 *     Record         08 type  10 crc  [1a length data]   data iff present, type and crc always
 *     padding        zeros up to a multiple of 8
 *
 * `crc` is the CRC-32C of the data of all records so far, in all segments, including this one.
 * Every record begins at a multiple of 8, so a length field never crosses a sector, and is written
 * completely or not at all.
 */

import { crc32cUpdate, setBytes } from "@etcd-ts/base";
import { joinWords, writeVarint } from "@etcd-ts/proto";

export const RecordType = { Metadata: 1, Entry: 2, State: 3, Crc: 4, Snapshot: 5 } as const;
export type RecordType = (typeof RecordType)[keyof typeof RecordType];

export const LENGTH_FIELD_BYTES = 8;
/** What a disk writes atomically. */
export const SECTOR_SIZE_BYTES = 512;
export const SEGMENT_SIZE_BYTES = 64_000_000;

export const TYPE_TAG = 0x08;
export const CRC_TAG = 0x10;
export const DATA_TAG = 0x1a;
const PADDING_FLAG = 0x80;

/** The largest size of a record with `dataLength` bytes of data. */
export function recordSizeMax(dataLength: number): number {
  return LENGTH_FIELD_BYTES + 2 + 6 + 1 + 5 + dataLength + 7;
}

/** The checksum after a record with this data. */
export function chainCrc(crc: number, source: Uint8Array, start: number, end: number): number {
  return start === end ? crc : crc32cUpdate(crc, source, start, end);
}

/**
 * Writes a record with the data `source[start, end)`, or without data if that is empty. Returns the
 * position after it. `crc` is the checksum including this data. `out` must have space for {@link
 * recordSizeMax}.
 */
export function writeRecord(
  out: Uint8Array,
  position: number,
  type: RecordType,
  crc: number,
  source: Uint8Array,
  start: number,
  end: number,
): number {
  let pos = position + LENGTH_FIELD_BYTES;
  out[pos] = TYPE_TAG;
  out[pos + 1] = type;
  out[pos + 2] = CRC_TAG;
  pos = writeVarint(out, pos + 3, crc);
  if (start < end) {
    out[pos] = DATA_TAG;
    pos = writeVarint(out, pos + 1, end - start);
    pos = copyInto(out, pos, source, start, end);
  }
  const size = pos - position - LENGTH_FIELD_BYTES;
  const padding = paddingAfter(size);
  writeLengthField(out, position, size, padding);
  for (let i = 0; i < padding; i++) out[pos++] = 0;
  return pos;
}

function copyInto(out: Uint8Array, position: number, source: Uint8Array, start: number, end: number): number {
  // `subarray` and `set` cost about a hundred nanoseconds, so short data are copied in a loop.
  if (end - start > 64) setBytes(out, source.subarray(start, end), position);
  else for (let i = start, o = position; i < end; i++, o++) out[o] = source[i]!;
  return position + end - start;
}

function writeLengthField(out: Uint8Array, position: number, size: number, padding: number): void {
  const high = Math.floor(size / 2 ** 32);
  out[position] = size & 0xff;
  out[position + 1] = (size >>> 8) & 0xff;
  out[position + 2] = (size >>> 16) & 0xff;
  out[position + 3] = (size >>> 24) & 0xff;
  out[position + 4] = high & 0xff;
  out[position + 5] = (high >>> 8) & 0xff;
  out[position + 6] = (high >>> 16) & 0xff;
  out[position + 7] = padding === 0 ? 0 : PADDING_FLAG | padding;
}

/** Size of the Record in a length field. Above 2^53 it is inexact, but too large anyway. */
export function recordSizeAt(bytes: Uint8Array, position: number): number {
  const low =
    bytes[position]! +
    bytes[position + 1]! * 2 ** 8 +
    bytes[position + 2]! * 2 ** 16 +
    bytes[position + 3]! * 2 ** 24;
  const high = bytes[position + 4]! + bytes[position + 5]! * 2 ** 8 + bytes[position + 6]! * 2 ** 16;
  return joinWords(low, high);
}

/**
 * Bytes of padding after a Record of `size` bytes. Readers ignore the copy in the length field: no
 * checksum covers it, and a misaligned read can resemble a torn write.
 */
export function paddingAfter(size: number): number {
  return -size & 7;
}

/** A parsed Record. One object is reused for all; its data is `bytes[dataStart, dataEnd)`. */
export class RecordView {
  type = 0;
  crc = 0;
  dataStart = 0;
  dataEnd = 0;

  /** Parses `bytes[start, end)`. Returns false if that is not a Record. Skips unknown fields. */
  parse(bytes: Uint8Array, start: number, end: number): boolean {
    this.type = 0;
    this.crc = 0;
    this.dataStart = 0;
    this.dataEnd = 0;
    const cursor = { position: start };
    while (cursor.position < end) {
      const tag = readVarint(bytes, cursor, end);
      const wireType = wireTypeOf(tag);
      const value = wireType === 1 || wireType === 5 ? 0 : readVarint(bytes, cursor, end);
      if (value < 0) return false;
      switch (wireType) {
        case 0:
          if (tag === TYPE_TAG) this.type = value;
          else if (tag === CRC_TAG) this.crc = value;
          break;
        case 1:
          cursor.position += 8;
          break;
        case 2:
          if (tag === DATA_TAG) {
            this.dataStart = cursor.position;
            this.dataEnd = cursor.position + value;
          }
          cursor.position += value;
          break;
        case 5:
          cursor.position += 4;
          break;
        default:
          return false;
      }
    }
    return cursor.position === end;
  }
}

/** Returns -1 for an invalid tag. */
function wireTypeOf(tag: number): number {
  return tag < 8 ? -1 : tag % 8;
}

/**
 * Returns a negative number if there is no complete varint of at most 10 bytes. Inexact above 2^53.
 */
function readVarint(bytes: Uint8Array, cursor: { position: number }, end: number): number {
  let value = 0;
  let scale = 1;
  for (let count = 0; count < 10; count++) {
    if (cursor.position >= end) return -1;
    const byte = bytes[cursor.position++]!;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return value;
    scale *= 128;
  }
  return -1;
}

/**
 * - `damaged`: a record differs from what was written, or does not fit the others.
 * - `missing`: a required segment or record is absent.
 * - `locked`: another process uses the log.
 */
export type WalErrorCode = "damaged" | "missing" | "locked";

/** Problems with a write-ahead log found on disk. Failures of the disk itself are `DiskError`s. */
export class WalError extends Error {
  override readonly name = "WalError";
  readonly code: WalErrorCode;
  readonly path: string;
  /** Where in the file, if a record is the problem. */
  readonly offset: number | undefined;

  constructor(code: WalErrorCode, path: string, offset: number | undefined, reason: string) {
    super(offset === undefined ? `wal: ${path}: ${reason}` : `wal: ${path}, offset ${offset}: ${reason}`);
    this.code = code;
    this.path = path;
    this.offset = offset;
  }
}
