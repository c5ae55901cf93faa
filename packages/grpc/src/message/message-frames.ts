/**
 * gRPC messages on the wire, as both sides write them. Each has a prefix:
 *
 *     flag (1: compressed) | length (4, big endian) | body
 *
 * A message uses as many DATA frames as it needs, and small messages share one. Messages that fit
 * the windows are encoded directly into the connection's output; the others are queued.
 */

import { assert } from "@etcd-ts/base";
import {
  FRAME_HEADER_BYTES,
  FrameType,
  MAX_FRAME_BYTES,
  writeFrameHeader,
  writeUint32,
} from "../http2/frame.ts";
import type { FrameWriter } from "../http2/frame-writer.ts";
import { allocateSegment, type Outgoing } from "../http2/outgoing.ts";
import type { Http2Stream } from "../http2/stream.ts";
import { compress } from "./compression.ts";
import { MESSAGE_PREFIX_BYTES } from "./message-assembly.ts";

/** Writes `message` at `position`. Returns the position behind it. */
export type EncodeInto<T> = (message: T, target: Buffer, position: number) => number;

/** Sends a message of `size` bytes, now or as soon as the windows allow. */
export function sendMessage<T>(
  outgoing: Outgoing,
  stream: Http2Stream,
  gzip: boolean,
  size: number,
  encode: EncodeInto<T>,
  message: T,
): void {
  const length = size + MESSAGE_PREFIX_BYTES;
  const isClaimed = gzip ? false : outgoing.claim(stream, length);
  if (!isClaimed) {
    outgoing.enqueue(stream, frameMessage(gzip, size, encode, message));
    return;
  }
  const { writer } = outgoing;
  if (length <= MAX_FRAME_BYTES) {
    const position = writer.shortData(stream.id, length);
    putMessage(writer.out.bytes, position, size, encode, message);
  } else writeWholeMessage(writer, stream.id, size, encode, message);
}

/** Sends a message without copying it. The caller must not change the parts afterwards. */
export function sendParts(
  outgoing: Outgoing,
  stream: Http2Stream,
  size: number,
  parts: readonly Uint8Array[],
): void {
  const prefix = Buffer.alloc(MESSAGE_PREFIX_BYTES);
  prefix.writeUInt32BE(size, 1);
  outgoing.enqueue(stream, [prefix, ...parts]);
}

/** Size of a message with its prefix and the headers of its DATA frames. */
export function framedLength(size: number): number {
  const length = size + MESSAGE_PREFIX_BYTES;
  return length + Math.ceil(length / MAX_FRAME_BYTES) * FRAME_HEADER_BYTES;
}

/** Writes a message into DATA frames of its own, which nothing joins. */
function writeWholeMessage<T>(
  writer: FrameWriter,
  streamId: number,
  size: number,
  encode: EncodeInto<T>,
  message: T,
): void {
  const { out } = writer;
  writer.progress++;
  out.ensure(framedLength(size));
  out.length = putFramed(out.bytes, out.length, streamId, size, encode, message);
}

/**
 * Writes a message into as many DATA frames as it needs. Returns the position behind. The message
 * is encoded contiguously, after space for all headers. Then its parts are moved down to make space
 * for the headers between them.
 */
export function putFramed<T>(
  bytes: Buffer,
  position: number,
  streamId: number,
  size: number,
  encode: EncodeInto<T>,
  message: T,
): number {
  const length = size + MESSAGE_PREFIX_BYTES;
  const frames = Math.ceil(length / MAX_FRAME_BYTES);
  const start = position + frames * FRAME_HEADER_BYTES;
  const end = putMessage(bytes, start, size, encode, message);
  for (let i = 0; i < frames; i++) {
    const from = start + i * MAX_FRAME_BYTES;
    const part = Math.min(MAX_FRAME_BYTES, end - from);
    const headerAt = position + i * (MAX_FRAME_BYTES + FRAME_HEADER_BYTES);
    const to = headerAt + FRAME_HEADER_BYTES;
    if (to !== from) bytes.copyWithin(to, from, from + part);
    writeFrameHeader(bytes, headerAt, part, FrameType.DATA, 0, streamId);
  }
  return end;
}

/** Writes prefix and message. Returns the position behind. */
function putMessage<T>(
  bytes: Buffer,
  position: number,
  size: number,
  encode: EncodeInto<T>,
  message: T,
): number {
  bytes[position] = 0;
  writeUint32(bytes, position + 1, size);
  const start = position + MESSAGE_PREFIX_BYTES;
  const end = encode(message, bytes, start);
  assert(end === start + size, "a message has the announced size");
  return end;
}

/**
 * Encodes a message for a queue, where it may stay long. It gets its own memory: a part of a pool
 * would keep the pool alive.
 */
function frameMessage<T>(gzip: boolean, size: number, encode: EncodeInto<T>, message: T): Buffer[] {
  const framed = allocateSegment(size + MESSAGE_PREFIX_BYTES);
  putMessage(framed, 0, size, encode, message);
  const compressed = gzip ? compress(framed.subarray(MESSAGE_PREFIX_BYTES)) : undefined;
  if (compressed === undefined) return [framed];
  const prefix = Buffer.allocUnsafeSlow(MESSAGE_PREFIX_BYTES);
  prefix[0] = 1;
  prefix.writeUInt32BE(compressed.length, 1);
  return [prefix, compressed];
}
