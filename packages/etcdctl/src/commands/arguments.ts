/** Parses arguments like upstream, with its error messages. */

import { prefixEnd, ZERO } from "@etcd-ts/client";
import { CommandError, EXIT_BAD_ARGUMENTS } from "@etcd-ts/command-line";
import { wordBytes } from "../input/word-bytes.ts";

const INT64_MAX = 2n ** 63n - 1n;

export function badArguments(text: string): CommandError {
  return new CommandError(EXIT_BAD_ARGUMENTS, text);
}

/** Returns the number, or the reason in the words of Go's `strconv.ParseInt`. */
export function parseHex(text: string, name: "ParseInt" | "ParseUint"): bigint | string {
  const makeError = (reason: string) => `strconv.${name}: parsing ${JSON.stringify(text)}: ${reason}`;
  const [, sign = "", digits] = /^([-+]?)([\da-f]+)$/i.exec(text) ?? [];
  if (digits === undefined || (name === "ParseUint" && sign !== "")) return makeError("invalid syntax");
  const value = BigInt(`${sign === "-" ? "-" : ""}1`) * BigInt(`0x${digits}`);
  const [lo, hi] = name === "ParseInt" ? [-INT64_MAX - 1n, INT64_MAX] : [0n, 2n ** 64n - 1n];
  return value < lo || value > hi ? makeError("value out of range") : value;
}

export function leaseId(text: string): bigint {
  return parseHexId(text, "ParseInt", "bad lease ID arg");
}

export function memberId(text: string): bigint {
  return parseHexId(text, "ParseUint", "bad member ID arg");
}

export function parseHexId(text: string, name: "ParseInt" | "ParseUint", what: string): bigint {
  const value = parseHex(text, name);
  if (typeof value === "string") throw badArguments(`${what} (${value}), expecting ID in Hex`);
  return value;
}

/** The range of keys given by KEY, RANGE_END and two flags. */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

export interface RangeFlags {
  readonly prefix: boolean;
  readonly fromKey: boolean;
}

export function keyRange(args: readonly string[], { prefix, fromKey }: RangeFlags): KeyRange {
  const key = wordBytes(args[0]!);
  if (prefix || fromKey) {
    if (key.length === 0) return { key: ZERO, rangeEnd: ZERO };
    return { key, rangeEnd: fromKey ? ZERO : prefixEnd(key) };
  }
  return { key, rangeEnd: wordBytes(args[1] ?? "") };
}

/** Checks that `get` and `del` share. */
export function checkRangeArguments(args: readonly string[], { prefix, fromKey }: RangeFlags): void {
  if (prefix && fromKey)
    throw badArguments("`--prefix` and `--from-key` cannot be set at the same time, choose one");
  if ((prefix || fromKey) && args.length > 1)
    throw badArguments("too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
}
