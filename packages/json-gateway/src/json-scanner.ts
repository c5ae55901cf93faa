/**
 * Scans one JSON value that arrives in chunks. It checks the grammar and reports each token once.
 * It knows nothing about messages.
 *
 * Every byte is read once, and nesting needs no recursion, so the time is proportional to the size
 * for any input. Between two chunks, the scanner keeps the open brackets and the current token.
 * Both are limited.
 *
 * The messages for errors are upstream's. Permanent.
 */

import type { JsonToken, TokenKind } from "./json-token.ts";
import { JSON_DEPTH_MAX } from "./limits.ts";

/** Receives the tokens in order. The scanner's `JsonToken` has the current one. */
export interface TokenListener {
  onOpen(): void;
  onClose(): void;
  /** The name of an object's member. */
  onName(): void;
  onScalar(): void;
  /** Called instead of `onName` and `onScalar` if a string is not valid text. */
  onTextFault(reason: string): void;
}

/** What the scanner expects next. Within a token, it is a part of the token. */
const VALUE = 0;
const VALUE_OR_END = 1;
const NAME = 2;
const NAME_OR_END = 3;
const COLON = 4;
const COMMA_OR_END = 5;
const STRING = 6;
const ESCAPE = 7;
const HEX_DIGIT = 8;
const LITERAL = 9;
/**
 * Parts of a number: after the sign, after a leading zero, within the digits, after the point, and
 * so on.
 */
const MINUS = 10;
const ZERO = 11;
const WHOLE = 12;
const POINT = 13;
const FRACTION = 14;
const EXPONENT = 15;
const EXPONENT_SIGN = 16;
const EXPONENT_DIGITS = 17;
/** The value is complete. */
const WHOLE_VALUE = 18;
const MALFORMED = 19;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const NEWLINE = 0x0a;
const COMMA = 0x2c;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const NOTHING = Buffer.alloc(0);
/** Characters that can follow a backslash: "\/bfnrt */
const SHORT_ESCAPES = new Set([QUOTE, BACKSLASH, 0x2f, 0x62, 0x66, 0x6e, 0x72, 0x74]);

export class JsonScanner {
  /** Why the bytes are not valid JSON. */
  syntaxError: string | undefined;
  private next = VALUE;
  /** The open brackets, outermost first. True for an object. */
  private readonly open: boolean[] = [];
  private isName = false;
  private word = "";
  /** Number of characters read of the literal, or of digits of the escape. */
  private count = 0;

  private bytes: Buffer = NOTHING;
  private at = 0;
  private tokenFrom = 0;

  /** The memory of the open brackets. */
  get heldBytes(): number {
    return 8 * this.open.length;
  }
  private line = 1;
  /** The column of `bytes[i]` is `i - columnOrigin`. */
  private columnOrigin = -1;

  constructor(
    private readonly listener: TokenListener,
    private readonly token: JsonToken,
  ) {}

  get isWhole(): boolean {
    return this.next === WHOLE_VALUE;
  }

  /** Whether there was only white space so far. */
  get isEmpty(): boolean {
    return this.next === VALUE && this.open.length === 0;
  }

  /** Continues to scan. Returns the position after the value, or the end of the bytes. */
  read(bytes: Buffer, from: number): number {
    this.columnOrigin += from - this.at;
    this.bytes = bytes;
    this.at = from;
    this.tokenFrom = from;
    while (this.at < bytes.length && this.next < WHOLE_VALUE) this.step(bytes[this.at]!);
    if (this.next >= STRING && this.next < WHOLE_VALUE) this.token.addPart(bytes, this.tokenFrom, this.at);
    this.bytes = NOTHING;
    return this.at;
  }

  /** Called when no more bytes come. This ends a number at the top level. */
  end(): void {
    this.at = 0;
    this.tokenFrom = 0;
    if (this.open.length === 0 && canEndNumber(this.next)) this.endScalar();
  }

  private step(byte: number): void {
    if (this.next === STRING) return this.string();
    if (this.next > STRING) return this.inToken(byte);
    if (byte === 0x20 || byte === 0x0d || byte === 0x09) {
      this.at++;
    } else if (byte === NEWLINE) {
      this.line++;
      this.columnOrigin = this.at++;
    } else this.between(byte);
  }

  private between(byte: number): void {
    switch (this.next) {
      case VALUE_OR_END:
        return byte === CLOSE_LIST ? this.close() : this.value(byte);
      case VALUE:
        return this.value(byte);
      case NAME_OR_END:
        return byte === CLOSE_OBJECT ? this.close() : this.name(byte);
      case NAME:
        return this.name(byte);
      case COLON:
        return byte === 0x3a ? this.pass(VALUE) : this.fail("after object key");
      default:
        return this.afterValue(byte);
    }
  }

  private inToken(byte: number): void {
    switch (this.next) {
      case ESCAPE:
        return this.escape(byte);
      case HEX_DIGIT:
        return this.hexDigit(byte);
      case LITERAL:
        return this.literal(byte);
      default:
        return this.number(byte);
    }
  }

  private pass(next: number): void {
    this.at++;
    this.next = next;
  }

  private value(byte: number): void {
    switch (byte) {
      case OPEN_OBJECT:
        return this.openBracket("{", NAME_OR_END);
      case OPEN_LIST:
        return this.openBracket("[", VALUE_OR_END);
      case QUOTE:
        this.isName = false;
        return this.beginToken("string", STRING);
      case 0x74:
        return this.beginLiteral("true");
      case 0x66:
        return this.beginLiteral("false");
      case 0x6e:
        return this.beginLiteral("null");
      case 0x2d:
        return this.beginToken("number", MINUS);
      case 0x30:
        return this.beginToken("number", ZERO);
      default:
        return isDigit(byte) ? this.beginToken("number", WHOLE) : this.fail("looking for beginning of value");
    }
  }

  private name(byte: number): void {
    if (byte !== QUOTE) return this.fail("looking for beginning of object key string");
    this.isName = true;
    this.beginToken("string", STRING);
  }

  private beginToken(kind: TokenKind, next: number): void {
    if (this.isEmpty) this.beginPlaces();
    this.token.begin(kind, this.line, this.at - this.columnOrigin);
    this.tokenFrom = this.at;
    this.pass(next);
  }

  /** Lines and columns count from the start of the value. */
  private beginPlaces(): void {
    this.line = 1;
    this.columnOrigin = this.at - 1;
  }

  private beginLiteral(word: "true" | "false" | "null"): void {
    this.beginToken(word, LITERAL);
    this.word = word;
    this.count = 1;
  }

  private openBracket(bracket: "{" | "[", next: number): void {
    if (this.open.length === JSON_DEPTH_MAX) return this.fail("exceeded max depth");
    this.beginToken(bracket, next);
    this.token.finish(this.bytes, this.tokenFrom, this.at);
    this.open.push(bracket === "{");
    this.listener.onOpen();
  }

  private close(): void {
    this.open.pop();
    this.pass(this.open.length === 0 ? WHOLE_VALUE : COMMA_OR_END);
    this.listener.onClose();
  }

  private afterValue(byte: number): void {
    const inObject = this.open[this.open.length - 1]!;
    if (byte === COMMA) return this.pass(inObject ? NAME : VALUE);
    if (byte === (inObject ? CLOSE_OBJECT : CLOSE_LIST)) return this.close();
    this.fail(inObject ? "after object key:value pair" : "after array element");
  }

  private endScalar(): void {
    this.next = this.open.length === 0 ? WHOLE_VALUE : COMMA_OR_END;
    this.token.finish(this.bytes, this.tokenFrom, this.at);
    this.listener.onScalar();
  }

  /** Reads to the end of the string, to the next escape, or to the end of the bytes. */
  private string(): void {
    const { bytes, token } = this;
    let { at } = this;
    for (; at < bytes.length; at++) {
      const byte = bytes[at]!;
      if (byte === QUOTE || byte === BACKSLASH || byte < 0x20) break;
      if (byte < 0x80) continue;
      token.isAscii = false;
      if (byte < 0xc0) this.columnOrigin++; // This is not the first byte of its character.
    }
    this.at = at;
    if (at === bytes.length) return;
    if (bytes[at] === BACKSLASH) this.pass(ESCAPE);
    else if (bytes[at] === QUOTE) this.endString();
    else this.fail("in string literal");
  }

  private endString(): void {
    this.pass(COLON);
    if (!this.isName) this.next = this.open.length === 0 ? WHOLE_VALUE : COMMA_OR_END;
    this.token.finish(this.bytes, this.tokenFrom, this.at);
    const fault = this.token.textFault();
    if (fault !== undefined) this.listener.onTextFault(fault);
    else if (this.isName) this.listener.onName();
    else this.listener.onScalar();
  }

  private escape(byte: number): void {
    this.count = 0;
    if (byte === 0x75) return this.pass(HEX_DIGIT);
    if (!SHORT_ESCAPES.has(byte)) return this.fail("in string escape code");
    this.token.escapeExcess++;
    this.pass(STRING);
  }

  private hexDigit(byte: number): void {
    if (!isHexDigit(byte)) return this.fail("in \\u hexadecimal character escape");
    this.pass(HEX_DIGIT);
    if (++this.count < 4) return;
    this.token.escapeExcess += 5;
    this.token.hasUnicodeEscapes = true;
    this.next = STRING;
  }

  private literal(byte: number): void {
    const { word, count } = this;
    if (byte !== word.charCodeAt(count)) return this.fail(`in literal ${word} (expecting '${word[count]}')`);
    this.pass(LITERAL);
    if (++this.count === word.length) this.endScalar();
  }

  private number(byte: number): void {
    const next = isDigit(byte) ? afterDigit(this.next, byte) : afterSign(this.next, byte);
    if (next !== undefined) {
      this.pass(next);
      if (next === WHOLE || next === FRACTION || next === EXPONENT_DIGITS) this.passDigits();
      return;
    }
    if (canEndNumber(this.next)) return this.endScalar();
    if (this.next === MINUS) return this.fail("in numeric literal");
    if (this.next === POINT) return this.fail("after decimal point in numeric literal");
    this.fail("in exponent of numeric literal");
  }

  /**
   * Skips a run of digits in one loop. A step for each digit would delay other clients when there
   * are millions.
   */
  private passDigits(): void {
    const { bytes } = this;
    let { at } = this;
    while (at < bytes.length && isDigit(bytes[at]!)) at++;
    this.at = at;
  }

  private fail(where: string): void {
    this.syntaxError = `invalid character ${quotedByte(this.bytes[this.at]!)} ${where}`;
    this.next = MALFORMED;
  }
}

function isDigit(byte: number): boolean {
  return byte >= 0x30 && byte <= 0x39;
}

function isHexDigit(byte: number): boolean {
  const lower = byte | 0x20;
  return isDigit(byte) || (lower >= 0x61 && lower <= 0x66);
}

function canEndNumber(state: number): boolean {
  return state === ZERO || state === WHOLE || state === FRACTION || state === EXPONENT_DIGITS;
}

/** The state of a number after a digit. Undefined if the digit is not allowed. */
function afterDigit(state: number, digit: number): number | undefined {
  if (state === MINUS) return digit === 0x30 ? ZERO : WHOLE;
  if (state === ZERO) return undefined;
  if (state === WHOLE || state === FRACTION || state === EXPONENT_DIGITS) return state;
  return state === POINT ? FRACTION : EXPONENT_DIGITS;
}

/** The state of a number after a character that is not a digit. */
function afterSign(state: number, byte: number): number | undefined {
  const isWhole = state === ZERO || state === WHOLE;
  if (byte === 0x2e) return isWhole ? POINT : undefined;
  if (byte === 0x65 || byte === 0x45) return isWhole || state === FRACTION ? EXPONENT : undefined;
  return state === EXPONENT && (byte === 0x2b || byte === 0x2d) ? EXPONENT_SIGN : undefined;
}

const SHORT: Readonly<Record<number, string>> = {
  7: "\\a",
  8: "\\b",
  9: "\\t",
  10: "\\n",
  11: "\\v",
  12: "\\f",
  13: "\\r",
  39: "\\'",
  92: "\\\\",
};

/** Formats a byte as a character in single quotes. */
function quotedByte(byte: number): string {
  const short = SHORT[byte];
  if (short !== undefined) return `'${short}'`;
  const hex = byte.toString(16).padStart(2, "0");
  if (byte < 0x20 || byte === 0x7f) return `'\\x${hex}'`;
  return (byte >= 0x80 && byte <= 0xa0) || byte === 0xad ? `'\\u00${hex}'` : `'${String.fromCharCode(byte)}'`;
}
