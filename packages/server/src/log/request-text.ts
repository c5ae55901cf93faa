/**
 * Formats requests for log lines about slow ones, in upstream's text form of messages. Values
 * of keys are never shown, only their sizes. Passwords and tokens are left out. Three dots stand
 * for what is beyond the length of a line.
 */

import { assert, utf8String } from "@etcd-ts/base";
import {
  enumDescriptors,
  type FieldDescriptor,
  type MessageDescriptor,
  messageDescriptors,
  RaftRequestField,
} from "@etcd-ts/proto";
import { REQUEST_TEXT_CHARACTERS } from "../limits.ts";
import { bytesFields, int64Field, type WireValue, wireFields } from "./wire-fields.ts";

const PUT = "etcdserverpb.PutRequest";
const TXN = "etcdserverpb.TxnRequest";
const COMPARE = "etcdserverpb.Compare";
const OPERATION = "etcdserverpb.RequestOp";
const ENTRY = "etcdserverpb.InternalRaftRequest";
const HEADER_FIELD = 100;
const PUT_VALUE_FIELD = 2;
const COMPARE_VALUE_FIELD = 7;
const SECRET = /^((hashed_?)?password|simple_token|value)$/i;

/** Formats a request as a client sent it. */
export function requestText(typeName: string, bytes: Uint8Array): string {
  const printer = new RequestPrinter();
  printer.request(typeName, bytes);
  return printer.text;
}

/** Formats the request in an entry of the log. */
export function entryText(data: Uint8Array): string {
  const printer = new RequestPrinter();
  printer.entry(data);
  return printer.text;
}

/** Formats a key as it is, for lines that show nothing else of the request. */
export function keyText(key: Uint8Array): string {
  return (
    utf8String(key.subarray(0, REQUEST_TEXT_CHARACTERS)) + (key.length > REQUEST_TEXT_CHARACTERS ? "..." : "")
  );
}

interface ShownField {
  readonly field: FieldDescriptor;
  readonly value: WireValue;
}

class RequestPrinter {
  text = "";

  request(typeName: string, bytes: Uint8Array): void {
    if (typeName === TXN) return this.txn(bytes);
    this.fields(typeName, bytes, typeName === PUT ? PUT_VALUE_FIELD : undefined);
    if (typeName === PUT) this.text += " ";
  }

  entry(data: Uint8Array): void {
    const fields = wireFields(data);
    const header = bytesFields(fields, HEADER_FIELD)[0] ?? new Uint8Array(0);
    const printHeader = () => this.fields("etcdserverpb.RequestHeader", header);
    for (const { number, name, typeName } of descriptorOf(ENTRY).fields) {
      const body = bytesFields(fields, number)[0];
      if (body === undefined || number === HEADER_FIELD) continue;
      const print = this.specialBody(number, typeName!, body);
      this.enclosed("header", print === undefined ? "{}" : "<>", printHeader);
      this.text += " ";
      if (print === undefined) return this.enclosed(name, "{}", () => this.fields(typeName!, body));
      return this.enclosed(name, "<>", print);
    }
    this.enclosed("header", "{}", printHeader);
  }

  /** Undefined if the request is printed like any message. */
  private specialBody(number: number, typeName: string, body: Uint8Array): (() => void) | undefined {
    switch (number) {
      case RaftRequestField.put:
      case RaftRequestField.txn:
        return () => this.request(typeName, body);
      case RaftRequestField.leaseGrant: {
        const fields = wireFields(body);
        return () => {
          this.text += `ttl:${int64Field(fields, 1)}-second id:${leaseText(int64Field(fields, 2))}`;
        };
      }
      case RaftRequestField.leaseRevoke:
        return () => {
          this.text += `id:${leaseText(int64Field(wireFields(body), 1))}`;
        };
      default:
        return undefined;
    }
  }

  private txn(bytes: Uint8Array): void {
    const fields = wireFields(bytes);
    const list = (name: string, number: number, print: (item: Uint8Array) => void) =>
      this.enclosed(name, "<>", () => this.list(bytesFields(fields, number), print));
    list("compare", 1, (compare) => this.compare(compare));
    this.text += " ";
    list("success", 2, (operation) => this.operation(operation));
    this.text += " ";
    list("failure", 3, (operation) => this.operation(operation));
  }

  private compare(bytes: Uint8Array): void {
    this.fields(COMPARE, bytes, COMPARE_VALUE_FIELD);
    if (wireFields(bytes).has(COMPARE_VALUE_FIELD)) this.text += " ";
  }

  private operation(bytes: Uint8Array): void {
    const fields = wireFields(bytes);
    for (const { number, name, typeName } of descriptorOf(OPERATION).fields) {
      const body = bytesFields(fields, number)[0];
      if (body === undefined) continue;
      const brackets = typeName === TXN || typeName === PUT ? "<>" : "{}";
      return this.enclosed(name, brackets, () => this.request(typeName!, body));
    }
  }

  /** Fields are in the order of their declaration. For field `sized` only the size is shown. */
  private fields(typeName: string, bytes: Uint8Array, sized?: number): void {
    const fields = wireFields(bytes);
    const shown: ShownField[] = [];
    for (const field of descriptorOf(typeName).fields) {
      if (field.number !== sized && SECRET.test(field.name)) continue;
      const values = fields.get(field.number) ?? [];
      for (const value of field.repeated ? values : values.slice(-1))
        if (field.number === sized || field.oneof !== undefined || !isDefault(field, value))
          shown.push({ field, value });
    }
    this.list(shown, ({ field, value }) => {
      if (field.number === sized) this.text += `${field.name}_size:${(value as Uint8Array).length}`;
      else this.field(field, value);
    });
  }

  private field({ name, type, typeName }: FieldDescriptor, value: WireValue): void {
    if (typeof value === "bigint") this.text += `${name}:${scalarText(type, typeName, value)}`;
    else if (type === "message") this.enclosed(name, "{}", () => this.fields(typeName!, value));
    else {
      const begin = value.subarray(0, REQUEST_TEXT_CHARACTERS);
      const text = type === "string" ? quotedText(utf8String(begin)) : escapeBytes(begin);
      this.text += `${name}:"${text}${begin.length < value.length ? "..." : ""}"`;
    }
  }

  private enclosed(name: string, brackets: "{}" | "<>", print: () => void): void {
    this.text += `${name}:${brackets[0]}`;
    print();
    this.text += brackets[1];
  }

  private list<T>(items: readonly T[], print: (item: T) => void): void {
    for (const [i, item] of items.entries()) {
      if (i > 0) this.text += " ";
      if (this.text.length >= REQUEST_TEXT_CHARACTERS) {
        this.text += "...";
        return;
      }
      print(item);
    }
  }
}

function isDefault({ type }: FieldDescriptor, value: WireValue): boolean {
  return typeof value === "bigint" ? value === 0n : value.length === 0 && type !== "message";
}

function leaseText(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, "0");
}

function scalarText(type: FieldDescriptor["type"], typeName: string | undefined, value: bigint): string {
  if (type === "bool") return String(value !== 0n);
  if (type === "uint64" || type === "uint32") return String(value);
  const signed = BigInt.asIntN(64, value);
  if (type !== "enum") return String(signed);
  const known = enumDescriptors.get(typeName!)?.values.find(({ number }) => number === Number(signed));
  return known?.name ?? String(signed);
}

function quotedText(text: string): string {
  return text.replace(/["\\]/g, "\\$&").replace(/\n/g, "\\n").replace(/\r/g, "\\r").replace(/\t/g, "\\t");
}

/** Bytes other than printable ASCII become three octal digits. */
const ESCAPED_BYTES: readonly string[] = Array.from({ length: 256 }, (_, byte) => {
  const isPlain = byte >= 0x20 && byte < 0x7f;
  const isNamed = byte === 0x0a || byte === 0x0d || byte === 0x09;
  if (isPlain || isNamed) return quotedText(String.fromCharCode(byte));
  return `\\${byte.toString(8).padStart(3, "0")}`;
});

function escapeBytes(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) text += ESCAPED_BYTES[byte];
  return text;
}

function descriptorOf(typeName: string): MessageDescriptor {
  const descriptor = messageDescriptors.get(typeName);
  assert(descriptor !== undefined, "every message type has a descriptor");
  return descriptor;
}
