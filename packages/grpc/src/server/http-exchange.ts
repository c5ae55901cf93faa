/**
 * A request over HTTP/2 that is not gRPC: an HTTP handler gets head and body, and sends a response.
 * Flow control is the same as for calls. The body is delivered as it arrives.
 */

import { assert, type ByteAccount } from "@etcd-ts/base";
import { ErrorCode } from "../http2/frame.ts";
import { appendCopy } from "../http2/held-data.ts";
import { Http2Stream, OPEN_ENDED_SHED_BYTES } from "../http2/stream.ts";
import type { RequestHead } from "./request-head.ts";
import type { CallConnection } from "./stream.ts";
import type { HttpRequest, HttpRequestHandler, Metadata, Peer } from "./types.ts";

export class HttpExchange extends Http2Stream implements HttpRequest {
  declare readonly connection: CallConnection;
  readonly head: RequestHead;
  onData: (bytes: Buffer) => void = ignore;
  onEnd: () => void = ignore;
  onCancel: () => void = ignore;
  onDrain: () => void = ignore;
  openEnded = false;
  private headSent = false;
  /** The response has no body, even if the handler writes one. */
  private bodyless: boolean;
  private finished = false;
  private paused = false;
  private endSeen = false;
  private held: Buffer[] = [];
  private needsDrain = false;
  private writing = false;
  /** How much of the announced body has not arrived yet. */
  private missingBytes: number;
  private ownAccount: ByteAccount | undefined = undefined;

  constructor(connection: CallConnection, id: number, head: RequestHead) {
    super(connection, id);
    this.head = head;
    this.bodyless = head.method === "HEAD";
    this.missingBytes = head.contentLength;
  }

  get method(): string {
    return this.head.method;
  }

  get path(): string {
    return this.head.path;
  }

  get authority(): string {
    return this.head.authority;
  }

  get metadata(): Metadata {
    return this.head;
  }

  get peer(): Peer {
    return this.connection.peer;
  }

  /** The exchange has its own account, so that a full budget ends it and not its connection. */
  get account(): ByteAccount {
    this.ownAccount ??= this.connection.options.budget.open(
      () => this.shed(),
      undefined,
      this.peer.gate?.owner,
    );
    if (this.finished) this.ownAccount.close();
    return this.ownAccount;
  }

  override get sheddableBytes(): number {
    if (this.finished && this.queue === undefined) return 0;
    return this.openEnded && this.heldBytes < OPEN_ENDED_SHED_BYTES ? 0 : this.heldBytes;
  }

  respond(status: number, headers: readonly (readonly [string, string])[]): void {
    if (this.finished) return;
    assert(!this.headSent, "a response has one head");
    this.headSent = true;
    this.bodyless ||= status < 200 || status === 204 || status === 304;
    const fields = [":status", String(status)];
    for (const [name, value] of headers) {
      const key = name.toLowerCase();
      if (key !== "connection") fields.push(key, value); // HTTP/2 forbids it
    }
    this.connection.outgoing.writer.headers(this.id, fields, this.bodyless);
    this.connection.touch();
  }

  write(bytes: Uint8Array): boolean {
    if (this.finished) return false;
    assert(this.headSent, "a response's head comes before its body");
    if (this.bodyless) return true;
    this.writing = true; // some of it can leave at once
    if (bytes.length > 0) this.connection.outgoing.enqueue(this, [copyOf(bytes)]);
    this.writing = false;
    this.connection.touch();
    this.needsDrain = this.queuedBytes > this.connection.options.streamHighWaterBytes;
    return !this.needsDrain;
  }

  end(): void {
    if (this.finished) return;
    assert(this.headSent, "a response has a head");
    this.finish();
    this.connection.outgoing.end(this);
    this.connection.touch();
  }

  start(handler: HttpRequestHandler): void {
    this.notify(() => handler(this));
  }

  /** Responds without a handler. */
  reject(fields: readonly string[], body: string): void {
    const { outgoing } = this.connection;
    this.finish();
    this.bodyless ||= body === "";
    outgoing.writer.headers(this.id, fields, this.bodyless);
    if (!this.bodyless) outgoing.enqueue(this, [copyOf(Buffer.from(body))]);
    outgoing.end(this);
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    if (!this.paused || this.finished) return;
    this.paused = false;
    this.onUnblocked();
  }

  // ---- events of the connection -----------------------------------------------------------------

  receive(bytes: Buffer, start: number, end: number): void {
    this.missingBytes -= end - start;
    if (this.missingBytes < 0) this.connection.resetStream(this, ErrorCode.PROTOCOL_ERROR);
    if (this.finished || end === start) return;
    if (this.paused) this.hold(bytes.subarray(start, end));
    else this.give(bytes.subarray(start, end));
  }

  onRemoteEnd(): void {
    const { missingBytes } = this;
    if (missingBytes > 0 && missingBytes !== Number.POSITIVE_INFINITY) {
      this.connection.resetStream(this, ErrorCode.PROTOCOL_ERROR);
    }
    if (this.finished || this.paused || this.endSeen) return;
    this.endSeen = true;
    this.notify(() => this.onEnd());
  }

  onUnblocked(): void {
    if (this.held.length > 0 && !this.paused) {
      // The handler slices the work on one long piece, but would handle many short ones at once.
      const bytes = Buffer.concat(this.held.splice(0));
      this.connection.memory.release(this, bytes.length);
      this.give(bytes);
    }
    if (this.remoteClosed) this.onRemoteEnd();
  }

  cancel(): void {
    if (this.finished) return;
    this.finish();
    this.notify(() => this.onCancel());
  }

  writeEnd(): void {
    if (!this.bodyless) this.connection.outgoing.writer.dataHeader(this.id, 0, true);
    this.connection.onStreamEnded(this);
  }

  /**
   * Also notifies a handler that was not asked to wait: a watch waits until almost everything has
   * left, however much a `write` accepts.
   */
  onQueueShrunk(): void {
    if (this.writing) return;
    if (this.needsDrain && this.queuedBytes > this.connection.options.streamHighWaterBytes) return;
    this.needsDrain = false;
    if (!this.finished) this.notify(() => this.onDrain());
  }

  protected onTimeout(): void {} // there is never a deadline

  private finish(): void {
    this.finished = true;
    this.ownAccount?.close();
    for (const bytes of this.held) this.connection.memory.release(this, bytes.length);
    this.held = [];
  }

  private hold(bytes: Buffer): void {
    appendCopy(this.held, bytes);
    this.connection.memory.hold(this, bytes.length);
  }

  private give(bytes: Buffer): void {
    if (this.finished) return;
    this.notify(() => this.onData(bytes));
    this.grantWindow();
  }

  /** Calls the handler. If it throws, its client loses only this exchange. */
  private notify(what: () => void): void {
    try {
      what();
    } catch (error) {
      this.connection.reportUnexpected(error);
      this.connection.resetStream(this, ErrorCode.INTERNAL_ERROR);
    }
  }

  private grantWindow(): void {
    const target = this.connection.options.streamWindowBytes;
    if (this.remoteClosed || this.finished || this.receiveWindow > target / 2) return;
    this.connection.outgoing.writer.windowUpdate(this.id, target - this.receiveWindow);
    this.receiveWindow = target;
    this.connection.touch();
  }
}

/** Copies into memory of its own, since the bytes may wait long. */
function copyOf(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  copy.set(bytes);
  return copy;
}

function ignore(): void {}
