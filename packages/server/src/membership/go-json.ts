/**
 * JSON in upstream's form, for buckets and log entries: no white space, keys in a fixed order,
 * `<`, `>`, `&`, U+2028 and U+2029 escaped, and 64-bit ids as plain numbers. Ids are never
 * converted to doubles.
 */

/** Writes a JSON string with upstream's escapes. */
export function goJsonString(text: string): string {
  return JSON.stringify(text).replace(
    /[<>&\u2028\u2029]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Writes a list of strings. `null` is a list that was never set. */
export function goJsonStrings(texts: readonly string[] | null): string {
  return texts === null ? "null" : `[${texts.map(goJsonString).join(",")}]`;
}

/**
 * Parses JSON that can contain integers above 2^53. An integer of more than 15 digits becomes a
 * `bigint`; everything else is parsed by `JSON.parse`.
 *
 * `JSON.parse` would round such an integer, so it gets each number's index in a list instead.
 */
export function parseGoJson(text: string): unknown {
  const numbers: (number | bigint)[] = [];
  const indexed = text.replace(STRING_OR_NUMBER, (token) => {
    if (token.startsWith('"')) return token;
    numbers.push(/^-?\d{16,}$/.test(token) ? BigInt(token) : Number(token));
    // The spaces keep a malformed number such as 05 malformed.
    return ` ${numbers.length - 1} `;
  });
  return JSON.parse(indexed, (_key, value: unknown) => (typeof value === "number" ? numbers[value] : value));
}

/** Strings match too, so that the digits in them are skipped. */
const STRING_OR_NUMBER = /"(?:[^"\\]|\\.)*"|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/g;

/** Converts an integer of parsed JSON to a 64-bit id. Undefined if it is not one. */
export function idOf(value: unknown): bigint | undefined {
  if (typeof value === "bigint") return value;
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0 ? BigInt(value) : undefined;
}
