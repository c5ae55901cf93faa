/**
 * Splits an encoded message into fields, by number: varints as numbers, all others as views of the
 * bytes. This is enough to describe a message that was accepted before. Invalid parts are left out.
 */

import { ClientIdMap } from "@etcd-ts/base";
import { BYTES, eachField, Reader } from "@etcd-ts/proto";

export type WireValue = bigint | Uint8Array;

export type WireFields = Pick<ClientIdMap<readonly WireValue[]>, "get" | "has">;

const VARINT = 0;

export function wireFields(bytes: Uint8Array): WireFields {
  const fields = new ClientIdMap<WireValue[]>();
  const reader = readerOf(bytes);
  eachField(reader, (number, type) => {
    if (type !== VARINT && type !== BYTES) return true;
    const value = type === VARINT ? reader.bigUint64() : bytes.subarray(reader.pos, reader.end);
    const values = fields.get(number);
    if (values === undefined) fields.set(number, [value]);
    else values.push(value);
    return true;
  });
  return fields;
}

/** Counts the occurrences of a field. Makes no objects, since a response can have very many. */
export function countField(bytes: Uint8Array, number: number): number {
  let count = 0;
  eachField(readerOf(bytes), (field) => {
    if (field === number) count++;
    return true;
  });
  return count;
}

/** The first value of a field of bytes. Reads nothing behind it. */
export function firstBytesField(bytes: Uint8Array, number: number): Uint8Array | undefined {
  let first: Uint8Array | undefined;
  const reader = readerOf(bytes);
  eachField(reader, (field, type) => {
    if (field === number && type === BYTES) first = bytes.subarray(reader.pos, reader.end);
    return first === undefined;
  });
  return first;
}

/** The exact value of an `int64` field; 0 if it is absent. */
export function int64Field(fields: WireFields, number: number): bigint {
  const value = fields.get(number)?.at(-1);
  return typeof value === "bigint" ? BigInt.asIntN(64, value) : 0n;
}

/** The value of a count or a revision; 0 if it is absent. An ID needs {@link int64Field}. */
export function numberField(fields: WireFields, number: number): number {
  return Number(int64Field(fields, number));
}

/** The values of a field of bytes. */
export function bytesFields(fields: WireFields, number: number): readonly Uint8Array[] {
  return (fields.get(number) ?? []).filter((value) => typeof value !== "bigint");
}

function readerOf(bytes: Uint8Array): Reader {
  const reader = new Reader();
  reader.open(bytes, 0, bytes.length);
  return reader;
}
