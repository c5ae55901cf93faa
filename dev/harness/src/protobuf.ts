/**
 * A protobuf codec driven by the tables of schema.json, and the proto3 JSON form of a decoded
 * message. It shares nothing with the product's codec, which it checks.
 *
 *   message = *( tag value )      tag = varint(field number << 3 | wire type)
 *   value   = varint | 8 bytes | varint length, bytes | 4 bytes        (wire types 0, 1, 2, 5)
 *
 * A decoded message is a plain object in the order of the table: int64 as decimal text, bytes as
 * base64, enums by name where the name is known, fields that are absent left out. What a canonical
 * encoder would not have written (unknown fields, explicit defaults, fields out of order) is
 * reported as an oddity, because clients can see it.
 */

import { readFileSync } from "node:fs";

/** A decoded response. Its shape is what the cases test, so no type describes it. */
// biome-ignore lint/suspicious/noExplicitAny: see above
export type Json = any;

/** Has the field names of the .proto files. */
export type Message = Readonly<Record<string, unknown>>;

type Field = [number: number, name: string, type: string, repeated?: string];

interface Schema {
  readonly enums: Record<string, Record<string, number>>;
  readonly messages: Record<string, Field[]>;
  readonly methods: Record<string, [kind: string, request: string, response: string]>;
}

export const schema: Schema = JSON.parse(readFileSync(new URL("../schema.json", import.meta.url), "utf8"));

const VARINT = new Set(["int64", "uint64", "int32", "uint32", "bool"]);
const isEnum = (type: string) => Object.hasOwn(schema.enums, type);
const isVarint = (type: string) => VARINT.has(type) || isEnum(type);

// ---- encoding

/** Encodes every field that is given, defaults too. Bytes may be text, a Buffer, or {base64}. */
export function encode(type: string, message: object): Buffer {
  const parts = [];
  for (const [name, value] of Object.entries(message)) {
    const field = schema.messages[type]!.find((f) => f[1] === name);
    if (!field) throw new Error(`${type} has no field ${name}`);
    const [number, , fieldType, repeated] = field;
    for (const item of repeated ? value : [value]) parts.push(...encodeField(number, fieldType, item));
  }
  return Buffer.concat(parts);
}

function encodeField(number: number, type: string, value: Json) {
  if (isVarint(type)) return [varint(BigInt(number) << 3n), varint(numberOf(type, value))];
  const bytes = schema.messages[type] ? encode(type, value) : Buffer.from(value);
  return [varint((BigInt(number) << 3n) | 2n), varint(BigInt(bytes.length)), bytes];
}

function numberOf(type: string, value: Json) {
  if (type === "bool") return value ? 1n : 0n;
  if (isEnum(type) && typeof value === "string") return BigInt(schema.enums[type]![value]!);
  return BigInt.asUintN(64, BigInt(value));
}

export function varint(value: bigint) {
  const bytes = [];
  let rest = value;
  do {
    const low = Number(rest & 0x7fn);
    rest >>= 7n;
    bytes.push(rest > 0n ? low | 0x80 : low);
  } while (rest > 0n);
  return Buffer.from(bytes);
}

// ---- decoding

/**
 * Decodes `bytes`; what is odd about the encoding is pushed onto `oddities`. Bytes become text in
 * `encoding`.
 */
export function decode(
  type: string,
  bytes: Buffer,
  oddities: string[] = [],
  encoding: BufferEncoding = "base64",
): Json {
  const values = new Map();
  let lastNumber = 0;
  for (const { number, wire, value } of readFields(bytes)) {
    const field = schema.messages[type]!.find((f) => f[0] === number);
    if (!field) {
      oddities.push(`${type} has an unknown field ${number} of wire type ${wire}`);
      continue;
    }
    if (number < lastNumber) oddities.push(`${type}.${field[1]} stands after field ${lastNumber}`);
    lastNumber = number;
    readInto(values, type, field, wire, value, oddities, encoding);
  }
  return Object.fromEntries(
    schema.messages[type]!.filter((f) => values.has(f[1])).map((f) => [f[1], values.get(f[1])]),
  );
}

function readInto(
  values: Map<string, Json>,
  type: string,
  [, name, fieldType, repeated]: Field,
  wire: number,
  value: Json,
  oddities: string[],
  encoding: BufferEncoding,
) {
  const items = repeated && isVarint(fieldType) && wire === 2 ? [...readVarints(value)] : [value];
  const decoded = items.map((item) => decodeValue(fieldType, item, oddities, encoding));
  if (repeated) {
    values.set(name, [...(values.get(name) ?? []), ...decoded]);
    return;
  }
  if (values.has(name)) oddities.push(`${type}.${name} is given twice`);
  if (isDefault(fieldType, items[0]) && !type.endsWith("Entry"))
    oddities.push(`${type}.${name} is an explicit default`);
  values.set(name, decoded[0]);
}

function decodeValue(type: string, value: Json, oddities: string[], encoding: BufferEncoding) {
  if (schema.messages[type]) return decode(type, value, oddities, encoding);
  if (type === "bytes") return value.toString(encoding);
  if (type === "string") return value.toString("utf8");
  if (type === "bool") return value !== 0n;
  if (isEnum(type)) return enumName(type, Number(BigInt.asIntN(32, value)));
  if (type === "int64") return BigInt.asIntN(64, value).toString();
  if (type === "uint64") return value.toString();
  return Number(type === "int32" ? BigInt.asIntN(32, value) : value);
}

const enumName = (type: string, number: number) =>
  Object.entries(schema.enums[type]!).find(([, n]) => n === number)?.[0] ?? number;
const isDefault = (type: string, value: Json) =>
  typeof value === "bigint" ? value === 0n : value.length === 0 && !schema.messages[type];

function* readFields(bytes: Buffer) {
  let at = 0;
  const next = () => {
    const [value, end] = readVarint(bytes, at);
    at = end;
    return value;
  };
  const take = (length: number) => {
    if (at + length > bytes.length) throw new Error("message is cut off");
    at += length;
    return bytes.subarray(at - length, at);
  };
  while (at < bytes.length) {
    const tag = next();
    const wire = Number(tag & 7n);
    const number = Number(tag >> 3n);
    if (wire === 0) yield { number, wire, value: next() };
    else if (wire === 1) yield { number, wire, value: take(8) };
    else if (wire === 2) yield { number, wire, value: take(Number(next())) };
    else if (wire === 5) yield { number, wire, value: take(4) };
    else throw new Error(`wire type ${wire}`);
  }
}

function* readVarints(bytes: Buffer) {
  for (let at = 0; at < bytes.length; ) {
    const [value, end] = readVarint(bytes, at);
    at = end;
    yield value;
  }
}

function readVarint(bytes: Buffer, from: number): [value: bigint, end: number] {
  let value = 0n;
  for (let at = from, shift = 0n; at < bytes.length && shift < 70n; at++, shift += 7n) {
    value |= BigInt(bytes[at]! & 0x7f) << shift;
    if (bytes[at]! < 0x80) return [BigInt.asUintN(64, value), at + 1];
  }
  throw new Error("varint is cut off");
}
