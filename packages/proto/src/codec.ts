/** Message types as values. */

import { allocateBytes, assert } from "@etcd-ts/base";
import { openReader, type Reader } from "./wire/reader.ts";

/**
 * A message type as a value, for service tables, the gateway and generic tools. Hot code calls the
 * plain functions (`decodePutRequest`, …), which can be inlined.
 */
export interface Codec<T> {
  /** With its package: `etcdserverpb.PutRequest`. */
  readonly typeName: string;
  create(partial?: Partial<T>): T;
  /** Byte fields of the result are views of `buf`. Throws only {@link ProtoError}. */
  decode(buf: Uint8Array, start?: number, end?: number): T;
  sizeOf(message: T): number;
  /** Writes exactly `sizeOf(message)` bytes from `pos`. Returns the position behind them. */
  write(message: T, buf: Uint8Array, pos: number): number;
  encode(message: T): Uint8Array;
}

/**
 * Builds a codec without referring to the plain `decode` and `encode` functions, so that bundles
 * can omit unused ones.
 */
export function defineCodec<T>(
  typeName: string,
  create: Codec<T>["create"],
  read: (reader: Reader, message: T) => void,
  sizeOf: Codec<T>["sizeOf"],
  write: Codec<T>["write"],
): Codec<T> {
  const decode = (buf: Uint8Array, start = 0, end = buf.length) => {
    const message = create();
    read(openReader(buf, start, end), message);
    return message;
  };
  const encode = (message: T) => {
    const buf = allocateBytes(sizeOf(message));
    assert(write(message, buf, 0) === buf.length, "a message is as long as its size says");
    return buf;
  };
  return { typeName, create, decode, sizeOf, write, encode };
}
