/**
 * Parses integers and booleans as Go's flag library does: a prefix can give the base, underscores
 * can separate digits, and the error texts are the same.
 */
import { err, ok, type ParseResult } from "@etcd-ts/base";

const TRUE = new Set(["1", "t", "T", "true", "TRUE", "True"]);
const FALSE = new Set(["0", "f", "F", "false", "FALSE", "False"]);

export function parseBool(text: string): boolean | undefined {
  if (TRUE.has(text)) return true;
  return FALSE.has(text) ? false : undefined;
}

const INTEGER =
  /^(?:0[xX]_?[\da-fA-F]+(?:_[\da-fA-F]+)*|0[bB]_?[01]+(?:_[01]+)*|0[oO]_?[0-7]+(?:_[0-7]+)*|0(?:_?[0-7]+)*|[1-9]\d*(?:_\d+)*)$/;

/**
 * Parses an integer in [lo, hi]. Values that a number cannot hold exactly become the nearest safe
 * one; no flag needs them.
 */
export function parseInteger(text: string, lo: bigint, hi: bigint): ParseResult<number> {
  const negative = text.startsWith("-");
  const digits = /^[-+]/.test(text) ? text.slice(1) : text;
  const unsigned = lo === 0n;
  if (!INTEGER.test(digits) || (unsigned && digits !== text)) return err("parse error");
  const size = BigInt(plain(digits));
  const value = negative ? -size : size;
  if (value < lo || value > hi) return err("value out of range");
  return ok(clampToSafe(value));
}

/** Parses decimal digits only. The error texts are those of Go's `strconv`. */
export function parseDecimal(text: string, hi: bigint): ParseResult<number> {
  const named = `strconv.ParseUint: parsing ${JSON.stringify(text)}:`;
  if (!/^\d+$/.test(text)) return err(`${named} invalid syntax`);
  const value = BigInt(text);
  return value > hi ? err(`${named} value out of range`) : ok(clampToSafe(value));
}

/** Removes underscores, and gives octal numbers JavaScript's prefix. */
function plain(digits: string): string {
  return digits.replaceAll("_", "").replace(/^0(?=[0-7])/, "0o");
}

export function clampToSafe(value: bigint): number {
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) return Number.MAX_SAFE_INTEGER;
  if (value < BigInt(Number.MIN_SAFE_INTEGER)) return Number.MIN_SAFE_INTEGER;
  return Number(value);
}
