/**
 * The gRPC requests of the measurements as bytes: a prefix of five bytes and the protobuf message.
 */

import { encodeVarint } from "@etcd-ts/proto";

export const KEY_BYTES = 31;
export const VALUE_BYTES = 256;
/** The largest overhead of a put in a txn, in addition to key and value. */
const PUT_OVERHEAD_BYTES = 16;
const FRAME_BYTES_MAX = 16_384;

export const KEY_DIGITS = 10;
const PREFIX = "k".padEnd(KEY_BYTES - KEY_DIGITS, "/");

/** The nth key. Keys sort like their numbers. */
export function keyOf(n: number) {
  return Buffer.from(PREFIX + String(n).padStart(KEY_DIGITS, "0"));
}

/** The first key after all keys of `keyOf`. */
const KEYS_END = Buffer.from("l");

export function putMessage(n: number, valueBytes = VALUE_BYTES) {
  return Buffer.concat([bytes(1, keyOf(n)), bytes(2, Buffer.alloc(valueBytes, "v"))]);
}

/** How many puts fit into a call with one frame. No setting allows larger frames. */
export function putsPerFrame(valueBytes = VALUE_BYTES) {
  return Math.max(1, Math.floor(FRAME_BYTES_MAX / (KEY_BYTES + valueBytes + PUT_OVERHEAD_BYTES)));
}

export function getMessage(n: number, { serializable = false } = {}) {
  return Buffer.concat([bytes(1, keyOf(n)), serializable ? number(7, 1) : none]);
}

/** `limit` keys from the nth on. 0: all. */
export function rangeMessage(n: number, { limit = 0, revision = 0, countOnly = false } = {}) {
  return Buffer.concat([
    bytes(1, keyOf(n)),
    bytes(2, KEYS_END),
    limit > 0 ? number(3, limit) : none,
    revision > 0 ? number(4, revision) : none,
    countOnly ? number(9, 1) : none,
  ]);
}

/** Puts the nth key if its version is not a certain number. It never is. */
export function txnMessage(n: number) {
  const compare = Buffer.concat([number(1, NOT_EQUAL), bytes(3, keyOf(n)), number(4, 2 ** 40)]);
  return Buffer.concat([bytes(1, compare), bytes(2, bytes(2, putMessage(n)))]);
}

const NOT_EQUAL = 3;

/** Puts the keys from lo to before hi in one txn. */
export function fillMessage(lo: number, hi: number, valueBytes?: number) {
  const puts = Array.from({ length: hi - lo }, (_, i) => bytes(2, bytes(2, putMessage(lo + i, valueBytes))));
  return Buffer.concat(puts);
}

/** A WatchRequest that creates a watch of one key from now on. */
export function watchMessage(key: string) {
  return bytes(1, bytes(1, Buffer.from(key)));
}

export function framed(message: Buffer) {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

const none = Buffer.alloc(0);

function bytes(field: number, content: Buffer) {
  return Buffer.concat([encodeVarint(field * 8 + 2), encodeVarint(content.length), content]);
}

function number(field: number, value: number) {
  return Buffer.concat([encodeVarint(field * 8), encodeVarint(value)]);
}
