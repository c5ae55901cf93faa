/**
 * Codec for the payloads of configuration-change entries.
 *
 *     ConfChange   = 08 id  10 type  18 nodeId  [22 length context]
 *     ConfChangeV2 = 08 transition  { 12 length Single }  [1a length context]
 *     Single       = 08 type  10 nodeId
 *
 * Scalars are written even if zero, contexts iff present. An empty payload decodes to an empty
 * change, which as V2 means: leave the joint configuration.
 */

import { BYTES, bytesField, joinFields, VARINT, varintField } from "../wire/writer.ts";
import type {
  ConfChange,
  ConfChangeSingle,
  ConfChangeTransition,
  ConfChangeType,
  ConfChangeV2,
} from "./types.ts";
import { WireReader } from "./wire.ts";

export function encodeConfChange({ id, type, nodeId, context }: ConfChange): Uint8Array {
  return joinFields([
    varintField(1, id),
    varintField(2, type),
    varintField(3, nodeId),
    bytesField(4, context),
  ]);
}

export function decodeConfChange(bytes: Uint8Array): ConfChange {
  const reader = new WireReader(bytes);
  let id = 0n;
  let type = 0;
  let nodeId = 0n;
  let context: Uint8Array | undefined;
  while (!reader.done()) {
    const tag = reader.tag();
    if (tag === (8 | VARINT)) id = reader.id();
    else if (tag === (16 | VARINT)) type = reader.varint();
    else if (tag === (24 | VARINT)) nodeId = reader.id();
    else if (tag === (32 | BYTES)) context = reader.view();
    else reader.skip(tag);
  }
  return { id, type: type as ConfChangeType, nodeId, context };
}

export function encodeConfChangeV2({ transition, changes, context }: ConfChangeV2): Uint8Array {
  return joinFields([
    varintField(1, transition),
    ...changes.map((single) => bytesField(2, encodeSingle(single))),
    bytesField(3, context),
  ]);
}

export function decodeConfChangeV2(bytes: Uint8Array): ConfChangeV2 {
  const reader = new WireReader(bytes);
  let transition = 0;
  const changes: ConfChangeSingle[] = [];
  let context: Uint8Array | undefined;
  while (!reader.done()) {
    const tag = reader.tag();
    if (tag === (8 | VARINT)) transition = reader.varint();
    else if (tag === (16 | BYTES)) changes.push(readSingle(reader.embedded()));
    else if (tag === (24 | BYTES)) context = reader.view();
    else reader.skip(tag);
  }
  return { transition: transition as ConfChangeTransition, changes, context };
}

function encodeSingle({ type, nodeId }: ConfChangeSingle): Uint8Array {
  return joinFields([varintField(1, type), varintField(2, nodeId)]);
}

function readSingle(reader: WireReader): ConfChangeSingle {
  let type = 0;
  let nodeId = 0n;
  while (!reader.done()) {
    const tag = reader.tag();
    if (tag === (8 | VARINT)) type = reader.varint();
    else if (tag === (16 | VARINT)) nodeId = reader.id();
    else reader.skip(tag);
  }
  return { type: type as ConfChangeType, nodeId };
}
