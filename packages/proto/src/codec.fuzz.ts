/**
 * Every message type. The first two bytes of the input choose the type: the first one whose name
 * hashes to their value or more. So a stored input keeps its type when others are added. The rest
 * is the message.
 */

import { crc32c } from "@etcd-ts/base";
import type { FuzzTarget } from "@etcd-ts/base/testing";
import fc from "fast-check";
import type { Codec } from "./codec.ts";
import { messageCodecs } from "./gen/codecs.ts";
import { decodeInternalRaftRequest, encodeInternalRaftRequest } from "./raft-request.ts";
import { arbitraryMessage } from "./testing.ts";
import { ProtoError } from "./wire/proto-error.ts";

type Message = Readonly<Record<string, unknown>>;

/** `readBytes` can be larger than what is written again, since unknown fields are skipped. */
interface FuzzResult {
  readonly readBytes: number;
  readonly writtenBytes: number;
}

const HASH_BYTES = 2;
const RAFT_REQUEST = "etcdserverpb.InternalRaftRequest";
/** This codec is written by hand. */
const raftRequestCodec = {
  typeName: RAFT_REQUEST,
  decode: decodeInternalRaftRequest,
  encode: encodeInternalRaftRequest,
};
const TYPES = [...messageCodecs.values(), raftRequestCodec]
  .map((codec) => ({ codec: codec as Codec<Message>, hash: hashOf(codec.typeName) }))
  .sort((a, b) => a.hash - b.hash);

export const target: FuzzTarget<FuzzResult> = {
  *seeds() {
    for (const { codec, hash } of TYPES) {
      if (codec.typeName === RAFT_REQUEST) continue;
      const samples = fc.sample(arbitraryMessage(codec.typeName), { seed: 1, numRuns: 2 });
      for (const message of samples) yield Buffer.concat([wordOf(hash), codec.encode(message)]);
    }
  },
  read(bytes) {
    if (bytes.length < HASH_BYTES) return undefined;
    const hash = bytes.readUInt16BE();
    const { codec } = TYPES.find((type) => type.hash >= hash) ?? TYPES[0]!;
    const message = orRejected(() => codec.decode(bytes, HASH_BYTES));
    if (message === undefined) return undefined;
    return { readBytes: bytes.length - HASH_BYTES, writtenBytes: mustComeBack(codec, message) };
  },
  isDeep: ({ readBytes, writtenBytes }) => writtenBytes > 8 && readBytes > 3 * writtenBytes,
  bytesMax: 512,
};

function hashOf(typeName: string): number {
  return crc32c(Buffer.from(typeName)) >>> 16;
}

function wordOf(hash: number): Buffer {
  const word = Buffer.alloc(HASH_BYTES);
  word.writeUInt16BE(hash);
  return word;
}

function orRejected<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (error instanceof ProtoError) return undefined;
    throw error;
  }
}

/**
 * A message that was read must survive being written and read again: the second writing gives the
 * same bytes. Returns their number.
 */
function mustComeBack(codec: Codec<Message>, message: Message): number {
  const written = codec.encode(message);
  const again = codec.encode(codec.decode(written));
  if (Buffer.compare(written, again) !== 0) throw new Error(`${codec.typeName} changes when it is written`);
  return written.length;
}
