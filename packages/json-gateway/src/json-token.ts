/**
 * The text of one JSON token. If it came in one chunk, this is a view of the chunk; otherwise it is
 * a copy. Of a string longer than `stringBytesMax`, and of a number that is too long to be valid,
 * only the length, the beginning and the end are kept.
 */

import { isUtf8 } from "node:buffer";
import { NUMBER_CHARACTERS_MAX, QUOTED_BYTES_MAX } from "./limits.ts";

declare global {
  interface String {
    /**
     * Whether there is no unpaired surrogate. All supported versions of Node have this method, but
     * the type definitions of ES2023 do not.
     */
    isWellFormed(): boolean;
  }
}

export type TokenKind = "{" | "[" | "string" | "number" | "true" | "false" | "null";

const FIRST_COPY_BYTES = 1024;
/** How much of a long token's end is kept: the padding of base64 and the closing quote. */
const TAIL_CHARACTERS = 3;
const LONE_SURROGATE = /[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/;
const NOTHING = Buffer.alloc(0);

/** A position in the text. Line and column start at 1, and columns count characters. */
export interface TextPosition {
  readonly line: number;
  readonly column: number;
}

export class JsonToken implements TextPosition {
  kind: TokenKind = "null";
  /** The position at which the token begins. */
  line = 1;
  column = 1;
  /** The token's length in bytes, including quotes and escapes. */
  length = 0;
  isAscii = true;
  /** By how much its escapes are longer than their ASCII characters. */
  escapeExcess = 0;
  hasUnicodeEscapes = false;
  /** How much of the current token is kept. */
  private bytesMax = 0;
  /** The token is `bytes[start, end)`. */
  private bytes: Buffer = NOTHING;
  private start = 0;
  private end = 0;
  private copy: Buffer = NOTHING;
  private copied = 0;
  private tail = "";

  constructor(private readonly stringBytesMax: number) {}

  /** The size of the token's copy, if it has one. */
  get heldBytes(): number {
    return this.copy.length;
  }

  get isCut(): boolean {
    return this.length > this.bytesMax;
  }

  begin(kind: TokenKind, line: number, column: number): void {
    this.kind = kind;
    this.bytesMax = kind === "number" ? NUMBER_CHARACTERS_MAX : this.stringBytesMax;
    this.line = line;
    this.column = column;
    this.length = 0;
    this.isAscii = true;
    this.escapeExcess = 0;
    this.hasUnicodeEscapes = false;
    this.copied = 0;
    this.tail = "";
  }

  /** Adds a part that ends with its chunk. The next chunk continues the token. */
  addPart(bytes: Buffer, from: number, to: number): void {
    this.length += to - from;
    const taken = Math.min(to - from, this.bytesMax - this.copied);
    this.reserve(taken);
    bytes.copy(this.copy, this.copied, from, from + taken);
    this.copied += taken;
    const tailFrom = Math.max(from, to - TAIL_CHARACTERS);
    this.tail = (this.tail + bytes.latin1Slice(tailFrom, to)).slice(-TAIL_CHARACTERS);
  }

  /** Adds the last part, which is usually the only one. */
  finish(bytes: Buffer, from: number, to: number): void {
    if (this.length === 0 && to - from <= this.bytesMax) {
      this.length = to - from;
      this.bytes = bytes;
      this.start = from;
      this.end = to;
      return;
    }
    this.addPart(bytes, from, to);
    this.bytes = this.copy;
    this.start = 0;
    this.end = this.copied;
  }

  /**
   * The reason why a valid JSON string is not valid text. Undefined if the token is too long to be
   * checked.
   */
  textFault(): string | undefined {
    if (this.isCut) return undefined;
    if (!this.isAscii && !isUtf8(this.bytes.subarray(this.start, this.end))) return "invalid UTF-8 in string";
    if (!this.hasUnicodeEscapes) return undefined;
    const text = this.text();
    const lone = text.isWellFormed() ? null : LONE_SURROGATE.exec(text);
    if (lone === null) return undefined;
    const written = `\\u${lone[0].charCodeAt(0).toString(16)}`;
    return `invalid escape code ${JSON.stringify(written)} in string`;
  }

  /** The decoded string, or the text of a number or literal. Empty if the token was too long. */
  text(): string {
    const { bytes, start, end } = this;
    if (this.isCut) return "";
    if (this.kind !== "string") return bytes.latin1Slice(start, end);
    if (this.escapeExcess > 0) return JSON.parse(bytes.utf8Slice(start, end));
    return this.isAscii ? bytes.latin1Slice(start + 1, end - 1) : bytes.utf8Slice(start + 1, end - 1);
  }

  /** Number of characters of an ASCII string, also of a long one. */
  get textLength(): number {
    return this.length - this.escapeExcess - 2;
  }

  /** The last two characters of a long string. */
  get textTail(): string {
    return this.tail.slice(0, -1);
  }

  /** The token as it was written, for an error message. Only the beginning if it is long. */
  quoted(): string {
    const end = Math.min(this.end, this.start + QUOTED_BYTES_MAX);
    return this.bytes.utf8Slice(this.start, end) + (this.length > QUOTED_BYTES_MAX ? "..." : "");
  }

  private reserve(count: number): void {
    const needed = this.copied + count;
    if (needed <= this.copy.length) return;
    const size = Math.max(needed, Math.min(this.copy.length * 2, this.bytesMax), FIRST_COPY_BYTES);
    const grown = Buffer.allocUnsafe(size);
    this.copy.copy(grown, 0, 0, this.copied);
    this.copy = grown;
  }
}
