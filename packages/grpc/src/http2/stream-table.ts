/**
 * The streams of one connection, from their first frame until nothing more can arrive on them.
 *
 * When we end a stream before its peer does ("half-closed" in RFC 9113), it lingers: the peer gets
 * a moment to end its side, then the connection resets the stream. The numbers of reset streams are
 * remembered, because frames for them may still be on their way.
 */

import { ClientIdMap } from "@etcd-ts/base";
import { CUT_STREAMS, LINGERING_STREAMS } from "../limits.ts";
import type { DeadlineHost } from "./deadline-wheel.ts";
import type { MemoryAccounting } from "./memory-accounting.ts";
import type { Outgoing } from "./outgoing.ts";
import type { Http2Stream } from "./stream.ts";

/** How long a peer may take to end its side of a stream that we have ended. */
const LINGER_MS = 500;

export class StreamTable {
  /** The streams that we have reset. */
  readonly cut = new RecentStreams();
  /** Streams whose received data waits for a later turn, in order. */
  readonly blocked = new Set<Http2Stream>();
  private readonly open = new ClientIdMap<Http2Stream>();
  /** Streams that we ended in this turn and the peer has not ended yet. */
  private readonly endedEarly: Http2Stream[] = [];
  /** Streams that we ended in an earlier turn and the peer has not ended yet. */
  private readonly lingering = new Set<Http2Stream>();

  constructor(
    private readonly host: DeadlineHost,
    private readonly outgoing: Outgoing,
    private readonly memory: MemoryAccounting,
  ) {}

  get size(): number {
    return this.open.size;
  }

  get(streamId: number): Http2Stream | undefined {
    return this.open.get(streamId);
  }

  has(streamId: number): boolean {
    return this.open.has(streamId);
  }

  values(): Iterable<Http2Stream> {
    return this.open.values();
  }

  set(streamId: number, stream: Http2Stream): void {
    this.open.set(streamId, stream);
  }

  /** Called when our last frame on the stream is written. */
  endLocal(stream: Http2Stream): void {
    stream.localClosed = true;
    if (stream.remoteClosed) this.remove(stream);
    else this.endedEarly.push(stream);
  }

  /** Removes a stream that is over, and releases what it held. */
  remove(stream: Http2Stream): void {
    this.open.delete(stream.id);
    stream.remoteClosed = true;
    stream.localClosed = true;
    if (stream.wheelSlot >= 0) this.host.removeDeadline(stream);
    if (this.lingering.size > 0) this.lingering.delete(stream);
    if (this.blocked.size > 0) this.blocked.delete(stream);
    this.outgoing.drop(stream);
    this.memory.releaseAll(stream);
  }

  /** Empties the table. The caller cancels and removes each of the returned streams. */
  takeAll(): Http2Stream[] {
    const streams = [...this.open.values()];
    this.open.clear();
    this.endedEarly.length = 0;
    this.lingering.clear();
    this.blocked.clear();
    return streams;
  }

  /** Called at the end of a turn: from now on the peer's time to end its side runs. */
  endTurn(): void {
    if (this.endedEarly.length === 0) return;
    const deadline = this.host.nowMs() + LINGER_MS;
    for (const stream of this.endedEarly) {
      if (stream.remoteClosed) continue;
      stream.deadline = deadline;
      this.host.addDeadline(stream);
      this.lingering.add(stream);
    }
    this.endedEarly.length = 0;
  }

  get lingersTooMany(): boolean {
    return this.lingering.size > LINGERING_STREAMS;
  }

  lingeringStreams(): Http2Stream[] {
    return [...this.lingering];
  }
}

/**
 * The streams that we reset recently. Frames that their peer sent before it learned of that may
 * still arrive and are ignored. On any other closed stream they are a protocol error.
 *
 * Memory is bounded: there are two sets, and when the newer is full it replaces the older.
 */
class RecentStreams {
  private newer = new Set<number>();
  private older = new Set<number>();

  add(streamId: number): void {
    if (this.newer.size >= CUT_STREAMS) {
      this.older = this.newer;
      this.newer = new Set();
    }
    this.newer.add(streamId);
  }

  has(streamId: number): boolean {
    return this.newer.has(streamId) || this.older.has(streamId);
  }
}
