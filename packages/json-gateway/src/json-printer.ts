/**
 * Prints a protobuf message as JSON. Fields have their declared names, 64-bit numbers are strings,
 * bytes are base64, enums are names, and default values are left out. In text mode, bytes that are
 * valid UTF-8 are printed as text, and others as `{"base64": "..."}`.
 *
 * The text is produced in chunks of limited length, each one when it is requested. This requires
 * that the fields come in the order of their declaration; all services send them so.
 */

import { isUtf8 } from "node:buffer";
import { asBuffer, assert, escapeForHtml } from "@etcd-ts/base";
import { CHUNK_CHARACTERS } from "./limits.ts";
import type { FieldPlan, MessagePlan } from "./message-plan.ts";

export interface PrintForm {
  readonly plan: MessagePlan;
  /** Whether bytes are printed as text. */
  readonly textMode: boolean;
  /** Whether the text must be safe within HTML. */
  readonly htmlSafe: boolean;
  /** The text before the response. `after` is the text behind it. */
  readonly before: string;
  readonly after: string;
}

/** A message that is being printed. */
interface Frame {
  readonly plan: MessagePlan;
  /** Its end in the whole response. */
  readonly end: number;
  /** Index of the last printed field. −1: none. */
  lastField: number;
  /** Whether this field is a list that is still open. */
  inList: boolean;
}

/** Bytes that are too long for one chunk. */
interface LongValue {
  readonly bytes: Buffer;
  readonly isText: boolean;
  /** The text after the value. */
  readonly closing: string;
  at: number;
}

/** Three bytes become four characters of base64. */
const SLICE_BYTES = (CHUNK_CHARACTERS / 4) * 3;
const VARINT = 0;
const BYTES = 2;

export class JsonPrinter {
  isDone = false;
  private readonly form: PrintForm;
  private readonly source: PartReader;
  private readonly outer: Frame[] = [];
  private frame: Frame;
  private long: LongValue | undefined;
  private isBegun = false;

  constructor(form: PrintForm, parts: readonly Uint8Array[]) {
    this.form = form;
    this.source = new PartReader(parts);
    this.frame = { plan: form.plan, end: this.source.length, lastField: -1, inList: false };
  }

  /** How many bytes of the response are not printed yet. */
  get heldBytes(): number {
    return this.source.length - this.source.position;
  }

  /** Returns the next chunk: about `CHUNK_CHARACTERS` long, or the rest. */
  next(): string {
    let json = this.isBegun ? "" : `${this.form.before}{`;
    this.isBegun = true;
    while (!this.isDone && json.length < CHUNK_CHARACTERS) {
      json += this.long === undefined ? this.field() : this.sliceOf(this.long);
    }
    return json;
  }

  /**
   * Prints the next field, or the end of the message. For an inner message it prints only the
   * beginning.
   */
  private field(): string {
    const { source, frame } = this;
    if (source.position === frame.end) return this.endMessage();
    const tag = Number(source.varint());
    const planned = frame.plan.byNumber.get(tag >>> 3);
    if ((tag & 7) === VARINT) {
      const value = source.varint();
      if (planned === undefined || (value === 0 && planned.field.oneof === undefined)) return "";
      return this.label(planned) + scalarText(planned, value);
    }
    assert((tag & 7) === BYTES, "responses hold varints and bytes only");
    const length = Number(source.varint());
    if (planned === undefined || (length === 0 && hasDefault(planned))) {
      source.take(length);
      return "";
    }
    return this.label(planned) + this.lengthDelimited(planned, length);
  }

  private label({ index, label, field }: FieldPlan): string {
    const { frame } = this;
    if (index === frame.lastField && frame.inList) return ",";
    assert(index > frame.lastField, "fields come in the order of their declaration");
    const before = frame.inList ? "]," : frame.lastField < 0 ? "" : ",";
    frame.lastField = index;
    frame.inList = field.repeated === true;
    return frame.inList ? `${before}${label}[` : before + label;
  }

  private endMessage(): string {
    const closing = this.frame.inList ? "]}" : "}";
    const outer = this.outer.pop();
    this.isDone = outer === undefined;
    if (outer === undefined) return closing + this.form.after;
    this.frame = outer;
    return closing;
  }

  private lengthDelimited(planned: FieldPlan, length: number): string {
    const { type } = planned.field;
    if (type === "message") return this.beginMessage(planned.message!, length);
    if (type !== "string" && type !== "bytes") return this.packed(planned, length);
    const bytes = this.source.take(length);
    if (type === "string") return this.quote(bytes.utf8Slice(0, length));
    const isText = this.form.textMode && isUtf8(bytes);
    const [opening, closing] = this.form.textMode && !isText ? ['{"base64":"', '"}'] : ['"', '"'];
    if (length > SLICE_BYTES) {
      this.long = { bytes, isText, closing, at: 0 };
      return opening;
    }
    return isText ? this.quote(bytes.utf8Slice(0, length)) : opening + bytes.toString("base64") + closing;
  }

  private packed(planned: FieldPlan, length: number): string {
    const values = [];
    for (const end = this.source.position + length; this.source.position < end; )
      values.push(scalarText(planned, this.source.varint()));
    return values.join();
  }

  private beginMessage(plan: MessagePlan, length: number): string {
    this.outer.push(this.frame);
    this.frame = { plan, end: this.source.position + length, lastField: -1, inList: false };
    return "{";
  }

  private sliceOf(long: LongValue): string {
    const { bytes, isText, at } = long;
    long.at = Math.min(at + SLICE_BYTES, bytes.length);
    // Do not split a character.
    while (isText && (bytes[long.at]! & 0xc0) === 0x80) long.at--;
    const text = isText
      ? this.quote(bytes.utf8Slice(at, long.at)).slice(1, -1)
      : bytes.toString("base64", at, long.at);
    if (long.at < bytes.length) return text;
    this.long = undefined;
    return text + long.closing;
  }

  private quote(text: string): string {
    const quoted = JSON.stringify(text);
    return this.form.htmlSafe ? escapeForHtml(quoted) : quoted;
  }
}

/** Whether an empty value of the field is left out. */
function hasDefault({ field }: FieldPlan): boolean {
  return field.type !== "message" && field.oneof === undefined && !field.repeated;
}

function scalarText({ field, enumType }: FieldPlan, value: number | bigint): string {
  switch (field.type) {
    case "bool":
      return value === 0 ? "false" : "true";
    case "enum": {
      const number = Number(BigInt.asIntN(32, BigInt(value)));
      const name = enumType?.values.find((it) => it.number === number)?.name;
      return name === undefined ? String(number) : `"${name}"`;
    }
    case "int64":
      return `"${typeof value === "number" ? value : BigInt.asIntN(64, value)}"`;
    case "uint64":
      return `"${value}"`;
    case "int32":
      return String(BigInt.asIntN(32, BigInt(value)));
    default:
      return String(value);
  }
}

const NOTHING = Buffer.alloc(0);
/** The first bytes of a varint, whose value is exact as a number. */
const LOW_BYTES = 7;
const LOW_BITS = 49n;

/**
 * Reads protobuf from several parts of memory as if they were one. Parts that have been read are
 * released, so a long response frees its memory while it is sent.
 */
class PartReader {
  /** Number of bytes that were read. */
  position = 0;
  readonly length: number;
  private readonly parts: Uint8Array[];
  private nextPart = 0;
  private part: Buffer = NOTHING;
  private at = 0;

  constructor(parts: readonly Uint8Array[]) {
    this.parts = parts.slice();
    let length = 0;
    for (const part of parts) length += part.length;
    this.length = length;
  }

  /** Returns a number if that is exact. */
  varint(): number | bigint {
    let value = 0;
    let scale = 1;
    for (let i = 0; i < LOW_BYTES; i++) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
      scale *= 128;
    }
    return this.wideVarint(value);
  }

  /** Returns the next bytes. Copies them only if they are in several parts. */
  take(length: number): Buffer {
    if (this.at === this.part.length && length > 0) this.proceed();
    const end = this.at + length;
    if (end > this.part.length) return this.gather(length);
    const bytes = this.part.subarray(this.at, end);
    this.at = end;
    this.position += length;
    return bytes;
  }

  private byte(): number {
    if (this.at === this.part.length) this.proceed();
    this.position++;
    return this.part[this.at++]!;
  }

  private wideVarint(low: number): bigint {
    let high = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.byte();
      high += (byte & 0x7f) * scale;
      if (byte < 0x80) return BigInt.asUintN(64, (BigInt(high) << LOW_BITS) | BigInt(low));
    }
  }

  private gather(length: number): Buffer {
    assert(length <= this.length - this.position, "a field ends within its message");
    const bytes = Buffer.allocUnsafe(length);
    for (let filled = 0; filled < length; ) {
      if (this.at === this.part.length) this.proceed();
      const count = this.part.copy(bytes, filled, this.at, this.at + length - filled);
      this.at += count;
      this.position += count;
      filled += count;
    }
    return bytes;
  }

  private proceed(): void {
    do {
      assert(this.nextPart < this.parts.length, "a message ends within its parts");
      this.part = asBuffer(this.parts[this.nextPart]!);
      this.parts[this.nextPart++] = NOTHING;
    } while (this.part.length === 0);
    this.at = 0;
  }
}
