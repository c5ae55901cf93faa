/**
 * The memory that the loop and the log thread share: at most two jobs on their way, and how many
 * are done. Compared with messages in both directions, this halves time and CPU of a handoff.
 *
 *     words   POSTED (loop)  DONE (thread)  MESSAGES (loop)    each only counts up, modulo 2^32
 *     slots   { buffer, length, release, close, write ms, sync ms } x 2    job n uses slot n mod 2
 *
 * A slot is written before POSTED moves past it, and reused only after DONE has. The atomic
 * counters order the plain writes. The thread writes the two times before DONE moves past the slot.
 * Buffers and retentions are sent as messages on a port, before the first job that uses them;
 * MESSAGES counts them.
 */

import type { WalRetention } from "./retention.ts";

declare global {
  interface Atomics {
    // Missing in the type definitions of this language level.
    waitAsync(
      words: Int32Array,
      index: number,
      value: number,
    ):
      | { readonly async: true; readonly value: Promise<string> }
      | { readonly async: false; readonly value: string };
  }
}

export const JOBS_ON_THE_WAY_MAX = 2;

const POSTED = 0;
const DONE = 1;
const MESSAGES = 2;
const WORD_COUNT = 4;
const SLOT_FIELDS = 6;
const WRITE_MS = 4;
const SYNC_MS = 5;

export interface Job {
  /** Number of the registered buffer with the batch, and length of the batch. 0: no batch. */
  buffer: number;
  length: number;
  /** Release segments below this snapshot. Negative: none. */
  release: number;
  close: boolean;
}

export type PortMessage =
  | { readonly buffer: number; readonly memory: SharedArrayBuffer }
  | { readonly retention: WalRetention };

export class WalChannel {
  private readonly words: Int32Array;
  private readonly slots: Float64Array;

  constructor(
    readonly memory: SharedArrayBuffer = new SharedArrayBuffer(
      WORD_COUNT * 4 + JOBS_ON_THE_WAY_MAX * SLOT_FIELDS * 8,
    ),
  ) {
    this.words = new Int32Array(memory, 0, WORD_COUNT);
    this.slots = new Float64Array(memory, WORD_COUNT * 4);
  }

  /** Called by the loop. `number` must be one more than that of the last job. */
  post(number: number, buffer: number, length: number, release: number, close: boolean): void {
    const at = (number % JOBS_ON_THE_WAY_MAX) * SLOT_FIELDS;
    this.slots[at] = buffer;
    this.slots[at + 1] = length;
    this.slots[at + 2] = release;
    this.slots[at + 3] = close ? 1 : 0;
    Atomics.store(this.words, POSTED, number | 0);
    Atomics.notify(this.words, POSTED);
  }

  read(number: number, job: Job): void {
    const at = (number % JOBS_ON_THE_WAY_MAX) * SLOT_FIELDS;
    job.buffer = this.slots[at]!;
    job.length = this.slots[at + 1]!;
    job.release = this.slots[at + 2]!;
    job.close = this.slots[at + 3] === 1;
  }

  /** Number of jobs posted after `taken`. */
  postedBeyond(taken: number): number {
    return (Atomics.load(this.words, POSTED) - (taken | 0)) | 0;
  }

  /**
   * Called by the thread: sleeps until a job after `taken` is posted. Returns false if the time is
   * over.
   */
  waitForJob(taken: number, timeoutMs: number): boolean {
    return Atomics.wait(this.words, POSTED, taken | 0, timeoutMs) !== "timed-out";
  }

  /**
   * Sets how long the disk took for job `number` and what was written with it. 0: nothing was
   * written.
   */
  setTimes(number: number, writeMs: number, syncMs: number): void {
    const at = (number % JOBS_ON_THE_WAY_MAX) * SLOT_FIELDS;
    this.slots[at + WRITE_MS] = writeMs;
    this.slots[at + SYNC_MS] = syncMs;
  }

  /** Called by the loop, for a job that is done. */
  writeMs(number: number): number {
    return this.slots[(number % JOBS_ON_THE_WAY_MAX) * SLOT_FIELDS + WRITE_MS]!;
  }

  syncMs(number: number): number {
    return this.slots[(number % JOBS_ON_THE_WAY_MAX) * SLOT_FIELDS + SYNC_MS]!;
  }

  reportDone(number: number): void {
    Atomics.store(this.words, DONE, number | 0);
    Atomics.notify(this.words, DONE);
  }

  doneBeyond(seen: number): number {
    return (Atomics.load(this.words, DONE) - (seen | 0)) | 0;
  }

  /**
   * Called by the loop: resolves when a job after `seen` is done. Returns "now" if one already is.
   */
  whenDone(seen: number): Promise<unknown> | "now" {
    const result = Atomics.waitAsync(this.words, DONE, seen | 0);
    return result.async ? result.value : "now";
  }

  countMessage(): void {
    Atomics.add(this.words, MESSAGES, 1);
  }

  messagesBeyond(seen: number): number {
    return (Atomics.load(this.words, MESSAGES) - (seen | 0)) | 0;
  }
}
