/** Parses the value of a flag. The error texts are those of Go's flag library, which users know. */

import { err, ok, type ParseResult, parseDuration } from "@etcd-ts/base";
import { parseBool, parseInteger } from "../values/number.ts";
import type { FlagKind, FlagValue } from "./flag-table.ts";

const INT64_MIN = -(2n ** 63n);
const INT64_MAX = 2n ** 63n - 1n;
const UINT64_MAX = 2n ** 64n - 1n;

export function parseFlagValue(kind: FlagKind, text: string): ParseResult<FlagValue> {
  switch (kind) {
    case "string":
      return ok(text);
    case "strings":
      return parseList(text);
    case "bool": {
      const value = parseBool(text);
      return value === undefined ? err(`strconv.ParseBool: ${syntax(text)}`) : ok(value);
    }
    case "uint":
      return parseIntegerFlag("ParseUint", text, 0n, UINT64_MAX);
    case "int":
      return parseIntegerFlag("ParseInt", text, INT64_MIN, INT64_MAX);
    case "duration":
      return parseDuration(text);
  }
}

function parseIntegerFlag(name: string, text: string, lo: bigint, hi: bigint): ParseResult<number> {
  const value = parseInteger(text, lo, hi);
  if (value.ok) return value;
  const reason = value.reason === "parse error" ? "invalid syntax" : value.reason;
  return err(`strconv.${name}: parsing ${JSON.stringify(text)}: ${reason}`);
}

function syntax(text: string): string {
  return `parsing ${JSON.stringify(text)}: invalid syntax`;
}

const ITEM = /"((?:[^"]|"")*)"(?=,|$)|([^",]*)(?=,|$)/y;
const QUOTED = /"(?:[^"]|"")*"?/y;

/**
 * Lists separated by commas, as one record of CSV: an item can stand in double quotes, as it does
 * when a variable comes from a file that keeps its quotes. The error texts are those of Go's
 * `encoding/csv`.
 */
export function parseList(text: string): ParseResult<readonly string[]> {
  if (text === "") return ok([]);
  const items: string[] = [];
  for (let at = 0; at <= text.length; at = ITEM.lastIndex + 1) {
    ITEM.lastIndex = at;
    const found = ITEM.exec(text);
    if (found === null) return err(reasonFor(text, at));
    items.push(found[1]?.replaceAll('""', '"') ?? found[2]!);
  }
  return ok(items);
}

/** Why the item that begins at `at` is invalid. */
function reasonFor(text: string, at: number): string {
  if (text[at] !== '"') return `${place(text, text.indexOf('"', at))}: bare " in non-quoted-field`;
  QUOTED.lastIndex = at;
  QUOTED.test(text);
  const isClosed = QUOTED.lastIndex < text.length;
  const end = isClosed ? QUOTED.lastIndex - 1 : text.length;
  return `${place(text, end)}: extraneous or missing " in quoted-field`;
}

function place(text: string, index: number): string {
  return `parse error on line 1, column ${Buffer.byteLength(text.slice(0, index)) + 1}`;
}
