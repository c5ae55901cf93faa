/**
 * Successive header blocks of one connection. In the input, the bytes 0xff 0xff start the next
 * block.
 */

import type { FuzzTarget } from "@etcd-ts/base/testing";
import { HpackDecoder } from "./hpack-decoder.ts";
import { fieldBytesMax, HpackEncoder } from "./hpack-encoder.ts";

const TABLE_BYTES = 256;
const LIST_BYTES_MAX = 2000;
const NEXT_BLOCK = Buffer.from([0xff, 0xff]);

const BLOCKS: readonly (readonly string[])[] = [
  [":method", "POST", ":scheme", "http", ":path", "/etcdserverpb.KV/Put", "te", "trailers"],
  ["content-type", "application/grpc", "grpc-timeout", "5000000u", "token", "a.b-c"],
  ["x-long", "v".repeat(100), "x-longer", "ABCDEFGH".repeat(20), "content-type", "application/grpc"],
];

interface FuzzResult {
  readonly blocks: number;
  readonly evicted: boolean;
  readonly fields: readonly string[];
}

export const target: FuzzTarget<FuzzResult> = {
  *seeds() {
    for (const index of [true, false]) {
      const encoder = new HpackEncoder();
      const blocks = BLOCKS.map((fields) => encode(encoder, fields, index));
      yield* blocks;
      yield Buffer.concat(blocks.flatMap((block) => [block, NEXT_BLOCK]));
    }
  },
  read(bytes) {
    const decoder = new HpackDecoder(TABLE_BYTES, LIST_BYTES_MAX);
    const fields: string[] = [];
    let blocks = 0;
    for (let start = 0; start < bytes.length; blocks++) {
      const next = bytes.indexOf(NEXT_BLOCK, start);
      const end = next < 0 ? bytes.length : next;
      const broken = decoder.decode(bytes, start, end, fields);
      decoder.table.invariants();
      if (broken !== undefined) return undefined;
      start = end + NEXT_BLOCK.length;
    }
    return { blocks, evicted: decoder.table.generation > decoder.table.length, fields };
  },
  isDeep: ({ blocks, evicted, fields }) => blocks > 2 && evicted && fields.length > 20,
};

function encode(encoder: HpackEncoder, fields: readonly string[], index: boolean): Buffer {
  const bytes = Buffer.alloc(16 + fields.reduce((size, text) => size + fieldBytesMax(text, ""), 0));
  let end = encoder.begin(bytes, 0);
  for (let i = 0; i < fields.length; i += 2)
    end = encoder.field(bytes, end, fields[i]!, fields[i + 1]!, index);
  return bytes.subarray(0, end);
}
