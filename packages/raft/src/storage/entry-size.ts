/**
 * Sizes of entries as raft's limits count them. Encoded size: the fields that are set, as release
 * 3.7 encodes them (a normal entry has no type field), so that pages end at the same entry as
 * upstream's. Payload size: the data alone.
 */

import { type Entry, sizeOfVarint } from "@etcd-ts/proto";

export function encodedSize(entry: Entry): number {
  let size = 0;
  if (entry.type !== 0) size += 2;
  if (entry.term !== 0) size += 1 + sizeOfVarint(entry.term);
  if (entry.index !== 0) size += 1 + sizeOfVarint(entry.index);
  const data = entry.data;
  return data === undefined ? size : size + 1 + sizeOfVarint(data.length) + data.length;
}

export function encodedSizeOf(entries: readonly Entry[]): number {
  let size = 0;
  for (let i = 0; i < entries.length; i++) size += encodedSize(entries[i]!);
  return size;
}

export function payloadSize(entry: Entry): number {
  return entry.data === undefined ? 0 : entry.data.length;
}

export function payloadSizeOf(entries: readonly Entry[]): number {
  let size = 0;
  for (let i = 0; i < entries.length; i++) size += payloadSize(entries[i]!);
  return size;
}

/** How many entries of `entries[lo, hi)` fit into `bytesMax`; at least one if there is one. */
export function countWithin(entries: readonly Entry[], lo: number, hi: number, bytesMax: number): number {
  if (bytesMax === Number.POSITIVE_INFINITY) return hi - lo;
  let size = 0;
  for (let i = lo; i < hi; i++) {
    size += encodedSize(entries[i]!);
    if (size > bytesMax && i > lo) return i - lo;
  }
  return hi - lo;
}
