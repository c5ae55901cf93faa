/**
 * One request and its response, for a handler.
 *
 * The response is either sent whole (`respond`), or begun and written in chunks (`begin`, `write`,
 * `end`). It leaves when the body of the request has ended: many clients send everything before
 * they read, and only then is it known whether the connection can serve another request. It leaves
 * at once if the connection ends after it anyway, or if the client has asked whether to send the
 * body.
 *
 * It is allowed to respond to a client that is gone, and has no effect.
 */

import type { Socket } from "node:net";
import { assert, type ByteAccount } from "@etcd-ts/base";
import type { InputGate } from "@etcd-ts/transport";
import type { BodyEvent } from "./chunked-body.ts";
import { DirectBody } from "./direct-body.ts";
import { UNREAD_BODY_BYTES } from "./limits.ts";
import type { RequestHead } from "./request-head.ts";
import {
  CONTINUE,
  encodeChunk,
  encodeHead,
  endsWithConnection,
  hasBody,
  isChunked,
  LAST_CHUNK,
  type ResponseConstraints,
  type ResponseField,
  type ResponseHead,
} from "./response-head.ts";

/** Receives a body chunk by chunk. */
export interface BodyListener {
  /** The bytes may be kept, but they keep the whole chunk alive: copy what lives long. */
  onData(bytes: Buffer): void;
  onEnd(): void;
  /** The body was cut off or is malformed. Nothing follows. */
  onBroken(reason: string): void;
}

/** A socket that has changed its protocol. */
export interface TakenSocket {
  /** Paused and without listeners. Add yours, then call `resume`. */
  readonly socket: Socket;
  /** Bytes that arrived after the request. */
  readonly firstBytes: Buffer;
}

/** The connection, as its request sees it. */
export interface RequestTransport {
  readonly socket: Socket;
  readonly gate: InputGate | undefined;
  readonly account: ByteAccount;
  /** Bytes written that the system has not accepted yet. */
  readonly queuedBytes: number;
  /** No further request will be served. */
  readonly isDraining: boolean;
  /** How much of the body is still to come, if known. */
  readonly bodyLeft: number | undefined;
  send(parts: readonly Uint8Array[]): void;
  /** Call when the request wants its body, or is finished. */
  onChange(): void;
  hijack(): TakenSocket;
}

/** `write` returns false above this. */
const HIGH_WATER_BYTES = 64 * 1024;
const CLOSE = /^close$/i;

export class ServedRequest {
  /** Set by the handler. Called if the client leaves before the response has ended. */
  onDisconnect: () => void = ignore;
  /** Set by the handler. Called when fewer bytes wait to leave than before. */
  onDrain: () => void = ignore;
  gone = false;
  /**
   * Set by the handler if the response lasts until the client leaves, so that a stop does not wait
   * for it.
   */
  openEnded = false;
  /** Whether the connection will serve another request after this one. */
  persistent: boolean;
  private listener: BodyListener | undefined;
  private bodyPaused = false;
  private bodyEnded = false;
  private response: ResponseHead | undefined;
  private headSent = false;
  private ended = false;
  /** Parts of the response that leave together with its head. */
  private waiting: Uint8Array[] = [];
  private waitingBytes = 0;
  /** Body bytes that arrived without a reader; the response waits for the end of the body. */
  private unreadBytes = 0;

  constructor(
    readonly head: RequestHead,
    private readonly transport: RequestTransport,
  ) {
    this.persistent = head.persistent;
  }

  /**
   * Counts the memory that the client makes the process hold. A handler adds what it holds itself.
   */
  get account(): ByteAccount {
    return this.transport.account;
  }

  get gate(): InputGate | undefined {
    return this.transport.gate;
  }

  get socket(): Socket {
    return this.transport.socket;
  }

  /** Bytes of the response that have not left this process. */
  get queuedBytes(): number {
    return this.transport.queuedBytes + this.waitingBytes;
  }

  /** The response is complete and on its way, so the connection can continue or end. */
  get isThrough(): boolean {
    return this.ended && this.headSent && (this.bodyEnded || !this.persistent);
  }

  /** The client can do nothing until the handler responds or resumes the body. */
  get waitsForHandler(): boolean {
    return this.response === undefined && (this.bodyEnded || this.bodyPaused);
  }

  get wantsBody(): boolean {
    if (this.bodyEnded || this.isThrough) return false;
    return this.response !== undefined || (this.listener !== undefined && !this.bodyPaused);
  }

  /** Whether the request is complete, and nothing of a response has been written. */
  get isAwaitingHandler(): boolean {
    return this.bodyEnded && !this.headSent;
  }

  receiveBody(listener: BodyListener): void {
    if (this.gone || this.ended) return;
    if (this.bodyEnded) return listener.onEnd();
    this.listener = listener;
    if (this.head.expectation === "continue" && !this.headSent) this.transport.send([CONTINUE]);
    this.transport.onChange();
  }

  pauseBody(): void {
    this.bodyPaused = true;
  }

  resumeBody(): void {
    if (!this.bodyPaused) return;
    this.bodyPaused = false;
    this.transport.onChange();
  }

  respond(status: number, fields: readonly ResponseField[], body: string | Uint8Array): void {
    if (this.gone || this.ended) return;
    const bytes = bytesOf(body);
    this.response = responseHead(status, fields, bytes.length);
    if (this.hasBody && bytes.length > 0) this.put([bytes]);
    this.finish();
  }

  begin(status: number, fields: readonly ResponseField[]): void {
    if (this.gone || this.ended) return;
    this.response = responseHead(status, fields, undefined);
    this.sendWhenFree();
  }

  /** Sends a chunk. Returns false if more than a buffer's worth waits to leave. */
  write(chunk: string | Uint8Array): boolean {
    if (this.gone || this.ended) return true;
    assert(this.response !== undefined, "the head of a response comes before its body");
    const bytes = bytesOf(chunk);
    if (bytes.length > 0 && this.hasBody) this.put(this.isChunked ? encodeChunk(bytes) : [bytes]);
    return this.queuedBytes <= HIGH_WATER_BYTES;
  }

  /** Undefined unless the head of a chunked response has been sent. */
  directBody(): DirectBody | undefined {
    return this.headSent && this.isChunked ? new DirectBody(this.socket, this.account) : undefined;
  }

  end(): void {
    if (this.gone || this.ended) return;
    assert(this.response !== undefined, "a response has a head");
    if (this.isChunked) this.put([LAST_CHUNK]);
    this.finish();
  }

  /**
   * Hijacks the socket in place of a response, to change its protocol. `account` lives as long as
   * the socket.
   */
  hijack(): TakenSocket {
    assert(this.response === undefined, "a request gets a response or is hijacked");
    return this.transport.hijack();
  }

  // ---- called by the connection -----------------------------------------------------------------

  onBody(event: BodyEvent): void {
    if (event.kind === "data") return this.onData(event.bytes);
    this.bodyEnded = true;
    if (event.kind === "broken") this.persistent = false;
    if (this.response !== undefined) this.sendHead();
    if (event.kind === "end") this.listener?.onEnd();
    else this.listener?.onBroken(event.reason);
  }

  /** Sends an error for a failed handler. Returns false if a response has begun. */
  fail(): boolean {
    if (this.gone || this.response !== undefined) return false;
    this.persistent = false;
    this.respond(500, [["Content-Type", "text/plain; charset=utf-8"]], "internal error\n");
    return true;
  }

  /** Called when the connection is lost. */
  leave(): void {
    if (this.gone) return;
    this.gone = true;
    this.waiting = [];
    if (!this.isThrough) this.onDisconnect();
  }

  // ---- internal ---------------------------------------------------------------------------------

  private get terms(): ResponseConstraints {
    const { isHttp10, method } = this.head;
    return { isHttp10, isHeadOnly: method === "HEAD", persistent: this.persistent };
  }

  private get isChunked(): boolean {
    return isChunked(this.response!, this.terms);
  }

  private get hasBody(): boolean {
    return this.head.method !== "HEAD" && hasBody(this.response!.status);
  }

  private onData(bytes: Buffer): void {
    if (this.response !== undefined && !this.headSent) {
      this.unreadBytes += bytes.length;
      if (this.unreadBytes > UNREAD_BODY_BYTES) this.abandonBody();
    }
    this.listener?.onData(bytes);
  }

  private finish(): void {
    this.ended = true;
    this.listener = undefined;
    this.sendWhenFree();
    this.transport.onChange();
  }

  private put(parts: readonly Uint8Array[]): void {
    if (this.headSent) return this.transport.send(parts);
    this.waiting.push(...parts);
    const bytes = sizeOf(parts);
    this.waitingBytes += bytes;
    this.account.hold(bytes);
  }

  private sendWhenFree(): void {
    if (this.headSent) return;
    if (this.bodyEnded || !this.persistent || this.transport.isDraining) return this.sendHead();
    const expectsContinue = this.head.expectation === "continue";
    if (expectsContinue || (this.transport.bodyLeft ?? 0) >= UNREAD_BODY_BYTES) this.abandonBody();
  }

  /** The response does not wait for the body, so no other request can follow. */
  private abandonBody(): void {
    this.persistent = false;
    this.sendHead();
  }

  private sendHead(): void {
    if (this.headSent) return;
    const response = this.response!;
    const requestsClose = response.fields.some(([name, value]) => name === "Connection" && CLOSE.test(value));
    if (requestsClose || this.transport.isDraining || endsWithConnection(response, this.terms))
      this.persistent = false;
    this.headSent = true;
    const parts = [Buffer.from(encodeHead(response, this.terms)), ...this.waiting];
    this.account.release(this.waitingBytes);
    this.waiting = [];
    this.waitingBytes = 0;
    this.transport.send(parts);
  }
}

function responseHead(
  status: number,
  fields: readonly ResponseField[],
  length: number | undefined,
): ResponseHead {
  return { status, fields, length };
}

function bytesOf(text: string | Uint8Array): Uint8Array {
  return typeof text === "string" ? Buffer.from(text) : text;
}

function sizeOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, part) => sum + part.length, 0);
}

function ignore(): void {}
