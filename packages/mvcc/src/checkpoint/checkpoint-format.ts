/**
 * Blocks of the checkpoint file (`formats.md`): their kinds, the head and the end, and how blocks
 * are framed and read.
 */

import { utf8Bytes } from "@etcd-ts/base";
import type { DiskFile } from "@etcd-ts/storage";
import { crc32 } from "./real-crc32.ts";

export const MAGIC = utf8Bytes("etcdtsIX");
export const VERSION = 7;
export const FRAME_BYTES = 12;

export const BlockKind = { head: 1, keys: 2, histories: 3, generations: 4, end: 5 } as const;
export type BlockKind = (typeof BlockKind)[keyof typeof BlockKind];

export interface Block {
  readonly kind: BlockKind;
  readonly payload: Uint8Array<ArrayBuffer>;
}

/** Main and sub revision, create revision, and version. */
export const CHANGE_NUMBERS = 4;
/** The number of the key, and one change. */
export const HISTORY_NUMBERS = 1 + CHANGE_NUMBERS;
/** An entry of the generation log is stored with its revision. */
export const GENERATION_ENTRY_BYTES = 12;

/** The member that the checkpoint belongs to. */
export interface CheckpointIdentity {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly finishedMark: number;
  readonly scheduledMark: number;
}

export interface CheckpointHead extends CheckpointIdentity {
  readonly keys: number;
  readonly revision: number;
  readonly raisedRevision: number;
  readonly consistentIndex: number;
}

/** The last records up to the checkpoint's revision. */
export interface RecordTail {
  readonly fromMain: number;
  readonly fromMinor: number;
  /** The CRC-32C of each record's key and value, in order. */
  readonly crcs: readonly number[];
}

/** The file is not a complete checkpoint of this database, and is not used. */
export class CheckpointDiscarded extends Error {
  override readonly name = "CheckpointDiscarded";
}

const SYNC_BYTES = 8 * 1024 * 1024;
const HEAD_BYTES = 64;
const END_BYTES = 16;

export function encodeHead(head: CheckpointHead): Block {
  const payload = new Uint8Array(HEAD_BYTES);
  const view = new DataView(payload.buffer);
  view.setUint32(0, VERSION, true);
  view.setUint32(4, head.keys, true);
  view.setBigUint64(8, head.clusterId, true);
  view.setBigUint64(16, head.memberId, true);
  view.setFloat64(24, head.revision, true);
  view.setFloat64(32, head.consistentIndex, true);
  view.setFloat64(40, head.finishedMark, true);
  view.setFloat64(48, head.scheduledMark, true);
  view.setFloat64(56, head.raisedRevision, true);
  return { kind: BlockKind.head, payload };
}

export function decodeHead({ kind, payload }: Block): CheckpointHead {
  if (kind !== BlockKind.head || payload.length < 4) throw new CheckpointDiscarded("it has no head");
  const view = new DataView(payload.buffer, payload.byteOffset, payload.length);
  const version = view.getUint32(0, true);
  if (version !== VERSION) throw new CheckpointDiscarded(`it is of version ${version}`);
  if (payload.length !== HEAD_BYTES) throw new CheckpointDiscarded("its head is not one");
  return {
    keys: view.getUint32(4, true),
    clusterId: view.getBigUint64(8, true),
    memberId: view.getBigUint64(16, true),
    revision: view.getFloat64(24, true),
    consistentIndex: view.getFloat64(32, true),
    finishedMark: view.getFloat64(40, true),
    scheduledMark: view.getFloat64(48, true),
    raisedRevision: view.getFloat64(56, true),
  };
}

export function encodeEnd({ fromMain, fromMinor, crcs }: RecordTail): Block {
  const payload = new Uint8Array(END_BYTES + 4 * crcs.length);
  const view = new DataView(payload.buffer);
  view.setFloat64(0, fromMain, true);
  view.setFloat64(8, fromMinor, true);
  for (const [i, crc] of crcs.entries()) view.setUint32(END_BYTES + 4 * i, crc, true);
  return { kind: BlockKind.end, payload };
}

export function decodeEnd(payload: Uint8Array): RecordTail {
  const count = (payload.length - END_BYTES) / 4;
  if (count < 0 || !Number.isInteger(count)) throw new CheckpointDiscarded("its end is not one");
  const view = new DataView(payload.buffer, payload.byteOffset, payload.length);
  return {
    fromMain: view.getFloat64(0, true),
    fromMinor: view.getFloat64(8, true),
    crcs: Array.from({ length: count }, (_, i) => view.getUint32(END_BYTES + 4 * i, true)),
  };
}

/**
 * Appends blocks to a file. It syncs in small steps, so that no single sync takes long: others wait
 * for the same disk.
 */
export class BlockWriter {
  private position = 0;
  private synced = 0;
  private crc = 0;

  constructor(
    private readonly file: DiskFile,
    private readonly syncs: boolean,
  ) {
    this.write(MAGIC);
  }

  add({ kind, payload }: Block): void {
    const frame = new Uint8Array(FRAME_BYTES);
    const view = new DataView(frame.buffer);
    view.setUint32(0, kind, true);
    view.setUint32(4, payload.length, true);
    this.crc = crc32(payload, crc32(frame.subarray(0, 8), this.crc));
    view.setUint32(8, this.crc, true);
    this.write(frame);
    this.write(payload);
  }

  private write(bytes: Uint8Array): void {
    this.file.write(bytes, 0, bytes.length, this.position);
    this.position += bytes.length;
    if (!this.syncs || this.position - this.synced < SYNC_BYTES) return;
    this.file.sync();
    this.synced = this.position;
  }
}

/** Reads blocks. Throws CheckpointDiscarded if they are damaged. */
export class BlockReader {
  private readonly size: number;
  private position = 0;
  private crc = 0;

  constructor(private readonly file: DiskFile) {
    this.size = file.size();
    if (this.read(MAGIC.length).some((byte, i) => byte !== MAGIC[i]))
      throw new CheckpointDiscarded("it does not begin as one");
  }

  next(): Block {
    const frame = this.read(FRAME_BYTES);
    const view = new DataView(frame.buffer);
    const payload = this.read(view.getUint32(4, true));
    this.crc = crc32(payload, crc32(frame.subarray(0, 8), this.crc));
    if (this.crc !== view.getUint32(8, true)) throw new CheckpointDiscarded("it is damaged");
    return { kind: view.getUint32(0, true) as BlockKind, payload };
  }

  private read(length: number): Uint8Array<ArrayBuffer> {
    if (length > this.size - this.position) throw new CheckpointDiscarded("it is cut off");
    const bytes = new Uint8Array(length);
    const got = this.file.read(bytes, 0, length, this.position);
    if (got < length) throw new CheckpointDiscarded("it is cut off");
    this.position += length;
    return bytes;
  }
}
