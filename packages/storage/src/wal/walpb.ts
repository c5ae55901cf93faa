/**
 * The record of the log that says where a snapshot was taken.
 *
 *     WalSnapshot  = 08 index  10 term  [1a length ConfState]      conf state since 3.5
 *
 * Scalars are written even if zero. A missing one reads as zero.
 */

import {
  BYTES,
  bytesField,
  type ConfState,
  decodeConfState,
  encodeConfState,
  joinFields,
  VARINT,
  varintField,
  WireReader,
} from "@etcd-ts/proto";

export interface WalSnapshot {
  readonly index: number;
  readonly term: number;
  /** Undefined in logs of 3.4, and in the first record of a log. */
  readonly confState: ConfState | undefined;
}

export function encodeWalSnapshot({ index, term, confState }: WalSnapshot): Uint8Array {
  return joinFields([
    varintField(1, index),
    varintField(2, term),
    bytesField(3, confState && encodeConfState(confState)),
  ]);
}

/** Throws a `RaftpbError` if the bytes are malformed. */
export function decodeWalSnapshot(bytes: Uint8Array): WalSnapshot {
  const reader = new WireReader(bytes);
  let index = 0;
  let term = 0;
  let confState: ConfState | undefined;
  while (!reader.done()) {
    const tag = reader.tag();
    if (tag === (8 | VARINT)) index = reader.varint();
    else if (tag === (16 | VARINT)) term = reader.varint();
    else if (tag === (24 | BYTES)) confState = decodeConfState(reader.view());
    else reader.skip(tag);
  }
  return { index, term, confState };
}
