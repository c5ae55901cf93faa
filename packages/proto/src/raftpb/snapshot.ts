/**
 * Codec for `raftpb.ConfState` and `raftpb.Snapshot`.
 *
 *     ConfState = { 08 voter }  { 10 learner }  { 18 outgoing }  { 20 next }  28 autoLeave
 *                 ids unpacked, one tag each
 *     Metadata  = 0a length ConfState  10 index  18 term
 *     Snapshot  = [0a length data]  12 length Metadata          data iff present
 *
 * Scalars and embedded messages are written even if zero. Packed ids and missing fields can be
 * read.
 */

import { BYTES, bytesField, joinFields, VARINT, varintField } from "../wire/writer.ts";
import { type ConfState, EMPTY_CONF_STATE, type Snapshot, type SnapshotMetadata } from "./types.ts";
import { WireReader } from "./wire.ts";

export function encodeConfState(state: ConfState): Uint8Array {
  return joinFields([
    ...state.voters.map((id) => varintField(1, id)),
    ...state.learners.map((id) => varintField(2, id)),
    ...state.votersOutgoing.map((id) => varintField(3, id)),
    ...state.learnersNext.map((id) => varintField(4, id)),
    varintField(5, state.autoLeave ? 1 : 0),
  ]);
}

export function decodeConfState(bytes: Uint8Array): ConfState {
  return readConfState(new WireReader(bytes));
}

function readConfState(reader: WireReader): ConfState {
  const state = {
    voters: [] as bigint[],
    learners: [] as bigint[],
    votersOutgoing: [] as bigint[],
    learnersNext: [] as bigint[],
    autoLeave: false,
  };
  while (!reader.done()) {
    const tag = reader.tag();
    const list = idListOf(state, tag);
    if (list !== undefined) reader.idsInto(tag, list);
    else if (tag === (40 | VARINT)) state.autoLeave = reader.bool();
    else reader.skip(tag);
  }
  return state;
}

function idListOf(
  state: Record<"voters" | "learners" | "votersOutgoing" | "learnersNext", bigint[]>,
  tag: number,
) {
  if ((tag & 7) !== VARINT && (tag & 7) !== BYTES) return undefined;
  switch (tag >>> 3) {
    case 1:
      return state.voters;
    case 2:
      return state.learners;
    case 3:
      return state.votersOutgoing;
    case 4:
      return state.learnersNext;
    default:
      return undefined;
  }
}

export function encodeSnapshot({ data, metadata }: Snapshot): Uint8Array {
  return joinFields([bytesField(1, data), bytesField(2, encodeMetadata(metadata))]);
}

/** `data` of the result is a view of `bytes`. */
export function decodeSnapshot(bytes: Uint8Array): Snapshot {
  return readSnapshot(new WireReader(bytes));
}

export function readSnapshot(reader: WireReader): Snapshot {
  let data: Uint8Array | undefined;
  let metadata: SnapshotMetadata = { confState: EMPTY_CONF_STATE, index: 0, term: 0 };
  while (!reader.done()) {
    const tag = reader.tag();
    if (tag === (8 | BYTES)) data = reader.view();
    else if (tag === (16 | BYTES)) metadata = readMetadata(reader.embedded());
    else reader.skip(tag);
  }
  return { data, metadata };
}

function encodeMetadata({ confState, index, term }: SnapshotMetadata): Uint8Array {
  return joinFields([bytesField(1, encodeConfState(confState)), varintField(2, index), varintField(3, term)]);
}

function readMetadata(reader: WireReader): SnapshotMetadata {
  let confState = EMPTY_CONF_STATE;
  let index = 0;
  let term = 0;
  while (!reader.done()) {
    const tag = reader.tag();
    if (tag === (8 | BYTES)) confState = readConfState(reader.embedded());
    else if (tag === (16 | VARINT)) index = reader.varint();
    else if (tag === (24 | VARINT)) term = reader.varint();
    else reader.skip(tag);
  }
  return { confState, index, term };
}
