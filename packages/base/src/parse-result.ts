/**
 * The result of parsing a value: the value, or the reason why the text is invalid, worded for
 * users.
 */

export type ParseResult<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly reason: string };

export function ok<T>(value: T): ParseResult<T> {
  return { ok: true, value };
}

export function err(reason: string): { readonly ok: false; readonly reason: string } {
  return { ok: false, reason };
}
