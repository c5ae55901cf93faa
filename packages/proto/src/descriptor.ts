/**
 * Message types as data, for the JSON gateway, the printers of the tools, and the checks of the
 * storage version. Generated from the `.proto` files (`gen/descriptors.ts`).
 */

export type ScalarType = "bool" | "bytes" | "int32" | "int64" | "string" | "uint32" | "uint64";

export interface FieldDescriptor {
  /** The declared name, which is also the name in the gateway's JSON. */
  readonly name: string;
  /** Lower camel case by protobuf's rule. The gateway accepts this name too. */
  readonly jsonName: string;
  /** Property of the TypeScript message. */
  readonly property: string;
  readonly number: number;
  readonly type: ScalarType | "message" | "enum";
  /** Full name of the message or enum type. */
  readonly typeName?: string;
  readonly repeated?: true;
  /** Declared name of the oneof. */
  readonly oneof?: string;
  /** A 64-bit integer held as `bigint`. Others are `number`. */
  readonly big?: true;
  /** A message that is kept in its encoded form. */
  readonly encoded?: true;
  /** proto2: `undefined` if absent. */
  readonly nullable?: true;
  /** Release of etcd that introduced the field, if later than its message. */
  readonly since?: string;
}

export interface MessageDescriptor {
  readonly typeName: string;
  readonly fields: readonly FieldDescriptor[];
  /**
   * How a message with a oneof is represented. `whole`: the message is `{ case, value }`. `flat`:
   * the members are properties, and one more property, named for the oneof, holds the name of the
   * member that is set.
   */
  readonly oneof?: { readonly form: "whole" | "flat"; readonly property: string };
  readonly since?: string;
}

export interface EnumDescriptor {
  readonly typeName: string;
  readonly values: readonly { readonly name: string; readonly number: number; readonly since?: string }[];
  readonly since?: string;
}

/** Fills in the names that follow from the declared one, which keeps the client's bundle small. */
export function field(
  name: string,
  number: number,
  type: FieldDescriptor["type"],
  rest?: Partial<FieldDescriptor>,
): FieldDescriptor {
  const jsonName = lowerCamelCase(name);
  return { name, jsonName, property: jsonName, number, type, ...rest };
}

/** Protobuf's rule for JSON names. */
export function lowerCamelCase(name: string): string {
  return name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
}

export function byTypeName<T extends { readonly typeName: string }>(
  ...lists: (readonly T[])[]
): ReadonlyMap<string, T> {
  return new Map(lists.flat().map((item) => [item.typeName, item]));
}
