/** Reads all objects of a resource at one revision, as an API server does, and counts them. */
import type { Channel } from "./channel.ts";
import type { Resource } from "./resource.ts";
import { layoutOf, Scanner, type Visitor } from "./scanner.ts";

export type ListMethod = "Range" | "RangeStream";

const PAGE_KEYS = 10_000;
const KEY_BYTES_MAX = 128;
/** A RangeStreamResponse has a RangeResponse in its field 1. */
const PATHS = {
  Range: { kv: 0x2, more: 0x3, count: 0x4, layout: layoutOf([0x2], [[0x21, KEY_BYTES_MAX]]) },
  RangeStream: { kv: 0x12, more: 0x13, count: 0x14, layout: layoutOf([0x1, 0x12]) },
};

/** Resolves to the number of objects. Rejects if that is not the count that the server reported. */
export async function list(channel: Channel, resource: Resource, revision: number, method: ListMethod) {
  const paths = PATHS[method];
  let key = Buffer.from(resource.range.key);
  let [received, reported, hasMore] = [0, 0, true];
  let lastKey: Buffer = key;
  let lastKeyBytes = 0;
  const visitor: Visitor = {
    onNumber(path, value) {
      if (path === paths.more) hasMore = value === 1;
      else if (path === paths.count) reported ||= value;
    },
    onBytes(_, bytes, length) {
      lastKey = bytes;
      lastKeyBytes = length;
    },
    onLeave(path) {
      if (path === paths.kv) received++;
    },
  };
  const scanner = new Scanner(paths.layout, visitor);
  while (hasMore) {
    hasMore = false;
    const request = { ...resource.range, key, revision, ...(method === "Range" && { limit: PAGE_KEYS }) };
    await channel.stream(`KV/${method}`, request, (data, lo, hi) => scanner.push(data, lo, hi));
    key = Buffer.concat([lastKey.subarray(0, lastKeyBytes), Buffer.of(0)]);
  }
  if (received !== reported)
    throw new Error(`${method} returned ${received} of ${reported} ${resource.name}`);
  return received;
}
