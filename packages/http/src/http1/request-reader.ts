/**
 * Reads requests from the bytes of a connection, one at a time. It only turns bytes into events,
 * which do not depend on how the bytes were cut.
 *
 * A request gives `head`, then `data` as the body arrives, then `end`. Instead of a head there can
 * be `rejected`, and instead of an end `broken`; nothing follows these two. The caller of `next`
 * decides when the next request begins. Until then its bytes wait here.
 */

import { InputBuffer } from "@etcd-ts/base";
import { type BodyEvent, CHUNK_BYTES, ChunkedBody, trimCarriageReturn } from "./chunked-body.ts";
import { HEAD_BYTES } from "./limits.ts";
import { BAD_REQUEST, HEAD_TOO_LARGE, type Rejection } from "./rejection.ts";
import { HeadParser, isRejection, type RequestHead } from "./request-head.ts";

export type RequestEvent =
  | { readonly kind: "head"; readonly head: RequestHead }
  | { readonly kind: "rejected"; readonly rejection: Rejection }
  | BodyEvent;

const RETURN = 0x0d;
const NEWLINE = 0x0a;
/** Fewer bytes after a response are ignored: some small clients send an extra NUL or newline. */
const REQUEST_BYTES_MIN = 4;
/** Memory of a line, in addition to its characters as name and value. */
const LINE_HELD_BYTES = 100;

type Phase = "before" | "head" | "sized body" | "chunked body" | "over";

export class RequestReader {
  private readonly input = new InputBuffer();
  private phase: Phase = "before";
  private ended = false;
  /** Method of the previous request, if there was one. */
  private lastMethod: string | undefined;
  /** Parses the present head. */
  private parser: HeadParser | undefined;
  private headBytesLeft = HEAD_BYTES;
  /** Memory of the head's lines, which lasts until the request is served. */
  private headHeldBytes = 0;
  private bodyBytesLeft = 0;
  private chunks: ChunkedBody | undefined;

  /** Memory that the reader and the last head hold. */
  get heldBytes(): number {
    return this.input.heldBytes + this.headHeldBytes;
  }

  /** Call when the last request was served. */
  forgetHead(): void {
    this.headHeldBytes = 0;
  }

  /** Nothing of a request has arrived. */
  get isIdle(): boolean {
    if (this.phase === "before") return this.input.length < this.bytesToBegin;
    return this.phase === "head" && this.headBytesLeft === HEAD_BYTES && this.input.length === 0;
  }

  /** How much of the body is still to come. Undefined if the client did not say. */
  get bodyLeft(): number | undefined {
    return this.phase === "chunked body" ? undefined : this.bodyBytesLeft;
  }

  add(chunk: Buffer): void {
    this.input.append(chunk);
  }

  /** Call when the client will send no more. */
  end(): void {
    this.ended = true;
  }

  /** Returns undefined if more input is needed, or if no more is wanted. */
  next(): RequestEvent | undefined {
    if (this.phase === "before") {
      const hasBegun = this.begin();
      if (!hasBegun) return undefined;
    }
    const event = this.read();
    if (event !== undefined) {
      this.follow(event);
      return event;
    }
    return this.ended && this.phase !== "over" && !this.isIdle ? this.cutOff() : undefined;
  }

  /** Returns the unread bytes after the last request, for the new owner of the connection. */
  takeRest(): Buffer {
    return this.input.take(this.input.length);
  }

  private get bytesToBegin(): number {
    return this.lastMethod === undefined ? 1 : REQUEST_BYTES_MIN;
  }

  private begin(): boolean {
    if (this.isIdle) return false;
    if (this.lastMethod === "POST") this.skipNewlines();
    this.phase = "head";
    this.parser = new HeadParser();
    this.headBytesLeft = HEAD_BYTES;
    return true;
  }

  /** Old clients send an extra empty line after a body. */
  private skipNewlines(): void {
    let count = 0;
    while (count < REQUEST_BYTES_MIN && isLineEnd(this.input.at(count))) count++;
    this.input.skip(count);
  }

  private read(): RequestEvent | undefined {
    switch (this.phase) {
      case "head":
        return this.readHead();
      case "sized body":
        return this.readBody();
      case "chunked body":
        return this.chunks!.next(this.input);
      default:
        return undefined;
    }
  }

  private readHead(): RequestEvent | undefined {
    const parser = this.parser!;
    for (;;) {
      const line = this.input.takeLine();
      if (line === undefined)
        return this.input.length >= this.headBytesLeft ? rejected(HEAD_TOO_LARGE) : undefined;
      this.headBytesLeft -= line.length + 1;
      if (this.headBytesLeft < 0) return rejected(HEAD_TOO_LARGE);
      this.headHeldBytes += line.length + LINE_HELD_BYTES;
      const outcome = parser.add(trimCarriageReturn(line));
      if (outcome !== undefined)
        return isRejection(outcome) ? rejected(outcome) : { kind: "head", head: outcome };
    }
  }

  private readBody(): RequestEvent | undefined {
    if (this.bodyBytesLeft === 0) return { kind: "end" };
    if (this.input.length === 0) return undefined;
    const bytes = this.input.take(Math.min(this.bodyBytesLeft, CHUNK_BYTES));
    this.bodyBytesLeft -= bytes.length;
    return { kind: "data", bytes };
  }

  /** Enters the phase that the event leads to. */
  private follow(event: RequestEvent): void {
    switch (event.kind) {
      case "head":
        return this.beginBody(event.head);
      case "data":
        return;
      case "end":
        this.phase = "before";
        return;
      case "rejected":
      case "broken":
        this.phase = "over";
        this.parser = undefined;
        this.forgetHead();
        this.input.clear();
    }
  }

  private beginBody({ method, framing }: RequestHead): void {
    this.lastMethod = method;
    this.parser = undefined;
    this.phase = framing.kind === "chunked" ? "chunked body" : "sized body";
    if (framing.kind === "chunked") this.chunks = new ChunkedBody();
    else this.bodyBytesLeft = framing.bytes;
  }

  private cutOff(): RequestEvent {
    const event: RequestEvent =
      this.phase === "head" ? rejected(BAD_REQUEST) : { kind: "broken", reason: "unexpected EOF" };
    this.follow(event);
    return event;
  }
}

function rejected(rejection: Rejection): RequestEvent {
  return { kind: "rejected", rejection };
}

function isLineEnd(byte: number): boolean {
  return byte === RETURN || byte === NEWLINE;
}
