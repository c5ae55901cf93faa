/**
 * Builds the protobuf message of a request from its JSON tokens. The result is the wire form,
 * because services expect bytes and 64-bit numbers stay exact.
 *
 * Unknown fields and unknown enum names are ignored. In text mode, bytes are given as text, or as
 * `{"base64": "..."}` if they are not text. After the first error, the remaining tokens are
 * ignored.
 */

import type { TokenListener } from "./json-scanner.ts";
import type { JsonToken, TextPosition } from "./json-token.ts";
import { NUMBER_CHARACTERS_MAX } from "./limits.ts";
import type { FieldPlan, MessagePlan } from "./message-plan.ts";
import { WireMessage } from "./wire-message.ts";

/** An open object or list whose contents are needed. */
type Context = MessageContext | ListContext | WrappedContext;

interface MessageContext {
  readonly kind: "message";
  readonly plan: MessagePlan;
  /** A bit for each field, by its index. */
  seenFields: number;
  seenOneof: string | undefined;
}

interface ListContext {
  readonly kind: "list";
  readonly field: FieldPlan;
}

/** `{"base64": "..."}` */
interface WrappedContext {
  readonly kind: "wrapped";
  readonly field: FieldPlan;
  readonly place: TextPosition;
  isGiven: boolean;
}

export class RequestBuilder implements TokenListener {
  readonly message: WireMessage;
  /** The client's error if the request does not match its message type. */
  schemaError: string | undefined;
  private readonly contexts: Context[] = [];
  /** The field whose value comes next. Undefined if the value is ignored. */
  private member: FieldPlan | undefined;
  /** The name of a oneof's member: its place, and how it was written. */
  private memberPlace: TextPosition = { line: 1, column: 1 };
  private memberName = "";
  /** How many objects and lists are open within an ignored value. */
  private skippedDepth = 0;

  /** `token` is the object in which the scanner puts each token. */
  constructor(
    private readonly plan: MessagePlan,
    private readonly textMode: boolean,
    private readonly token: JsonToken,
    messageBytesMax: number,
  ) {
    this.message = new WireMessage(messageBytesMax);
  }

  onName(): void {
    if (this.isOverlooked) return;
    const context = this.contexts[this.contexts.length - 1]!;
    if (context.kind === "message") this.beginMember(context);
    else if (context.kind === "wrapped" && (context.isGiven || this.token.text() !== "base64"))
      this.rejectWrapped(context);
  }

  onOpen(): void {
    if (this.skippedDepth > 0) this.skippedDepth++;
    if (this.isOverlooked) return;
    const context = this.contexts[this.contexts.length - 1];
    if (context === undefined) return this.openMessage(this.plan, undefined);
    if (context.kind === "wrapped") return this.rejectWrapped(context);
    if (context.kind === "list") return this.openValue(context.field);
    const { member } = this;
    if (member === undefined) this.skippedDepth = 1;
    else if (member.field.repeated) this.openList(member);
    else if (this.claimOneof(context, member)) this.openValue(member);
  }

  onClose(): void {
    if (this.skippedDepth > 0) this.skippedDepth--;
    else if (this.schemaError === undefined) this.closeContext(this.contexts.pop()!);
  }

  onScalar(): void {
    if (this.isOverlooked) return;
    const context = this.contexts[this.contexts.length - 1];
    if (context === undefined) return this.rejectToken();
    if (context.kind === "wrapped") return this.wrappedValue(context);
    if (context.kind === "list") return this.scalar(context.field);
    const { member } = this;
    if (member === undefined || this.token.kind === "null") return;
    if (member.field.repeated) this.rejectToken();
    else if (this.claimOneof(context, member)) this.scalar(member);
  }

  onTextFault(reason: string): void {
    if (this.schemaError === undefined) this.rejectSyntax(reason);
  }

  private get isOverlooked(): boolean {
    return this.skippedDepth > 0 || this.schemaError !== undefined;
  }

  // ---- objects and lists ------------------------------------------------------------------------

  private beginMember(context: MessageContext): void {
    const { token } = this;
    const member = context.plan.byName.get(token.text());
    this.member = member;
    if (member === undefined) return;
    const bit = 1 << member.index;
    if ((context.seenFields & bit) !== 0) return this.reject(`duplicate field ${token.quoted()}`, token);
    context.seenFields |= bit;
    if (member.field.oneof === undefined) return;
    this.memberPlace = { line: token.line, column: token.column };
    this.memberName = token.quoted();
  }

  /** Returns false if another member of the field's oneof was given too. */
  private claimOneof(context: MessageContext, { field }: FieldPlan): boolean {
    if (field.oneof === undefined) return true;
    if (context.seenOneof !== field.oneof) {
      context.seenOneof = field.oneof;
      return true;
    }
    const oneof = `${context.plan.descriptor.typeName}.${field.oneof}`;
    this.reject(`error parsing ${this.memberName}, oneof ${oneof} is already set`, this.memberPlace);
    return false;
  }

  /** `number` is that of the field with the message. Undefined for the request itself. */
  private openMessage(plan: MessagePlan, number: number | undefined): void {
    if (this.token.kind !== "{") return this.rejectToken();
    this.contexts.push({ kind: "message", plan, seenFields: 0, seenOneof: undefined });
    if (number !== undefined) this.message.beginInner(number);
  }

  private openList(field: FieldPlan): void {
    if (this.token.kind === "[") this.contexts.push({ kind: "list", field });
    else this.rejectToken();
  }

  private openValue(planned: FieldPlan): void {
    const { field, message } = planned;
    if (message !== undefined) return this.openMessage(message, field.number);
    const { kind, line, column } = this.token;
    const isWrapped = this.textMode && field.type === "bytes" && kind === "{";
    if (!isWrapped) return this.rejectValue(planned);
    this.contexts.push({ kind: "wrapped", field: planned, place: { line, column }, isGiven: false });
  }

  private closeContext(context: Context): void {
    if (context.kind === "wrapped" && !context.isGiven) this.rejectWrapped(context);
    if (context.kind === "message" && this.contexts.length > 0) this.message.endInner();
  }

  // ---- values -----------------------------------------------------------------------------------

  private scalar(planned: FieldPlan): void {
    switch (planned.field.type) {
      case "message":
        return this.rejectToken();
      case "enum":
        return this.enumValue(planned);
      case "bool":
        return this.bool(planned);
      case "string":
        return this.textValue(planned);
      case "bytes":
        return this.textMode ? this.textValue(planned) : this.base64(planned);
      default:
        return this.integer(planned, planned.field.type);
    }
  }

  private bool(planned: FieldPlan): void {
    const { kind } = this.token;
    if (kind !== "true" && kind !== "false") return this.rejectValue(planned);
    this.message.varint(planned.field.number, kind === "true" ? 1n : 0n);
  }

  private enumValue(planned: FieldPlan): void {
    if (this.token.kind === "number") return this.integer(planned, "int32");
    if (this.token.kind !== "string") return this.rejectValue(planned);
    const name = this.token.text();
    const value = planned.enumType?.values.find((it) => it.name === name);
    if (value !== undefined) this.message.varint(planned.field.number, BigInt(value.number));
  }

  /** Zero is written too, because it says which member of a oneof is set. */
  private integer(planned: FieldPlan, type: IntegerType): void {
    const { token } = this;
    const isNumber = token.kind === "number" || token.kind === "string";
    const value = isNumber ? integerOf(token.text(), type) : undefined;
    if (value === undefined) this.rejectValue(planned);
    else this.message.varint(planned.field.number, value);
  }

  private textValue(planned: FieldPlan): void {
    const { token, message } = this;
    const { number } = planned.field;
    if (token.kind !== "string") return this.rejectValue(planned);
    if (token.isCut) return message.omit(number, token.textLength);
    const text = token.text();
    message.bytes(number, Buffer.byteLength(text), (target, at) => target.write(text, at));
  }

  private base64(planned: FieldPlan): void {
    const { token, message } = this;
    const { number } = planned.field;
    if (token.kind === "string" && token.isCut) {
      return message.omit(number, base64Size(token.textLength, token.textTail));
    }
    const text = token.kind === "string" ? base64Text(token.text()) : undefined;
    let isBase64 = text !== undefined;
    if (text !== undefined) {
      message.bytes(number, text.size, (target, at) => {
        isBase64 = writeBase64(text, target, at);
      });
    }
    if (!isBase64) this.rejectValue(planned);
  }

  private wrappedValue(context: WrappedContext): void {
    context.isGiven = this.token.kind === "string";
    if (context.isGiven) this.base64(context.field);
    else this.rejectWrapped(context);
  }

  // ---- errors -----------------------------------------------------------------------------------

  private rejectToken(): void {
    this.rejectSyntax(`unexpected token ${this.token.quoted()}`);
  }

  private rejectValue({ field }: FieldPlan): void {
    this.reject(
      `invalid value for ${field.type} field ${field.jsonName}: ${this.token.quoted()}`,
      this.token,
    );
  }

  private rejectWrapped({ field: { field }, place }: WrappedContext): void {
    this.reject(`invalid value for ${field.type} field ${field.jsonName}: {`, place);
  }

  private rejectSyntax(reason: string): void {
    const { line, column } = this.token;
    this.schemaError = `proto: syntax error (line ${line}:${column}): ${reason}`;
  }

  private reject(reason: string, { line, column }: TextPosition): void {
    this.schemaError = `proto: (line ${line}:${column}): ${reason}`;
  }
}

// Base64 in requests: the standard or the URL alphabet, with complete padding or none, and with
// line breaks.

/**
 * Text with a valid length, padding and character set. Decoding shows whether every character is
 * valid.
 */
export interface Base64Text {
  readonly letters: string;
  /** Size of the decoded bytes. */
  readonly size: number;
}

/**
 * Returns undefined if the text cannot be base64. Because it can be long, it is searched with
 * native methods, not with regular expressions.
 */
function base64Text(text: string): Base64Text | undefined {
  const isPadded = text.length % 4 === 0;
  const letters = text.includes("\n") || text.includes("\r") ? text.replace(/[\r\n]/g, "") : text;
  if (letters.length % 4 === 1 || (isPadded && letters.length % 4 !== 0)) return undefined;
  const isUrl = letters.includes("-") || letters.includes("_");
  if (isUrl && (letters.includes("+") || letters.includes("/"))) return undefined;
  // The decoder uses only the low byte of a character, which could look like a letter.
  if (Buffer.byteLength(letters) !== letters.length) return undefined;
  return { letters, size: base64Size(letters.length, isPadded ? letters.slice(-2) : "") };
}

/** Size of the decoded bytes. `tail` contains the last two characters, which can be padding. */
function base64Size(length: number, tail: string): number {
  const padding = tail === "==" ? 2 : tail.endsWith("=") ? 1 : 0;
  return Math.floor(((length - padding) * 3) / 4);
}

/** Returns false if a character is invalid. */
function writeBase64({ letters, size }: Base64Text, target: Buffer, at: number): boolean {
  return target.write(letters, at, size, "base64") === size;
}

// Integers in all forms that JSON allows: `7`, `7.0`, `70e-1`.

export type IntegerType = "int32" | "int64" | "uint32" | "uint64";

const RANGES: Readonly<Record<IntegerType, readonly [lowest: bigint, highest: bigint]>> = {
  int32: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
  int64: [-(2n ** 63n), 2n ** 63n - 1n],
  uint64: [0n, 2n ** 64n - 1n],
};

/**
 * After a number in a string, upstream ignores characters that cannot belong to it: `"5,"` is
 * 5.
 */
const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?(?![-+.\w])/;
/** No 64-bit integer has this many digits. */
const EXPONENT_MAX = 40;

/** Returns undefined if the text is not an integer, is out of the type's range, or is too long. */
function integerOf(text: string, type: IntegerType): bigint | undefined {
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
