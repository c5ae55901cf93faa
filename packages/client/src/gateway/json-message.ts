/**
 * Messages in the gateway's JSON: declared field names, bytes in base64, 64-bit integers as
 * strings, enums by name. Unknown fields are ignored, as in the binary encoding.
 */

import { keyBytes, keyString } from "@etcd-ts/base";
import {
  apiMessageCodecs,
  apiMessageDescriptors,
  enumDescriptors,
  type FieldDescriptor,
} from "@etcd-ts/proto";

type Fields = Record<string, unknown>;

export function messageToJson(typeName: string, source: unknown): Fields {
  const { fields, oneof } = apiMessageDescriptors.get(typeName)!;
  const message = source as Fields;
  const isUnion = oneof?.form === "whole";
  const json: Fields = {};
  for (const field of fields) {
    if (field.oneof && message[isUnion ? "case" : oneof!.property] !== field.property) continue;
    const value = message[isUnion ? "value" : field.property];
    const isDefault = !value || (value as { length?: number }).length === 0;
    if (isDefault && !field.oneof) continue;
    json[field.name] = Array.isArray(value)
      ? value.map((item) => fieldToJson(field, item))
      : fieldToJson(field, value);
  }
  return json;
}

function fieldToJson({ type, typeName }: FieldDescriptor, value: unknown): unknown {
  if (type === "message") return messageToJson(typeName!, value);
  if (type === "bytes") return btoa(keyString(value as Uint8Array));
  return type === "int64" || type === "uint64" ? String(value) : value;
}

export function messageFromJson(typeName: string, source: unknown): unknown {
  const { fields, oneof } = apiMessageDescriptors.get(typeName)!;
  const json = source as Fields;
  const message = apiMessageCodecs.get(typeName)!.create() as Fields;
  for (const field of fields) {
    const given = json[field.name] ?? json[field.jsonName];
    if (given === undefined || given === null) continue;
    const value = Array.isArray(given)
      ? given.map((item) => fieldFromJson(field, item))
      : fieldFromJson(field, given);
    if (oneof?.form === "whole") return { case: field.property, value };
    message[field.property] = value;
  }
  return message;
}

function fieldFromJson({ type, typeName = "", big, encoded }: FieldDescriptor, value: unknown): unknown {
  switch (type) {
    case "message": {
      const message = messageFromJson(typeName, value);
      return encoded ? apiMessageCodecs.get(typeName)!.encode(message) : message;
    }
    case "enum":
      return (
        enumDescriptors.get(typeName)!.values.find(({ name }) => name === value)?.number ?? Number(value)
      );
    case "bytes":
      return keyBytes(atob(String(value)));
    case "bool":
    case "string":
      return value;
    default:
      return big ? BigInt(String(value)) : Number(value);
  }
}
