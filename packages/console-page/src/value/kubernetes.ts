/**
 * Decodes what kube-apiserver stores: `k8s\0`, then an envelope with the kind and the object.
 *
 * A row of the schema lists a message's fields in the order of their numbers. A field is its JSON
 * name (empty if inlined), a mark, and its type: a scalar, or the index of a row. The marks are `*`
 * for a list, `%` for a map, `?` if the zero value is omitted, and `:` otherwise.
 */

import { keyString, strictUtf8String, utf8String } from "@etcd-ts/base";
import { type WireValue, wireFields } from "@etcd-ts/proto";
import { KINDS, MESSAGES } from "../gen/kubernetes-schema.ts";
import { isJson } from "./json.ts";

type Fields = Record<string, unknown>;

const UNKNOWN_DEPTH_MAX = 16;
const NOTHING = new Uint8Array();

/** Fields that the schema lacks appear as `#NUMBER`. Throws if the value is malformed. */
export function decodeKubernetes(value: Uint8Array): Fields {
  const envelope = new Map(wireFields(value.subarray(4)));
  const type = decodeMessage(envelope.get(1) ?? NOTHING, "apiVersion:string kind:string");
  const metadataOnly = MESSAGES[Number(KINDS["v1/Pod"])]!.split(" ")[0]!;
  const row = MESSAGES[Number(KINDS[`${type.apiVersion}/${type.kind}`])] ?? metadataOnly;
  return { ...type, ...decodeMessage(envelope.get(2) ?? NOTHING, row) };
}

function decodeMessage(bytes: WireValue, row: string, depth = 0): Fields {
  const slots = row.split(" ");
  const result: Fields = {};
  for (const [number, wire] of wireFields(bytes)) {
    const [, name = `#${number}`, mark = "*", type] =
      /^(.*)([*%?:])(\w+)$/.exec(slots[number - 1] ?? "") ?? [];
    if (mark === "%") {
      const { key, value } = decodeMessage(wire, `key:string value:${type}`);
      result[name] ??= Object.create(null);
      (result[name] as Fields)[String(key)] = value;
      continue;
    }
    const value = type === undefined ? decodeUnknown(wire, depth) : decodeValue(wire, type);
    if (mark === "*") {
      result[name] ??= [];
      (result[name] as unknown[]).push(value);
    } else if (name === "") Object.assign(result, value);
    else if (value || mark !== "?") result[name] = value;
  }
  return result;
}

function decodeValue(wire: WireValue, type: string): unknown {
  if (typeof wire === "bigint") return type === "bool" ? wire !== 0n : wire;
  switch (type) {
    case "string":
      return utf8String(wire);
    case "bytes":
      return btoa(keyString(wire));
    case "Quantity":
      return decodeMessage(wire, "text:string").text;
    case "IntOrString": {
      const { isText, number, text } = decodeMessage(wire, "isText:bool number:int32 text:string");
      return isText ? text : number;
    }
    case "Time":
    case "MicroTime": {
      const { seconds, nanos = 0 } = decodeMessage(wire, "seconds:int64 nanos:int32");
      const fraction = type === "Time" ? "" : `.${String(nanos).padStart(9, "0").slice(0, 6)}`;
      return seconds === undefined
        ? null
        : new Date(Number(seconds) * 1000).toISOString().replace(".000", fraction);
    }
    case "FieldsV1":
    case "RawExtension": {
      const text = String(decodeMessage(wire, "text:string").text ?? "null");
      return isJson(text) ? JSON.parse(text) : text;
    }
    default:
      return decodeMessage(wire, MESSAGES[Number(type)] ?? "");
  }
}

function decodeUnknown(wire: WireValue, depth: number): unknown {
  if (typeof wire === "bigint") return wire;
  const text = strictUtf8String(wire);
  if (text !== undefined && !/\p{Cc}/u.test(text)) return text;
  try {
    if (depth < UNKNOWN_DEPTH_MAX) return decodeMessage(wire, "", depth + 1);
  } catch {
    // It is not a message.
  }
  return text ?? btoa(keyString(wire));
}
