/**
 * Turns a partial request into a complete message. The generated encoders trust their input, and
 * would store a string key as zero bytes, so every field is checked against its descriptor here.
 */

import { apiMessageCodecs, apiMessageDescriptors, type Codec, type FieldDescriptor } from "@etcd-ts/proto";
import { ARRAY, BOOLEAN, BYTES, check, ID, INTEGER, OBJECT, type Rule } from "../runtime/arguments.ts";

/** A protocol message in which any field, at any depth, may be omitted. */
export type PartialMessage<T> = T extends Uint8Array
  ? Uint8Array
  : T extends readonly (infer Item)[]
    ? readonly PartialMessage<Item>[]
    : T extends object
      ? { readonly [Field in keyof T]?: PartialMessage<T[Field]> | undefined }
      : T;

type Fields = Record<string, unknown>;

const SCALAR_RULES: Partial<Record<FieldDescriptor["type"], Rule>> = {
  bool: BOOLEAN,
  bytes: BYTES,
  string: ["a string", (value) => typeof value === "string"],
};

/** Throws a TypeError for an unknown field or a value of the wrong type. */
export function completeMessage<T>(codec: Codec<T>, partial: unknown): T {
  const { typeName } = codec;
  const descriptor = apiMessageDescriptors.get(typeName);
  const given = check(typeName, partial, OBJECT) as Fields;
  if (descriptor === undefined) return codec.create(given as Partial<T>);
  const { fields, oneof } = descriptor;
  const message = codec.create() as Fields;
  const isUnion = oneof?.form === "whole";
  const selector = isUnion ? "case" : oneof?.property;
  for (const name in given) {
    const value = given[name];
    if (value === undefined) continue;
    const property = name === selector ? value : isUnion && name === "value" ? given.case : name;
    const field = fields.find((candidate) => candidate.property === property);
    if (field === undefined || !(name in message))
      throw new TypeError(`${typeName} has no field "${String(property)}"`);
    if (name === selector) message[name] = value;
    else if (!field.repeated) message[name] = completeField(field, value);
    else message[name] = (check(name, value, ARRAY) as unknown[]).map((item) => completeField(field, item));
    // The encoder skips a member of a oneof that is not selected.
    if (field.oneof !== undefined && selector !== undefined && !(selector in given)) message[selector] = name;
  }
  return message as T;
}

function completeField({ type, typeName, property, big, encoded }: FieldDescriptor, value: unknown): unknown {
  if (type === "message" && !encoded) return completeMessage(apiMessageCodecs.get(typeName!)!, value);
  return check(property, value, encoded ? BYTES : big ? ID : (SCALAR_RULES[type] ?? INTEGER));
}
