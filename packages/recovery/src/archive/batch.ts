/**
 * Batches of consecutive entries, and the segments that consist of them. Permanent.
 *
 *     segment = header as JSON | "\n" | the data of each batch
 *     data    = (length u32 LE | raftpb.Entry)*
 *
 * The fingerprint of a log at an index is a hash of the entries from the last request up to there.
 * Requests have unique IDs, so logs with equal fingerprints have the same history. Other entries
 * prove nothing alone: a restored cluster repeats them.
 */

import { createHash } from "node:crypto";
import { assert, EMPTY_BYTES } from "@etcd-ts/base";
import {
  decodeEntry,
  decodeInternalRaftRequest,
  type Entry,
  EntryType,
  encodeInternalRaftRequest,
  RaftRequestField,
} from "@etcd-ts/proto";

const FORMAT = 1;
/** The fingerprint at an index whose last request is not available. */
export const UNKNOWN = "x";

/** Entries that a member applied at about the same time, and its state after them. */
export interface AppliedBatch {
  readonly first: number;
  readonly last: number;
  readonly timeMs: number;
  /** Whether the member was catching up after a start, so that the entries may be much older. */
  readonly isLate?: boolean;
  /** 0 if the state is unknown, because the database was ahead of the entries after a restart. */
  readonly revision: number;
  readonly leases: number;
  readonly authRevision: number;
  /** The last index at which the member had a CORRUPT alarm since its start. It is not archived. */
  readonly alarmIndex?: number;
  readonly data: Uint8Array;
}

export interface Batch extends AppliedBatch {
  /** The fingerprints at `first - 1` and at `last`. */
  readonly previous: string;
  readonly fingerprint: string;
}

/** The version of the uploader, and those of its settings that affect the result of an entry. */
export interface Origin {
  readonly version: string;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly learnersMax: number;
}

export interface Segment {
  readonly origin: Origin;
  readonly batches: readonly Batch[];
}

interface Header {
  readonly format: number;
  readonly origin: Origin;
  readonly batches: readonly (Omit<Batch, "data"> & { readonly bytes: number })[];
}

export function encodeSegment({ origin, batches }: Segment): Uint8Array {
  const described = batches.map(({ data, ...batch }) => ({ ...batch, bytes: data.length }));
  const header: Header = { format: FORMAT, origin, batches: described };
  return Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), ...batches.map(({ data }) => data)]);
}

export function decodeSegment(content: Buffer): Segment {
  let end = content.indexOf("\n") + 1;
  const header: Header = JSON.parse(content.toString("utf8", 0, end));
  if (header.format !== FORMAT) throw new Error(`format ${header.format} needs a newer release`);
  const batches = header.batches.map(({ bytes, ...batch }) => {
    end += bytes;
    return { ...batch, data: content.subarray(end - bytes, end) };
  });
  if (end !== content.length) throw new Error(`expected ${end} bytes, found ${content.length}`);
  return { origin: header.origin, batches };
}

export function entriesOf({ data }: AppliedBatch): Entry[] {
  const offsets = offsetsOf(data);
  return offsets.slice(1).map((end, i) => decodeEntry(data.subarray(offsets[i]! + 4, end)));
}

/** Adds the fingerprints to a batch. `before` is the batch that the member applied before it. */
export function linkBatch(batch: AppliedBatch, before: Batch | undefined): Batch {
  const previous = before?.last === batch.first - 1 ? before.fingerprint : UNKNOWN;
  return { ...batch, previous, fingerprint: computeFingerprint(batch, previous, batch.last) };
}

/** The part of a batch after `index`, which must be below its end. */
export function batchAfter(batch: Batch, index: number): Batch {
  if (index < batch.first) return batch;
  assert(index < batch.last, "the rest of a batch has entries");
  const offsets = offsetsOf(batch.data);
  // Entries are found by their position, so the cut would be at another index.
  assert(offsets.length - 1 === batch.last - batch.first + 1, "a batch has one entry for each index");
  const data = batch.data.subarray(offsets[index + 1 - batch.first]);
  return { ...batch, first: index + 1, previous: fingerprintAt([batch], index), data };
}

export function fingerprintAt(batches: readonly Batch[], index: number): string {
  const batch = batches.find(({ last }) => last >= index);
  if (batch === undefined || index < batch.first - 1) return UNKNOWN;
  return index === batch.last ? batch.fingerprint : computeFingerprint(batch, batch.previous, index);
}

/**
 * The fingerprint at `index` in consecutive entries of a member's log. Undefined if they do not
 * determine it.
 */
export function fingerprintIn(entries: readonly Entry[], index: number): string | undefined {
  const position = index - entries[0]!.index;
  const found =
    position >= 0 && position < entries.length
      ? hashTail((i) => withoutToken(entries[i]!), position, UNKNOWN)
      : UNKNOWN;
  return found === UNKNOWN ? undefined : found;
}

/**
 * The entry of a login contains its token, with which a reader of the archive could use the running
 * cluster. A login changes nothing in the database, so the archive has only its header.
 */
export function withoutToken(entry: Entry): Entry {
  // Puts and other frequent requests begin with a tag of one byte, and need not be decoded.
  if (entry.type !== EntryType.Normal || (entry.data?.[0] ?? 0) < 0x80) return entry;
  const request = decodeInternalRaftRequest(entry.data!);
  if (request.field !== RaftRequestField.authenticate) return entry;
  return { ...entry, data: encodeInternalRaftRequest({ ...request, body: EMPTY_BYTES }) };
}

/** Whether the fingerprints prove that two logs differ. */
export function contradicts(a: string, b: string): boolean {
  return a !== b && a !== UNKNOWN && b !== UNKNOWN;
}

function computeFingerprint({ data, first }: AppliedBatch, previous: string, index: number): string {
  const offsets = offsetsOf(data);
  return hashTail(
    (i) => decodeEntry(data.subarray(offsets[i]! + 4, offsets[i + 1])),
    index - first,
    previous,
  );
}

/** `previous` is the fingerprint before position 0. */
function hashTail(entryAt: (position: number) => Entry, last: number, previous: string): string {
  const tail: Entry[] = [];
  let seed = previous;
  for (let i = last; i >= 0 && seed !== ""; i--) {
    const entry = entryAt(i);
    tail.push(entry);
    if (entry.type === EntryType.Normal && entry.data?.length) seed = "";
  }
  if (seed === UNKNOWN) return UNKNOWN;
  const extend = (hash: string, { type, term, index, data }: Entry) =>
    createHash("sha256")
      .update(`${hash} ${type} ${term} ${index} `)
      .update(data ?? "")
      .digest("hex")
      .slice(0, 16);
  return tail.reduceRight(extend, seed);
}

/** The position of each entry's length, and the end. */
function offsetsOf(data: Uint8Array): number[] {
  const view = new DataView(data.buffer, data.byteOffset, data.length);
  const offsets = [0];
  for (let at = 0; at < data.length; offsets.push(at)) at += 4 + view.getUint32(at, true);
  return offsets;
}
