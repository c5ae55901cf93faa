/**
 * Shared by both streams: the encoding of lengths, and the heartbeat that keeps a connection alive.
 */

import { Message, MessageType } from "@etcd-ts/proto";

/** A longer message ends the connection, like in upstream. */
export const MESSAGE_BYTES_MAX = 512 * 1024 * 1024;

/** The other side has broken the format. */
export class FramingError extends Error {
  override readonly name = "FramingError";
}

/** Writes eight bytes, big-endian. */
export function writeLength(length: number, target: Buffer, position: number): number {
  // Buffer's own methods make a dozen calls to check their arguments.
  for (let i = 7, rest = length; i >= 0; i--, rest = Math.floor(rest / 256))
    target[position + i] = rest % 256;
  return position + 8;
}

export function readLength(source: Buffer, position: number): number {
  const length = readNumber(source, position);
  if (length > MESSAGE_BYTES_MAX) throw new FramingError(`a message of ${length} bytes`);
  return length;
}

/** Reads an index or a count. Throws if it is not a safe integer. */
export function readNumber(source: Buffer, position: number): number {
  let value = 0;
  for (let i = 0; i < 8; i++) value = value * 256 + source[position + i]!;
  if (!Number.isSafeInteger(value)) throw new FramingError("a number beyond 2^53");
  return value;
}

/** This heartbeat carries nothing and has no receiver. Raft never sees it. */
export function isLinkHeartbeat({ type, from, to }: Message): boolean {
  return type === MessageType.Heartbeat && from === 0n && to === 0n;
}

export const LINK_HEARTBEAT = new Message(MessageType.Heartbeat);
