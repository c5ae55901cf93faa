/**
 * JSON as tokens. Only white space is ever changed: parsing would round large numbers, drop
 * duplicate names, reorder numeric ones and rewrite escapes.
 */

const INDENT_MAX = 32;
/**
 * Matches a token and the white space before it. An unterminated string is a lone quotation mark.
 */
const TOKEN = /([ \t\r\n]*)("[^"\\]*(?:\\.[^"\\]*)*"|[^ \t\r\n{}[\],:"]+|[^ \t\r\n]|$)/g;

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** `text` must be valid. */
export function indentJson(text: string, unit = "  ", newLine = "\n"): string {
  let depth = 0;
  return respace(text, (previous, token) => {
    if (isOpening(previous)) depth++;
    if (isClosing(token)) depth--;
    const breaks = previous === "," || isOpening(previous) !== isClosing(token);
    return breaks ? newLine + unit.repeat(Math.min(depth, INDENT_MAX)) : previous === ":" ? " " : "";
  });
}

/**
 * The text to edit for valid JSON: as it is stored if it has several lines, and otherwise indented.
 */
export const editableJson = (stored: string) =>
  stored.trim().includes("\n") ? stored.trim() : indentJson(stored);

/** `edited` in the style of `stored`, unless that was laid out by hand. Both must be valid. */
export function restyleJson(edited: string, stored: string): string {
  const body = stored.trim();
  const [, newLine, unit] = /(\r?\n)([ \t]*)/.exec(body) ?? [];
  let styled = edited.trim();
  if (newLine === undefined) {
    if (indentJson(edited) === indentJson(body)) return stored;
    const gaps = new Map<string, string>();
    respace(body, (previous, token, gap) => {
      if (!gaps.has(placeOf(previous, token))) gaps.set(placeOf(previous, token), gap);
      return "";
    });
    const separator = gaps.get(":") ?? gaps.get(",") ?? "";
    for (const place of [":", ","]) gaps.set(place, gaps.get(place) ?? separator);
    styled = respace(edited, (previous, token) => gaps.get(placeOf(previous, token)) ?? "");
  } else if (indentJson(body, unit, newLine) === body) styled = indentJson(edited, unit, newLine);
  const start = stored.length - stored.trimStart().length;
  return stored.slice(0, start) + styled + stored.slice(start + body.length);
}

/** The position of the first wrong token, from 1. Browsers do not all report it. */
export function jsonErrorOf(text: string): { line: number; column: number } | undefined {
  if (isJson(text)) return undefined;
  const closers: string[] = [];
  let expected: "value" | "name" | "colon" | "comma" = "value";
  let [previous, offset] = ["", 0];
  for (const { 1: gap = "", 2: token = "", index } of text.matchAll(TOKEN)) {
    offset = token === "" ? index : index + gap.length;
    if (token === closers.at(-1) && (expected === "comma" || isOpening(previous))) {
      closers.pop();
      expected = "comma";
    } else if (expected === "value" && isOpening(token)) {
      closers.push(token === "{" ? "}" : "]");
      expected = token === "{" ? "name" : "value";
    } else if (expected === "value" && isJson(token)) expected = "comma";
    else if (expected === "name" && token[0] === '"' && isJson(token)) expected = "colon";
    else if (expected === "colon" && token === ":") expected = "value";
    else if (expected === "comma" && token === "," && closers.length > 0)
      expected = closers.at(-1) === "}" ? "name" : "value";
    else break;
    previous = token;
  }
  const lines = text.slice(0, offset).split("\n");
  return { line: lines.length, column: lines.at(-1)!.length + 1 };
}

/** Replaces the white space between tokens, and removes it around them. */
function respace(text: string, gapOf: (previous: string, token: string, gap: string) => string): string {
  let previous = "";
  return text.replace(TOKEN, (_, gap: string, token: string) => {
    const space = previous && token && gapOf(previous, token, gap);
    previous = token;
    return space + token;
  });
}

/** Gaps in the same place have the same style. */
function placeOf(previous: string, token: string): string {
  if (previous === "," || previous === ":") return previous;
  return (isOpening(previous) ? previous : "_") + (/^[\]},:]/.test(token) ? token : "_");
}

const isOpening = (token: string) => token === "{" || token === "[";
const isClosing = (token: string) => token === "}" || token === "]";
