/**
 * Compresses single messages with gzip; other encodings are rejected by name. This is synchronous,
 * so the work of one call is bounded: an incoming message by the size limit, an outgoing one by
 * GZIP_MESSAGE_BYTES. A larger one is sent uncompressed, which gRPC allows for each message.
 */

import { gunzipSync, gzipSync } from "node:zlib";
import { Code } from "@etcd-ts/base";
import { GZIP_MESSAGE_BYTES, TURN_GZIP_BYTES } from "../limits.ts";

const GZIP_HEADER_BYTES = 10;
/** Two fixed bytes, and the method deflate. */
const GZIP_MAGIC = Buffer.from([0x1f, 0x8b, 8]);

/** Setting up zlib costs as much as compressing this many bytes. */
const SETUP_BYTES = 2048;

export interface Rejection {
  readonly code: Code;
  readonly text: string;
}

/** Limits the compression for all connections of a server together. */
export class CompressionBudget {
  private turn = -1;
  private bytesLeft = 0;

  /** Whether a message of `size` bytes may be compressed in this turn. If so, it is counted. */
  take(turn: number, size: number): boolean {
    if (turn !== this.turn) this.bytesLeft = TURN_GZIP_BYTES;
    this.turn = turn;
    const bytes = Math.max(size, SETUP_BYTES);
    if (size > GZIP_MESSAGE_BYTES || bytes > this.bytesLeft) return false;
    this.bytesLeft -= bytes;
    return true;
  }
}

export function compress(message: Uint8Array): Buffer | undefined {
  return message.length > GZIP_MESSAGE_BYTES ? undefined : gzipSync(message);
}

export function decompress(body: Buffer, bytesMax: number): Buffer | Rejection {
  try {
    return gunzipSync(body, { maxOutputLength: bytesMax });
  } catch (error) {
    return decompressionRejection(error as NodeJS.ErrnoException, body, bytesMax); // zlib throws no other errors
  }
}

function decompressionRejection(error: NodeJS.ErrnoException, body: Buffer, bytesMax: number): Rejection {
  if (error.code === "ERR_BUFFER_TOO_LARGE") {
    const text = `grpc: received message after decompression larger than max ${bytesMax}`;
    return { code: Code.ResourceExhausted, text };
  }
  return { code: Code.Internal, text: corruptionText(error, body) };
}

/** Header and data are read in two steps, which fail with different texts. */
function corruptionText(error: NodeJS.ErrnoException, body: Buffer): string {
  const header = "grpc: failed to decompress the message";
  if (body.length === 0) return `${header}: EOF`;
  if (body.length < GZIP_HEADER_BYTES) return `${header}: unexpected EOF`;
  if (GZIP_MAGIC.compare(body, 0, GZIP_MAGIC.length) !== 0) return `${header}: gzip: invalid header`;
  return `grpc: failed to read decompressed data: ${dataReason(error)}`;
}

function dataReason(error: NodeJS.ErrnoException): string {
  if (error.code === "Z_BUF_ERROR") return "unexpected EOF";
  if (/incorrect (data|length) check/.test(error.message)) return "gzip: invalid checksum";
  // header of a second member
  if (error.message.includes("incorrect header check")) return "gzip: invalid header";
  return "flate: corrupt input";
}
