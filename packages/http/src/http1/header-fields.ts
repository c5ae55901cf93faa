/**
 * Lines `name: value`, in a request's head or after a chunked body, up to the empty line. A line
 * that begins with a blank continues the previous one.
 *
 * So a field is only checked when the next line has arrived.
 */

import { HEAD_FIELDS } from "./limits.ts";
import { BAD_REQUEST, HEAD_TOO_LARGE, type Rejection } from "./rejection.ts";

const NO_TOKEN = /[^!#$%&'*+\-.^_`|~\dA-Za-z]/;
/** A name that contains a blank, usually before the colon, gets a different error text. */
const NO_TOKEN_OR_BLANK = /[^!#$%&'*+\-.^_`|~\dA-Za-z ]/;
const CONTROL = /[^\t\x20-\x7e\x80-\xff]/;

export type LineOutcome = "more" | "end" | Rejection;

export class HeaderFields {
  /** Name, value, name, value, ...; names as sent. */
  readonly list: string[] = [];
  private unfinished: string | undefined;

  /** `line` is without its line end. */
  add(line: string): LineOutcome {
    if (isContinuation(line)) {
      if (this.unfinished === undefined) return BAD_REQUEST;
      this.unfinished += ` ${trimBlanks(line)}`;
      return "more";
    }
    const rejection = this.finish();
    if (rejection !== undefined) return rejection;
    if (line === "") return "end";
    if (!line.includes(":")) return BAD_REQUEST;
    this.unfinished = trimBlanks(line);
    return "more";
  }

  private finish(): Rejection | undefined {
    const field = this.unfinished;
    if (field === undefined) return undefined;
    this.unfinished = undefined;
    const colon = field.indexOf(":");
    const name = field.slice(0, colon);
    if (name === "" || NO_TOKEN_OR_BLANK.test(name) || CONTROL.test(field)) return BAD_REQUEST;
    if (this.list.length >= 2 * HEAD_FIELDS) return HEAD_TOO_LARGE;
    this.list.push(name, trimBlanks(field.slice(colon + 1)));
    return undefined;
  }
}

export function isToken(text: string): boolean {
  return text !== "" && !NO_TOKEN.test(text);
}

/** The first value of a field. `name` must be in lower case. */
export function firstValue(fields: readonly string[], name: string): string | undefined {
  for (let i = 0; i < fields.length; i += 2) if (isNamed(fields[i]!, name)) return fields[i + 1];
  return undefined;
}

export function allValues(fields: readonly string[], name: string): string[] {
  const values: string[] = [];
  for (let i = 0; i < fields.length; i += 2) if (isNamed(fields[i]!, name)) values.push(fields[i + 1]!);
  return values;
}

/** Whether a comma-separated list contains `word`, which must be in lower case. */
export function hasWord(list: string, word: string): boolean {
  const text = list.toLowerCase();
  for (let at = text.indexOf(word); at >= 0; at = text.indexOf(word, at + 1)) {
    let before = at - 1;
    let behind = at + word.length;
    while (isBlank(text.charCodeAt(before))) before--;
    while (isBlank(text.charCodeAt(behind))) behind++;
    if ((before < 0 || text[before] === ",") && (behind >= text.length || text[behind] === ",")) return true;
  }
  return false;
}

function isNamed(text: string, lowerCase: string): boolean {
  return text.length === lowerCase.length && text.toLowerCase() === lowerCase;
}

function isContinuation(line: string): boolean {
  return isBlank(line.charCodeAt(0));
}

/** Removes blanks and tabs at both ends. A regular expression would take quadratic time. */
export function trimBlanks(text: string): string {
  let start = 0;
  while (isBlank(text.charCodeAt(start))) start++;
  return trimTrailingBlanks(text.slice(start));
}

export function trimTrailingBlanks(text: string): string {
  let end = text.length;
  while (isBlank(text.charCodeAt(end - 1))) end--;
  return text.slice(0, end);
}

function isBlank(code: number): boolean {
  return code === 0x20 || code === 0x09;
}
