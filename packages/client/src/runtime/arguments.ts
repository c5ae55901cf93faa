/**
 * Run-time checks of arguments, for callers without a type checker. A misspelled option is an
 * error too: ignoring `prefx` or `leese` would silently select other keys or keep a key forever.
 */

import { losslessBytes, losslessString } from "@etcd-ts/proto";

/** A description of the accepted values, and the test for them. */
export type Rule = readonly [
  expected: string,
  accepts: (value: unknown) => boolean,
  asOption?: "rejects undefined",
];
export type Rules = Readonly<Record<string, Rule>>;

/** Unlike `instanceof`, this accepts arrays of another realm, such as Jest's sandbox. */
export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === "Uint8Array";
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !ArrayBuffer.isView(value);
}

/** Like `typeof`, but with the names of built-in classes, such as `Promise`. */
export function typeName(value: unknown): string {
  if (typeof value !== "object") return typeof value;
  const tag = Object.prototype.toString.call(value);
  return tag === "[object Object]" ? "object" : tag.slice("[object ".length, -1);
}

/** A lone surrogate has no UTF-8 encoding; different strings would become the same key. */
const isText = (value: unknown) => typeof value === "string" && !/\p{Surrogate}/u.test(value);
const isId = (value: unknown) => typeof value === "bigint" && value >= -(2n ** 63n) && value < 2n ** 64n;

export const STRING: Rule = ["a well-formed string", isText];
export const BYTES: Rule = ["a Uint8Array", isBytes];
export const TEXT_OR_BYTES: Rule = ["a well-formed string or a Uint8Array", (v) => isText(v) || isBytes(v)];
/** Also accepts the `key` of an entry that is not UTF-8. */
export const KEY: Rule = [
  TEXT_OR_BYTES[0],
  (v) => TEXT_OR_BYTES[1](v) || (typeof v === "string" && losslessString(losslessBytes(v)) === v),
];
export const BOOLEAN: Rule = ["a boolean", (v) => typeof v === "boolean"];
export const FUNCTION: Rule = ["a function", (v) => typeof v === "function"];
/** Excludes a Promise, RegExp or Map, which would pass as an object without any options. */
export const OBJECT: Rule = ["an object", (v) => typeName(v) === "object"];
export const ARRAY: Rule = ["an array", Array.isArray];
export const INTEGER: Rule = ["an integer", Number.isInteger];
export const POSITIVE: Rule = ["a positive integer", (v) => Number.isSafeInteger(v) && Number(v) > 0];
export const DURATION: Rule = ["a positive number of milliseconds", (v) => typeof v === "number" && v > 0];
export const ID: Rule = ["a 64-bit bigint", isId];
export const SIGNAL: Rule = ["an AbortSignal", (v) => isObject(v) && typeof v.aborted === "boolean"];

export const REQUEST_RULES: Rules = { timeoutMs: DURATION, signal: SIGNAL };

export function oneOf(...choices: readonly string[]): Rule {
  return [`one of "${choices.join('", "')}"`, (value) => choices.some((choice) => choice === value)];
}

/**
 * Returns `value`, or throws a TypeError. The message never quotes a string: it may be a secret.
 */
export function check<T>(name: string, value: T, rule: Rule): T {
  if (rule[1](value)) return value;
  const actual = value === null || typeof value === "number" ? String(value) : typeName(value);
  throw new TypeError(`${name} must be ${rule[0]}; received ${actual}`);
}

/** Returns `options`, or throws a TypeError. Most options count as absent if undefined. */
export function checkOptions<T extends object>(options: T, rules: Rules): T {
  if (!OBJECT[1](options))
    throw new TypeError(
      `options must be { ${Object.keys(rules).join(", ")} }; received ${typeName(options)}`,
    );
  for (const name in options) {
    if (!Object.hasOwn(rules, name))
      throw new TypeError(`unknown option "${name}"; expected one of: ${Object.keys(rules).join(", ")}`);
    const rule = rules[name]!;
    if (options[name] !== undefined || rule[2]) check(name, options[name], rule);
  }
  return options;
}
