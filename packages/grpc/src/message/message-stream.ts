/**
 * A stream of gRPC messages: how both sides of a call handle what arrives. Messages are delivered
 * one by one, in place if they lie whole in a frame.
 *
 * Limits: a message is no longer than `messageBytesMax`, also after inflating. The peer gets as
 * much window as the present message needs, and none while the reader pauses.
 */

import { Code } from "@etcd-ts/base";
import { readUint32, WINDOW_BYTES_MAX } from "../http2/frame.ts";
import { appendCopy } from "../http2/held-data.ts";
import { Http2Stream, type StreamConnection } from "../http2/stream.ts";
import { decompress } from "./compression.ts";
import { MESSAGE_PREFIX_BYTES, MessageAssembly } from "./message-assembly.ts";

/** Inflating this many bytes counts as much work as one frame. */
const INFLATED_BYTES_A_FRAME = 2048;

/** A message longer than this is deferred if the turn is already long. */
const QUICK_MESSAGE_BYTES = 32 * 1024;

export interface MessageOptions {
  /** A larger message is rejected with ResourceExhausted, before or after inflating. */
  readonly maxReceiveMessageBytes: number;
}

const NOTHING_HELD: Buffer[] = [];

export abstract class MessageStream extends Http2Stream {
  /** All further input is ignored. */
  protected ignoresInput = false;
  private paused = false;
  /** The work of this turn is used up: messages wait for the next. */
  private yielding = false;
  /**
   * How much the peer may send before the reader requests the next message. 0: one message at a
   * time.
   */
  protected windowAhead = 0;
  private readonly messageBytesMax: number;
  private assembly: MessageAssembly | undefined = undefined;
  /**
   * DATA that arrived while paused, limited by the window. It was read up to `heldPosition` of
   * `held[heldFrom]`.
   */
  private held: Buffer[] = NOTHING_HELD;
  private heldFrom = 0;
  private heldPosition = 0;

  constructor(connection: StreamConnection, id: number, messageBytesMax: number) {
    super(connection, id);
    this.messageBytesMax = messageBytesMax;
  }

  /** The peer has named gzip as its encoding. */
  protected abstract get gzip(): boolean;
  /** Receives a whole message. It lies in `owner`, which it keeps alive. */
  protected abstract onMessage(message: Buffer, owner: Buffer): void;
  /** The peer broke the rules of messages. Ends the call with this status. */
  protected abstract reject(code: Code, text: string): void;

  /**
   * Nothing is read now. `onUnblocked` will read, and then also report the end of the peer's side.
   */
  protected get waits(): boolean {
    return this.paused || this.yielding;
  }

  /** The peer's last message is incomplete. */
  protected get withinMessage(): boolean {
    return this.assembly !== undefined && !this.assembly.beforeBody;
  }

  receive(bytes: Buffer, start: number, end: number): void {
    const position = this.held.length > 0 ? start : this.readMessages(bytes, start, end);
    if (position < end && !this.ignoresInput) this.holdBack(bytes, position, end);
    if (!this.remoteClosed) this.grantWindow();
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    if (!this.paused) return;
    this.paused = false;
    this.onUnblocked();
  }

  onUnblocked(): void {
    this.yielding = false;
    if (this.ignoresInput || this.paused) return;
    if (this.assembly?.complete) this.deliverAssembled(this.assembly);
    this.readHeld();
    if (this.held.length > 0 || this.ignoresInput || this.waits) return;
    if (this.remoteClosed) this.onRemoteEnd();
    else this.grantWindow();
    this.connection.touch();
  }

  /** Ignores all further input, and drops what was not read. */
  protected stopReceiving(): void {
    this.ignoresInput = true;
    if (this.assembly !== undefined) this.release(this.assembly.body);
    this.assembly = undefined;
    for (let i = this.heldFrom; i < this.held.length; i++) this.release(this.held[i]!);
    this.held = NOTHING_HELD;
  }

  /** Returns where it stopped: before `end` if the reader has paused or ignores the rest. */
  private readMessages(bytes: Buffer, start: number, end: number): number {
    let position = start;
    while (position < end && !this.waits && !this.ignoresInput) {
      position =
        this.assembly === undefined
          ? this.receiveInPlace(bytes, position, end)
          : this.receivePart(this.assembly, bytes, position, end);
      // A frame can hold thousands of messages.
      if (position < end) this.spend(1);
    }
    return position;
  }

  /**
   * Whether a message waits for a later turn. Hundreds of connections can send one at the same
   * moment, and compressed ones can be much longer than they look.
   */
  private mustWait(flag: number, length: number): boolean {
    if (flag === 0 && length <= QUICK_MESSAGE_BYTES) return false;
    if (!this.connection.turnIsLong) return false;
    this.wait();
    return true;
  }

  private wait(): void {
    this.yielding = true;
    this.connection.block(this);
  }

  /** Counts work as `Http2Connection.spend` does. Once the turn is used up, messages wait. */
  private spend(units: number): void {
    this.connection.spend(units);
    if (this.connection.turnIsUsed && !this.ignoresInput) this.wait();
  }

  private holdBack(bytes: Buffer, start: number, end: number): void {
    if (this.held.length === 0) this.held = [];
    appendCopy(this.held, bytes.subarray(start, end));
    this.connection.memory.hold(this, end - start);
  }

  private readHeld(): void {
    const { held } = this;
    while (this.heldFrom < held.length) {
      const bytes = held[this.heldFrom]!;
      this.heldPosition = this.readMessages(bytes, this.heldPosition, bytes.length);
      if (this.ignoresInput || this.heldPosition < bytes.length) return;
      this.release(bytes);
      this.heldFrom++;
      this.heldPosition = 0;
    }
    this.held = NOTHING_HELD;
    this.heldFrom = 0;
  }

  private release(bytes: Buffer): void {
    this.connection.memory.release(this, bytes.length);
  }

  /** Reads a message that begins here, in place if it is complete. */
  private receiveInPlace(bytes: Buffer, position: number, end: number): number {
    if (end - position < MESSAGE_PREFIX_BYTES) {
      this.assembly = new MessageAssembly();
      return this.assembly.takePrefix(bytes, position, end);
    }
    const length = readUint32(bytes, position + 1);
    const bodyStart = position + MESSAGE_PREFIX_BYTES;
    if (this.tooLarge(length)) return end;
    if (end - bodyStart < length) {
      this.assembly = new MessageAssembly();
      return this.receivePart(this.assembly, bytes, position, end);
    }
    if (this.mustWait(bytes[position]!, length)) return position;
    this.deliver(bytes[position]!, bytes.subarray(bodyStart, bodyStart + length), bytes);
    return bodyStart + length;
  }

  private receivePart(assembly: MessageAssembly, bytes: Buffer, start: number, end: number): number {
    let position = start;
    if (assembly.beforeBody) {
      position = assembly.takePrefix(bytes, position, end);
      if (assembly.beforeBody) return position;
      if (this.tooLarge(assembly.bodyLength)) return end;
    }
    const before = assembly.body.length;
    position = assembly.takeBody(bytes, position, end);
    this.connection.memory.hold(this, assembly.body.length - before);
    if (assembly.complete) this.deliverAssembled(assembly);
    return position;
  }

  private deliverAssembled({ flag, body }: MessageAssembly): void {
    if (this.mustWait(flag, body.length)) return;
    this.assembly = undefined;
    this.release(body);
    this.deliver(flag, body, body);
  }

  private tooLarge(length: number): boolean {
    if (length <= this.messageBytesMax) return false;
    const text = `grpc: received message larger than max (${length} vs. ${this.messageBytesMax})`;
    this.reject(Code.ResourceExhausted, text);
    return true;
  }

  private deliver(flag: number, body: Buffer, owner: Buffer): void {
    if (flag === 0) this.onMessage(body, owner);
    else if (flag !== 1) this.reject(Code.Internal, `grpc: received unexpected payload format ${flag}`);
    else if (this.gzip) this.inflate(body);
    else this.reject(Code.Internal, "grpc: compressed flag set with identity or empty encoding");
  }

  private inflate(body: Buffer): void {
    const message = decompress(body, this.messageBytesMax);
    if (!Buffer.isBuffer(message)) {
      // it may have been inflated up to the limit
      this.connection.spend(this.messageBytesMax / INFLATED_BYTES_A_FRAME);
      this.reject(message.code, message.text);
      return;
    }
    this.onMessage(message, message);
    this.spend(message.length / INFLATED_BYTES_A_FRAME);
  }

  /** Lets the peer continue to send. */
  private grantWindow(): void {
    if (this.ignoresInput || this.waits) return;
    const { assembly, windowAhead } = this;
    const missing = assembly === undefined || assembly.beforeBody ? MESSAGE_PREFIX_BYTES : assembly.missing;
    const target = Math.min(Math.max(windowAhead, missing), WINDOW_BYTES_MAX);
    const least = windowAhead === 0 ? missing : target / 2;
    if (this.receiveWindow >= least) return;
    this.connection.outgoing.writer.windowUpdate(this.id, target - this.receiveWindow);
    this.receiveWindow = target;
    this.connection.touch();
  }
}
