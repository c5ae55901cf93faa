/**
 * Converts messages between plain objects, with the names of the .proto files and text for bytes,
 * their wire form, and the gateway's JSON.
 */
import { enumDescriptors, type FieldDescriptor, messageDescriptors, Reader } from "@etcd-ts/proto";

export interface PlainMessage {
  readonly [field: string]: PlainValue;
}
type PlainValue =
  | string
  | number
  | bigint
  | boolean
  | PlainMessage
  | readonly PlainMessage[]
  | readonly string[];

export function encodePlain(typeName: string, message: PlainMessage): Buffer {
  const parts = fieldsOf(typeName, message).flatMap(([field, value]) =>
    (Array.isArray(value) ? value : [value]).map((one: PlainValue) => encodeField(field, one)),
  );
  return Buffer.concat(parts);
}

/** In the JSON form, bytes are base64. */
export function gatewayJson(typeName: string, message: PlainMessage): string {
  return JSON.stringify(jsonOf(typeName, message));
}

function jsonOf(typeName: string, message: PlainMessage): Record<string, unknown> {
  const pairs = fieldsOf(typeName, message).map(([field, value]) => {
    const one = (part: PlainValue) => {
      if (field.type === "message") return jsonOf(field.typeName!, part as PlainMessage);
      if (typeof part === "bigint") return String(part);
      return field.type === "bytes" ? Buffer.from(part as string).toString("base64") : part;
    };
    return [field.name, Array.isArray(value) ? value.map(one) : one(value)];
  });
  return Object.fromEntries(pairs);
}

function fieldsOf(typeName: string, message: PlainMessage): [FieldDescriptor, PlainValue][] {
  const { fields } = messageDescriptors.get(typeName)!;
  return Object.entries(message).map(([name, value]) => {
    const field = fields.find((each) => each.name === name);
    if (field === undefined) throw new Error(`${typeName} has no field ${name}`);
    return [field, value];
  });
}

export const VARINT = 0;
const BYTES = 2;

function encodeField(field: FieldDescriptor, value: PlainValue): Buffer {
  const { number, type, typeName } = field;
  if (type === "message" || typeof value === "string") {
    if (type !== "enum") {
      const bytes =
        type === "message" ? encodePlain(typeName!, value as PlainMessage) : Buffer.from(value as string);
      return Buffer.concat([varint(number * 8 + BYTES), varint(bytes.length), bytes]);
    }
    const known = enumDescriptors.get(typeName!)?.values.find(({ name }) => name === value);
    return Buffer.concat([varint(number * 8 + VARINT), varint(known!.number)]);
  }
  return Buffer.concat([varint(number * 8 + VARINT), varint(value as number | bigint | boolean)]);
}

export function varint(value: number | bigint | boolean): Buffer {
  const bytes: number[] = [];
  let rest = BigInt(value);
  for (; rest >= 128n; rest >>= 7n) bytes.push(Number(rest & 127n) + 128);
  return Buffer.from([...bytes, Number(rest)]);
}

/** The message as the gateway prints it in text mode: fields without a value are left out. */
export function decodePlain(typeName: string, bytes: Buffer): Record<string, unknown> {
  const { fields } = messageDescriptors.get(typeName)!;
  const message: Record<string, unknown> = {};
  const reader = new Reader();
  reader.open(bytes, 0, bytes.length);
  while (reader.pos < bytes.length) {
    const tag = reader.tag();
    const field = fields.find(({ number }) => number === tag >>> 3)!;
    const value =
      (tag & 7) === BYTES ? decodeBytes(field, reader.bytes()) : decodeNumber(field, reader.bigInt64());
    message[field.name] = field.repeated ? [...((message[field.name] as unknown[]) ?? []), value] : value;
  }
  return message;
}

function decodeBytes({ type, typeName }: FieldDescriptor, value: Uint8Array): unknown {
  const bytes = Buffer.from(value);
  return type === "message" ? decodePlain(typeName!, bytes) : bytes.toString();
}

function decodeNumber({ type, typeName }: FieldDescriptor, value: bigint): unknown {
  if (type === "bool") return value !== 0n;
  if (type === "uint64") return String(BigInt.asUintN(64, value));
  if (type !== "enum") return String(value);
  return enumDescriptors.get(typeName!)?.values.find(({ number }) => number === Number(value))?.name;
}
