/** Integers in all forms that JSON allows: `7`, `7.0`, `70e-1`. */

import { NUMBER_CHARACTERS_MAX } from "./limits.ts";

export type IntegerType = "int32" | "int64" | "uint32" | "uint64";

const RANGES: Readonly<Record<IntegerType, readonly [lowest: bigint, highest: bigint]>> = {
  int32: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
  int64: [-(2n ** 63n), 2n ** 63n - 1n],
  uint64: [0n, 2n ** 64n - 1n],
};

/**
 * After a number in a string, the original ignores characters that cannot belong to it: `"5,"` is
 * 5.
 */
const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?(?![-+.\w])/;
/** No 64-bit integer has this many digits. */
const EXPONENT_MAX = 40;

/** Returns undefined if the text is not an integer, is out of the type's range, or is too long. */
export function integerOf(text: string, type: IntegerType): bigint | undefined {
  const isPlain = text.length <= NUMBER_CHARACTERS_MAX && text.trim() === text;
  const match = isPlain ? NUMBER.exec(text) : null;
  if (match === null) return undefined;
  const [, sign, whole = "", fraction = "", exponentText = "0"] = match;
  let digits = (whole + fraction).replace(/^0+/, "");
  if (digits === "") return 0n;
  const exponent = Number(exponentText) - fraction.length;
  if (exponent > EXPONENT_MAX) return undefined;
  if (exponent < 0) {
    const cut = Math.max(digits.length + exponent, 0);
    if (/[1-9]/.test(digits.slice(cut))) return undefined;
    digits = digits.slice(0, cut) || "0";
  } else digits += "0".repeat(exponent);
  const value = BigInt(`${sign}${digits}`);
  const [lowest, highest] = RANGES[type];
  return value < lowest || value > highest ? undefined : value;
}
