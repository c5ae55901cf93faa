/**
 * The sending side of a connection: which bytes may leave now, and in what order the others follow.
 *
 * DATA that fits the windows and the turn is written at once (`claim`). Everything else is queued
 * at its stream, and streams that may send are served round-robin, one frame each. Three limits
 * hold DATA back: the window of the stream, that of the connection, and the output of a turn,
 * `turnBytes`.
 * HEADERS, RST_STREAM and similar frames are small and never wait. A peer that causes many of them
 * without reading is not read any more (socket-link.ts).
 *
 * The peer's initial window is kept here, and what each stream was granted beyond it at the stream.
 * So changing the initial window costs the same for any number of streams.
 *
 * Invariants: `queuedBytes` is the sum of all queues; a stream is in the ready list exactly if
 * `inReady`; `waiting` holds the streams that have a queue.
 */

import { asBuffer, assert, SpareBuffers } from "@etcd-ts/base";
import { TURN_BYTES_MAX, TURN_WORK } from "../limits.ts";
import { INITIAL_WINDOW_BYTES, MAX_FRAME_BYTES, WINDOW_BYTES_MAX } from "./frame.ts";
import { FrameWriter } from "./frame-writer.ts";
import type { MemoryAccounting } from "./memory-accounting.ts";

/** The sending state of an `Http2Stream`, which documents the members. */
export interface SendingStream {
  readonly id: number;
  readonly queuedBytes: number;
  heldBytes: number;
  sendCredit: number;
  queue: SendQueue | undefined;
  queueEnds: boolean;
  inReady: boolean;
  nextReady: SendingStream | undefined;
  writeEnd(): void;
  onQueueShrunk(): void;
}

export class Outgoing {
  readonly writer = new FrameWriter();
  /** The window of the connection. */
  window = INITIAL_WINDOW_BYTES;
  /** The peer's SETTINGS_INITIAL_WINDOW_SIZE. */
  streamWindow = INITIAL_WINDOW_BYTES;
  queuedBytes = 0;
  /** The socket has not accepted the whole last write. Output collects until it has. */
  socketBusy = false;
  /** The limit on the output that collects for one write. */
  turnBytes = TURN_BYTES_MAX;
  /** A turn's worth of output has already left in this turn. */
  private turnIsUsed = false;
  /** The initial window grew, so streams that waited for it may continue. */
  private windowsGrew = false;
  /** The largest amount that any stream was granted beyond the initial window. */
  private creditMax = 0;
  private readonly waiting = new Set<SendingStream>();
  private firstReady: SendingStream | undefined = undefined;
  private lastReady: SendingStream | undefined = undefined;

  /** `writeEarly` writes the output within the turn, so that large responses need no queue. */
  constructor(
    private readonly memory: MemoryAccounting,
    private readonly writeEarly: () => void,
  ) {}

  /**
   * Returns true if DATA of this size can leave now without overtaking anything. The windows are
   * reduced, and the caller must write the data.
   */
  claim(stream: SendingStream, bytes: number): boolean {
    if (bytes > this.window || bytes > this.streamWindow + stream.sendCredit || stream.queue !== undefined) {
      return false;
    }
    if (this.writer.out.length + bytes > this.turnBytes) {
      const hasCapacity = this.ensureCapacity(bytes);
      if (!hasCapacity) return false;
    }
    this.window -= bytes;
    stream.sendCredit -= bytes;
    return true;
  }

  private ensureCapacity(bytes: number): boolean {
    if (bytes > this.turnBytes || this.socketBusy) return false;
    this.turnIsUsed = true;
    this.writeEarly();
    return this.writer.out.length + bytes <= this.turnBytes;
  }

  /** Queues the parts without copying. The caller must not change them afterwards. */
  enqueue(stream: SendingStream, parts: readonly Uint8Array[]): void {
    if (stream.queue === undefined) {
      stream.queue = new SendQueue();
      this.waiting.add(stream);
    }
    const { queue } = stream;
    const { length, heldBytes } = queue;
    for (const part of parts) queue.push(asBuffer(part));
    this.queuedBytes += queue.length - length;
    this.memory.hold(stream, queue.heldBytes - heldBytes);
    this.makeReady(stream);
    // A queue larger than the output of one turn is copied later, when the connection is flushed.
    if (queue.length <= TURN_BYTES_MAX) this.pump();
  }

  /** Call after the last data of the stream. Its end is sent when the queue is empty. */
  end(stream: SendingStream): void {
    if (stream.queue === undefined) stream.writeEnd();
    else stream.queueEnds = true;
  }

  /** Drops what is queued. */
  drop(stream: SendingStream): void {
    const { queue } = stream;
    if (queue === undefined) return;
    this.queuedBytes -= queue.length;
    this.memory.release(stream, queue.heldBytes);
    this.forgetQueue(stream); // the ready list drops it later
  }

  /** Returns false if the window exceeds the largest allowed. */
  openStreamWindow(stream: SendingStream, bytes: number): boolean {
    stream.sendCredit += bytes;
    if (stream.sendCredit > this.creditMax) this.creditMax = stream.sendCredit;
    if (stream.queue !== undefined) this.makeReady(stream);
    return this.streamWindow + stream.sendCredit <= WINDOW_BYTES_MAX;
  }

  /**
   * Applies the difference to every open stream; windows can become negative. Returns false if a
   * window of `streams` exceeds the largest allowed.
   */
  setStreamWindow(bytes: number, streams: Iterable<SendingStream>): boolean {
    if (bytes > this.streamWindow) this.windowsGrew = true;
    this.streamWindow = bytes;
    if (bytes + this.creditMax <= WINDOW_BYTES_MAX) return true;
    this.creditMax = 0;
    for (const { sendCredit } of streams) this.creditMax = Math.max(this.creditMax, sendCredit);
    return bytes + this.creditMax <= WINDOW_BYTES_MAX;
  }

  /** New responses would be queued, so requests that can wait should wait. */
  get isFull(): boolean {
    return this.turnIsUsed || (this.socketBusy && this.writer.out.length >= this.turnBytes / 2);
  }

  endTurn(): void {
    this.turnIsUsed = false;
    if (this.windowsGrew) {
      this.windowsGrew = false;
      for (const stream of this.waiting) this.makeReady(stream);
    }
    this.pump();
  }

  /**
   * DATA is held back only by the limit of this turn. While the socket is busy, one turn's output
   * is prepared.
   */
  get wantsTurn(): boolean {
    if (this.firstReady === undefined || this.window <= 0) return false;
    return !this.socketBusy || this.writer.out.length < this.turnBytes;
  }

  invariants(streams: Iterable<SendingStream>): void {
    let queuedBytes = 0;
    for (const stream of streams) {
      queuedBytes += stream.queuedBytes;
      assert(this.waiting.has(stream) === (stream.queue !== undefined), "streams with a queue wait");
    }
    assert(queuedBytes === this.queuedBytes, "what is queued is the sum of all queues");
  }

  /** Writes DATA frames as far as windows and the turn allow. A peer can make each a byte long. */
  private pump(): void {
    for (let frames = 0; frames < TURN_WORK; frames++) {
      if (this.firstReady === undefined || this.window <= 0) return;
      if (this.writer.out.length >= this.turnBytes) return;
      const stream = this.firstReady;
      this.firstReady = stream.nextReady;
      if (this.firstReady === undefined) this.lastReady = undefined;
      stream.nextReady = undefined;
      stream.inReady = false;
      if (stream.queue !== undefined) this.sendFrame(stream, stream.queue);
    }
  }

  private sendFrame(stream: SendingStream, queue: SendQueue): void {
    const streamWindow = this.streamWindow + stream.sendCredit;
    const count = Math.min(queue.length, MAX_FRAME_BYTES, streamWindow, this.window);
    if (count > 0) this.sendData(stream, queue, count);
    if (queue.length > 0) {
      if (count < streamWindow) this.makeReady(stream);
    } else {
      this.forgetQueue(stream);
      if (stream.queueEnds) stream.writeEnd();
    }
    if (count > 0) stream.onQueueShrunk();
  }

  private sendData(stream: SendingStream, queue: SendQueue, count: number): void {
    const { heldBytes } = queue;
    const position = this.writer.dataHeader(stream.id, count, false);
    queue.moveTo(this.writer.out.bytes, position, count);
    this.memory.release(stream, heldBytes - queue.heldBytes);
    this.memory.account.countRead(count);
    this.queuedBytes -= count;
    this.window -= count;
    stream.sendCredit -= count;
  }

  private forgetQueue(stream: SendingStream): void {
    stream.queue = undefined;
    this.waiting.delete(stream);
  }

  private makeReady(stream: SendingStream): void {
    if (stream.inReady) return;
    stream.inReady = true;
    if (this.lastReady === undefined) this.firstReady = stream;
    else this.lastReady.nextReady = stream;
    this.lastReady = stream;
  }
}

/** Memory of a segment besides its bytes. */
const SEGMENT_BYTES = 128;
/** Segments that were sent are removed once there are this many and they are the majority. */
const LEFT_MAX = 64;

const REUSED_BYTES_MIN = 65_536;
const REUSED_STEP_BYTES = 4096;
const spareSegments = new SpareBuffers<ArrayBufferLike>(16 * 1024 * 1024);
const reusedSegments = new WeakSet<Buffer>();

/** Returns arbitrary bytes to fill and enqueue once. Their memory is reused after they are sent. */
export function allocateSegment(length: number): Buffer {
  if (length < REUSED_BYTES_MIN) return Buffer.allocUnsafeSlow(length);
  const bytes = Math.ceil(length / REUSED_STEP_BYTES) * REUSED_STEP_BYTES;
  const segment = Buffer.from(spareSegments.take(bytes) ?? Buffer.allocUnsafeSlow(bytes).buffer, 0, length);
  reusedSegments.add(segment);
  return segment;
}

/**
 * Bytes of one stream that wait for window or for the socket, in order. Segments are not copied.
 */
export class SendQueue {
  /** Number of bytes waiting. */
  length = 0;
  /** Memory of the segments, including the part of the first that was already sent. */
  heldBytes = 0;
  /** Some bytes have left, so the peer may have received a part of a message. */
  isPartlySent = false;
  private segments: Buffer[] = [];
  /** Index of the first segment, and how much of it was sent. */
  private first = 0;
  private offset = 0;

  push(segment: Buffer): void {
    if (segment.length === 0) return;
    this.segments.push(segment);
    this.length += segment.length;
    this.heldBytes += segment.length + SEGMENT_BYTES;
  }

  /** Moves the first `count` bytes to `target`. */
  moveTo(target: Buffer, position: number, count: number): void {
    assert(count <= this.length, "a queue gives no more than it has");
    this.length -= count;
    this.isPartlySent = true;
    while (count > 0) {
      const segment = this.segments[this.first]!;
      const taken = Math.min(count, segment.length - this.offset);
      segment.copy(target, position, this.offset, this.offset + taken);
      position += taken;
      count -= taken;
      this.offset += taken;
      if (this.offset === segment.length) this.dropFirst(segment);
    }
  }

  private dropFirst(segment: Buffer): void {
    this.heldBytes -= segment.length + SEGMENT_BYTES;
    if (reusedSegments.delete(segment)) spareSegments.give(segment.buffer);
    this.segments[this.first++] = NOTHING;
    this.offset = 0;
    if (this.first < LEFT_MAX || this.first * 2 < this.segments.length) return;
    this.segments = this.segments.slice(this.first);
    this.first = 0;
  }
}

const NOTHING = Buffer.alloc(0);
