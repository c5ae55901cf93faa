/**
 * Makes large reads wait for memory. The size of a response is known only when it is complete, so
 * every read begins, and is judged by what it has collected:
 *
 * - A read continues while it is small compared with the free memory. One that ends in its first
 *   slice, of up to about 2 MB, is never judged. Many of those can fill the budget, which then
 *   fails calls.
 * - One larger read continues too: the head. It pauses while unread responses occupy the memory
 *   that it needs, and drops those whose clients read too slowly (`READ_PAUSE_MS`).
 * - The others give up their data and their revision, and wait to become the head. Connections are
 *   served round-robin. One thread collects all responses, so running them one by one costs little
 *   throughput.
 */

import { type ByteBudget, FairQueue } from "@etcd-ts/base";
import { READ_BYTES_NEVER_WAITING, READ_PAUSE_MS } from "../limits.ts";
import type { Read, ReadTurn } from "./read.ts";

export type ClientMemory = Pick<
  ByteBudget,
  "bytesMax" | "availableBytes" | "unreadBytes" | "expectReading" | "dropUnread"
>;

/** The share of the free memory that a read other than the head may hold. */
const FREE_SHARE = 1 / 4;
/** The share of the budget that the head leaves to other calls. */
const RESERVED_SHARE = 1 / 8;
/** A slice of the head and the first slice of a new read must fit, even in a small budget. */
const RESERVED_BYTES_MIN = 6 * 1024 * 1024;
/** In each `READ_PAUSE_MS`, a client must read this share of its unread responses, or this much. */
const DUE_SHARE = 1 / 10;
const DUE_BYTES_MAX = 3 * 1024 * 1024;

export class ReadAdmission {
  private readonly waiting = new FairQueue<object | undefined, Read>();
  private head: Read | undefined;
  /** Whether the head waits here, and not in one of the queues of running reads. */
  private isPaused = false;
  private pausedAtMs = 0;
  /**
   * The head runs one slice after a full pause. Streams that refill their queues as fast as their
   * clients read would otherwise stop it forever.
   */
  private isOverdue = false;
  /** Independent of pauses and heads, so that a client cannot restart it by reading a little. */
  private measuredSinceMs = Number.NEGATIVE_INFINITY;
  private nowMs = 0;

  constructor(
    private readonly memory: ClientMemory,
    private readonly turn: ReadTurn,
  ) {}

  /** Whether the read may continue. If not, it is kept until `takeDue` returns it. */
  admit(read: Read): boolean {
    if (read !== this.head) {
      const bytes = read.neededBytes ?? 0;
      if (bytes <= READ_BYTES_NEVER_WAITING || bytes <= FREE_SHARE * this.freeBytes) return true;
      if (this.head !== undefined || this.waiting.length > 0) {
        read.setAside?.();
        this.waiting.push(read.client, read);
        return false;
      }
      this.head = read;
    }
    if (this.isOverdue) {
      this.isOverdue = false;
      return true;
    }
    this.dropSlowReaders();
    if (!this.mustPause) return true;
    this.isPaused = true;
    this.pausedAtMs = this.nowMs;
    return false;
  }

  /** Connections report their memory at the end of the turn. */
  private get freeBytes(): number {
    return this.memory.availableBytes - this.turn.copiedBytes;
  }

  private get missingBytes(): number {
    return Math.max(RESERVED_SHARE * this.memory.bytesMax, RESERVED_BYTES_MIN) - this.freeBytes;
  }

  /** Waiting does not help if the memory is held by connections, watches or the head itself. */
  private get mustPause(): boolean {
    const { missingBytes } = this;
    return missingBytes > 0 && this.memory.unreadBytes > Math.max(missingBytes, READ_BYTES_NEVER_WAITING);
  }

  /** Drops only as much as the head needs. If that is not enough, a new measurement begins. */
  private dropSlowReaders(): void {
    while (this.mustPause && this.nowMs - this.measuredSinceMs >= READ_PAUSE_MS) {
      const hasDropped = this.memory.dropUnread(this.missingBytes);
      if (hasDropped) continue;
      this.memory.expectReading((unreadBytes) => Math.min(Math.ceil(DUE_SHARE * unreadBytes), DUE_BYTES_MAX));
      this.measuredSinceMs = this.nowMs;
    }
  }

  /** Called when a read has passed on or dropped what it collected. */
  release(read: Read): void {
    if (read !== this.head) return;
    this.head = undefined;
    this.isPaused = false;
    this.isOverdue = false;
  }

  /** Whether a read waits although there is no head. */
  get hasDue(): boolean {
    return this.head === undefined && this.waiting.length > 0;
  }

  /** Called in each turn. Returns the read that continues, if there is one. */
  takeDue(nowMs: number): Read | undefined {
    this.nowMs = nowMs;
    if (this.hasDue) {
      this.head = this.waiting.take();
      return this.head;
    }
    if (!this.isPaused) return undefined;
    if (!this.head!.gone) this.dropSlowReaders();
    this.isOverdue = nowMs - this.pausedAtMs >= READ_PAUSE_MS;
    if (this.mustPause && !this.isOverdue && !this.head!.gone) return undefined;
    this.isPaused = false;
    return this.head;
  }

  /** The requests of canceled reads no longer count toward the budget, so they must not be kept. */
  releaseCanceled(): void {
    this.waiting.keep((read) => {
      if (read.gone) read.close();
      return !read.gone;
    });
  }

  /** Removes and returns the reads that wait here. */
  takeAll(): readonly Read[] {
    const { head } = this;
    const paused = this.isPaused ? [head!] : [];
    if (head !== undefined) this.release(head);
    return [...paused, ...this.waiting.takeAll()];
  }
}
