/** Keys, ranges of keys, and the notation in which people read and type arbitrary bytes. */

import { keyBytes, keyString, strictUtf8String, utf8Bytes } from "@etcd-ts/base";

/** One character for each byte, so that string comparison is etcd's order. */
export type Key = string;
/** A range of keys that includes `from` and excludes `to`. */
export type Span = readonly [from: Key, to: Key];

/** Greater than every key. */
export const END: Key = "\u0100";
export const EVERYTHING: Span = ["\0", END];

export const keySpan = (key: Key): Span => [key, `${key}\0`];

export function prefixSpan(prefix: Key): Span {
  let last = prefix.length - 1;
  while (prefix[last] === "\xff") last--;
  return [
    prefix || "\0",
    last < 0 ? END : prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1),
  ];
}

export function encodeSpan([from, to]: Span) {
  return { key: keyBytes(from), rangeEnd: keyBytes(to === END ? "\0" : to === `${from}\0` ? "" : to) };
}

export function decodeSpan({ key, rangeEnd }: { key: Uint8Array; rangeEnd: Uint8Array }): Span {
  const [from, to] = [keyString(key), keyString(rangeEnd)];
  return to === "" ? keySpan(from) : [from || "\0", to === "\0" ? END : to];
}

/** The result is sorted, and its spans do not touch. */
export function union(spans: readonly Span[]): Span[] {
  const merged: [Key, Key][] = [];
  for (const [from, to] of spans.toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    const last = merged.at(-1);
    if (last === undefined || last[1] < from) merged.push([from, to]);
    else if (last[1] < to) last[1] = to;
  }
  return merged;
}

export function intersect(spans: readonly Span[], [low, high]: Span): Span[] {
  return spans
    .map(([from, to]): Span => [from > low ? from : low, to < high ? to : high])
    .filter(([from, to]) => from < to);
}

export const contains = (spans: readonly Span[], key: Key) =>
  spans.some(([from, to]) => from <= key && key < to);

const NOT_PLAIN = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]|\\| $/g;
const INVISIBLE = /[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/u;

export const hexByte = (byte: number) => byte.toString(16).padStart(2, "0");

/** Text in which invalid and invisible bytes are `\xNN`, and a backslash is doubled. */
export function formatKey(key: Key): string {
  return key.replace(NOT_PLAIN, (match) => {
    if (match === "\\") return "\\\\";
    const text = match.length > 1 ? strictUtf8String(keyBytes(match)) : undefined;
    if (text !== undefined && !INVISIBLE.test(text)) return text;
    return Array.from(match, (byte) => `\\x${hexByte(byte.charCodeAt(0))}`).join("");
  });
}

/** The inverse of {@link formatKey}. Any other backslash stands for itself. */
export function parseKey(text: string): Key {
  return keyString(utf8Bytes(text)).replace(/\\(?:\\|x([\da-fA-F]{2}))/g, (_, hex?: string) =>
    hex === undefined ? "\\" : String.fromCharCode(Number.parseInt(hex, 16)),
  );
}

/** Shortens a key for display, because it can have a megabyte. */
export const shortKey = (key: Key) =>
  key.length > 300 ? `${formatKey(key.slice(0, 300))}…` : formatKey(key);

/**
 * The child of `prefix` that leads to `key`, if that is a prefix itself. A leading slash is part of
 * the first name, so the tree starts at `/registry/` and not at `/`.
 */
export function childPrefix(prefix: Key, key: Key): Key | undefined {
  const slash = key.indexOf("/", prefix.length || 1);
  return slash < 0 ? undefined : key.slice(0, slash + 1);
}

export const parentPrefix = (key: Key): Key => key.slice(0, key.lastIndexOf("/") + 1).replace(/^\/$/, "");

/** The longest prefix of all keys that is empty or ends with a slash. */
export function sharedPrefix(keys: readonly Key[]): Key {
  const [first = ""] = keys;
  let length = first.length;
  for (const key of keys) {
    let same = 0;
    while (same < length && key[same] === first[same]) same++;
    length = same;
  }
  return first.slice(0, first.slice(0, length).lastIndexOf("/") + 1);
}
