/** The objects of one Kubernetes resource: their keys, and the txns that write them. */
import { randomBytes } from "node:crypto";
import type { Call, Channel } from "./channel.ts";
import { STAMP_BYTES } from "./watch-checker.ts";

/** The largest value whose txn fits into one frame. */
export const VALUE_BYTES_MAX = 16_000;

/** Values are cut from it at random, so that they do not compress. */
const FILLER = randomBytes(2 ** 20);
const HEX = Buffer.from("0123456789abcdef");
const MOD_REVISION_TARGET = 2;
const NO_LEASE: Buffer = Buffer.alloc(0);

/** `UNCERTAIN`: the last write failed, and may have been applied. */
export const [IDLE, WRITING, UNCERTAIN] = [0, 1, 2];

export class Resource {
  readonly range: { key: string; range_end: string };
  /** The mod revision of each object, or 0 if it does not exist. */
  readonly revisions: Float64Array;
  readonly states: Uint8Array;
  /** How often each object was deleted. Its replacement has another key. */
  readonly generations: Uint16Array;
  private readonly key: Buffer;

  /** Objects from `count` on are created once, and not tracked. */
  constructor(
    readonly name: string,
    readonly count: number,
    readonly valueBytes: number,
  ) {
    this.range = { key: `/registry/${name}/`, range_end: `/registry/${name}0` };
    this.revisions = new Float64Array(count);
    this.states = new Uint8Array(count);
    this.generations = new Uint16Array(count);
    this.key = Buffer.from(`${this.range.key}namespace-00/object-00000000-00000000`);
  }

  /** No txn of this resource is larger. */
  get txnBytesMax() {
    return this.valueBytes + 3 * this.key.length + 64;
  }

  /**
   * Starts the API server's txn: if the mod revision is the known one, put or delete, else get. A
   * create has no get. `lease` is the encoded field of the PutRequest.
   */
  write(channel: Channel, call: Call, object: number, isDelete: boolean, dueMs: number, lease = NO_LEASE) {
    const isTracked = object < this.count;
    const revision = isTracked ? this.revisions[object]! : 0;
    const hasGet = revision > 0 || (isTracked && this.states[object] === UNCERTAIN);
    const key = this.keyOf(object, isTracked ? this.generations[object]! : 0);
    const keyField = fieldBytes(key.length);
    const compare = 2 + keyField + 1 + varintBytes(revision);
    const operation = isDelete ? keyField : keyField + fieldBytes(this.valueBytes) + lease.length;
    const get = keyField + 2;
    const bytes =
      fieldBytes(compare) + fieldBytes(fieldBytes(operation)) + (hasGet ? fieldBytes(fieldBytes(get)) : 0);

    let at = channel.begin("KV/Txn", bytes, call);
    const out = channel.out;
    at = putHead(out, at, 1, compare);
    at = putNumber(out, at, 2, MOD_REVISION_TARGET);
    at = putBytes(out, at, 3, key);
    at = putNumber(out, at, 6, revision);

    at = putHead(out, at, 2, fieldBytes(operation));
    at = putHead(out, at, isDelete ? 3 : 2, operation);
    at = putBytes(out, at, 1, key);
    if (!isDelete) {
      at = putHead(out, at, 2, this.valueBytes);
      const from = Math.floor(Math.random() * (FILLER.length - this.valueBytes));
      FILLER.copy(out, at + STAMP_BYTES, from, from + this.valueBytes - STAMP_BYTES);
      out.writeDoubleLE(dueMs, at);
      at += this.valueBytes;
      if (lease.length > 0) out.set(lease, at);
      at += lease.length;
    }

    if (!hasGet) return;
    at = putHead(out, at, 3, fieldBytes(get));
    at = putHead(out, at, 1, get);
    at = putBytes(out, at, 1, key);
    putNumber(out, at, 3, 1);
  }

  /** Neighboring objects have distant keys, in 64 namespaces. The next call overwrites the key. */
  private keyOf(object: number, generation: number) {
    const scattered = Math.imul(object + Math.imul(generation, 0x85ebca6b), 0x9e3779b1);
    const end = this.key.length;
    putHex(this.key, end - 25, 2, scattered >>> 26);
    putHex(this.key, end - 9, 8, scattered);
    putHex(this.key, end, 8, object);
    return this.key;
  }
}

function putHex(out: Buffer, end: number, digits: number, value: number) {
  for (let i = 0; i < digits; i++) out[end - 1 - i] = HEX[(value >>> (4 * i)) & 15]!;
}

function varintBytes(value: number) {
  let bytes = 1;
  for (let limit = 128; value >= limit; limit *= 128) bytes++;
  return bytes;
}

/** The size of a length-delimited field with its tag and length. */
function fieldBytes(length: number) {
  return 1 + varintBytes(length) + length;
}

function putVarint(out: Buffer, from: number, value: number) {
  let at = from;
  let rest = value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) out[at++] = (rest & 127) | 128;
  out[at] = rest;
  return at + 1;
}

function putNumber(out: Buffer, at: number, field: number, value: number) {
  out[at] = field << 3;
  return putVarint(out, at + 1, value);
}

function putHead(out: Buffer, at: number, field: number, length: number) {
  out[at] = (field << 3) | 2;
  return putVarint(out, at + 1, length);
}

function putBytes(out: Buffer, at: number, field: number, bytes: Buffer) {
  const start = putHead(out, at, field, bytes.length);
  out.set(bytes, start);
  return start + bytes.length;
}
