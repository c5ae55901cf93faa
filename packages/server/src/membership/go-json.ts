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
 * The first alternative of the pattern skips strings, so that only numbers outside of strings are
 * changed.
 */
export function parseGoJson(text: string): unknown {
  const quoted = text.replace(/"(?:[^"\\]|\\.)*"|-?\d{16,}(?![\d.eE])/g, (token) =>
    token.startsWith('"') ? token : `"${BIGINT_MARK}${token}"`,
  );
  return JSON.parse(quoted, (_key, value: unknown) =>
    typeof value === "string" && value.startsWith(BIGINT_MARK)
      ? BigInt(value.slice(BIGINT_MARK.length))
      : value,
  );
}

/** A private-use character, with which no text of upstream begins. */
const BIGINT_MARK = "\u{f0000}";

/** Converts an integer of parsed JSON to a 64-bit id. Undefined if it is not one. */
export function idOf(value: unknown): bigint | undefined {
  if (typeof value === "bigint") return value;
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0 ? BigInt(value) : undefined;
}
