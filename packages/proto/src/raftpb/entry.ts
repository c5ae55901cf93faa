/**
 * Codec for `raftpb.Entry` and `raftpb.HardState`, the two records in every write of the log.
 *
 *     Entry     = 08 type  10 term  18 index  [22 length data]      data iff present
 *     HardState = 08 term  10 vote  18 commit
 *
 * Scalars are written even if zero, as releases up to 3.6 do; every release reads that. A missing
 * one reads as zero. Writing allocates nothing: the caller computes the size and provides the
 * buffer.
 */

import { setBytes } from "@etcd-ts/base";
import { BYTES, sizeOfBigVarint, sizeOfVarint, VARINT, writeBigVarint, writeVarint } from "../wire/writer.ts";
import { Entry, type EntryType, type HardState } from "./types.ts";
import { WireReader } from "./wire.ts";

export function sizeOfEntry(entry: Entry): number {
  const fixed = 3 + sizeOfVarint(entry.type) + sizeOfVarint(entry.term) + sizeOfVarint(entry.index);
  const data = entry.data;
  return data === undefined ? fixed : fixed + 1 + sizeOfVarint(data.length) + data.length;
}

/**
 * Writes `entry` at `position`, where `out` must have space for {@link sizeOfEntry} bytes. Returns
 * the position after it.
 */
export function writeEntry(entry: Entry, out: Uint8Array, position: number): number {
  let pos = position;
  out[pos] = 0x08;
  pos = writeVarint(out, pos + 1, entry.type);
  out[pos] = 0x10;
  pos = writeVarint(out, pos + 1, entry.term);
  out[pos] = 0x18;
  pos = writeVarint(out, pos + 1, entry.index);
  const data = entry.data;
  if (data === undefined) return pos;
  out[pos] = 0x22;
  pos = writeVarint(out, pos + 1, data.length);
  // Short payloads are copied byte by byte, since `set` costs at least fifty nanoseconds.
  if (data.length > 32) setBytes(out, data, pos);
  else for (let i = 0; i < data.length; i++) out[pos + i] = data[i]!;
  return pos + data.length;
}

export function encodeEntry(entry: Entry): Uint8Array {
  const out = new Uint8Array(sizeOfEntry(entry));
  writeEntry(entry, out, 0);
  return out;
}

/** `data` of the result is a view of `bytes`. */
export function decodeEntry(bytes: Uint8Array): Entry {
  return readEntry(new WireReader(bytes));
}

export function readEntry(reader: WireReader): Entry {
  let type = 0;
  let term = 0;
  let index = 0;
  let data: Uint8Array | undefined;
  while (!reader.done()) {
    const tag = reader.tag();
    if (tag === (8 | VARINT)) type = reader.varint();
    else if (tag === (16 | VARINT)) term = reader.varint();
    else if (tag === (24 | VARINT)) index = reader.varint();
    else if (tag === (32 | BYTES)) data = reader.view();
    else reader.skip(tag);
  }
  // Unknown types are kept: whoever applies the entry rejects it.
  return new Entry(type as EntryType, term, index, data);
}

export function sizeOfHardState(state: HardState): number {
  return 3 + sizeOfVarint(state.term) + sizeOfBigVarint(state.vote) + sizeOfVarint(state.commit);
}

export function writeHardState(state: HardState, out: Uint8Array, position: number): number {
  let pos = position;
  out[pos] = 0x08;
  pos = writeVarint(out, pos + 1, state.term);
  out[pos] = 0x10;
  pos = writeBigVarint(out, pos + 1, state.vote);
  out[pos] = 0x18;
  return writeVarint(out, pos + 1, state.commit);
}

export function encodeHardState(state: HardState): Uint8Array {
  const out = new Uint8Array(sizeOfHardState(state));
  writeHardState(state, out, 0);
  return out;
}

export function decodeHardState(bytes: Uint8Array): HardState {
  const reader = new WireReader(bytes);
  let term = 0;
  let vote = 0n;
  let commit = 0;
  while (!reader.done()) {
    const tag = reader.tag();
    if (tag === (8 | VARINT)) term = reader.varint();
    else if (tag === (16 | VARINT)) vote = reader.id();
    else if (tag === (24 | VARINT)) commit = reader.varint();
    else reader.skip(tag);
  }
  return { term, vote, commit };
}
