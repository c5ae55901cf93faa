/**
 * Formats messages as JSON like Go's `encoding/json` does with upstream's structures: declared
 * names and order, no fields with zero values, 64-bit integers and enums as numbers, and bytes in
 * base64.
 */

import { escapeForHtml } from "@etcd-ts/base";
import { type FieldDescriptor, messageCodecs, messageDescriptors } from "@etcd-ts/proto";

/** JSON that is built by hand. `raw` is written unchanged. */
export type Json = string | number | bigint | boolean | null | readonly Json[] | JsonObject | RawJson;
export interface JsonObject {
  /** Undefined fields are left out. */
  readonly [name: string]: Json | undefined;
}

export class RawJson {
  constructor(readonly text: string) {}
}

export function jsonText(value: Json): string {
  if (value instanceof RawJson) return value.text;
  if (typeof value === "string") return escapeForHtml(JSON.stringify(value));
  if (value === null || typeof value !== "object") return String(value);
  if (isList(value)) return `[${value.map(jsonText).join(",")}]`;
  const fields = Object.entries(value).flatMap(([name, field]) =>
    field === undefined ? [] : [`${escapeForHtml(JSON.stringify(name))}:${jsonText(field)}`],
  );
  return `{${fields.join(",")}}`;
}

function isList(value: readonly Json[] | JsonObject): value is readonly Json[] {
  return Array.isArray(value);
}

/** `message` is decoded or in its encoded form. */
export function messageJson(typeName: string, message: unknown): RawJson {
  const value = message instanceof Uint8Array ? messageCodecs.get(typeName)!.decode(message) : message;
  const { fields, oneof } = messageDescriptors.get(typeName)!;
  const properties =
    oneof?.form === "whole" ? onlyMember(value as OneOf) : (value as Readonly<Record<string, unknown>>);
  const parts = fields.flatMap((field) => {
    const json = fieldJson(field, properties[field.property]);
    return json === undefined ? [] : [`"${field.name}":${json}`];
  });
  return new RawJson(`{${parts.join(",")}}`);
}

interface OneOf {
  readonly case: string | undefined;
  readonly value: unknown;
}

function onlyMember(message: OneOf): Readonly<Record<string, unknown>> {
  return message.case === undefined ? {} : { [message.case]: message.value };
}

/** Returns undefined for a zero value. */
function fieldJson(field: FieldDescriptor, value: unknown): string | undefined {
  if (field.repeated) {
    const items = value as readonly unknown[];
    return items.length === 0 ? undefined : `[${items.map((item) => valueJson(field, item)).join(",")}]`;
  }
  const isZero =
    value === undefined ||
    value === "" ||
    value === false ||
    value === 0 ||
    value === 0n ||
    (field.type === "bytes" && (value as Uint8Array).length === 0);
  return isZero ? undefined : valueJson(field, value);
}

function valueJson(field: FieldDescriptor, value: unknown): string {
  if (field.type === "message") return messageJson(field.typeName!, value).text;
  if (field.type === "bytes") return `"${Buffer.from(value as Uint8Array).toString("base64")}"`;
  return typeof value === "string" ? escapeForHtml(JSON.stringify(value)) : String(value);
}
