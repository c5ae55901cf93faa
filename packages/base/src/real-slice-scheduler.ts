/**
 * Runs long work in small steps: the input of connections, long responses, long sequences of
 * requests. All of them take turns, and after some time the event loop continues, so that other
 * work need not wait.
 *
 * Two kinds of work are scheduled elsewhere. Reads of the store use a {@link TimeSlice} directly,
 * since the deterministic core has no `setImmediate`. HTTP/2 connections resume in the callback
 * that ends a turn, so that their requests join that turn's batch.
 */

import { type Clock, TimeSlice } from "./clock.ts";

/** One step takes about a millisecond. Returns whether there is more to do now. */
export type Step = () => boolean;

const QUICK_BYTES = 1024;
/** How long all steps of a turn together may take. */
const TURN_MS = 5;
/** How long a turn may take if thousands of clients have a little work each. */
const BUSY_TURN_MS = 20;

export interface SliceSchedulerOptions {
  /** How many steps one turn may have, however short they are. */
  readonly stepsPerTurn?: number;
  /** Receives what a step throws. Without this function it is thrown on. */
  readonly onUnexpected?: ((error: unknown) => void) | undefined;
  readonly clock?: Pick<Clock, "nowMs">;
}

const REAL_CLOCK = { nowMs: () => performance.now() };

export class SliceScheduler extends TimeSlice {
  private readonly steps: Step[] = [];
  private readonly options: SliceSchedulerOptions;
  private isScheduled = false;

  constructor(options: SliceSchedulerOptions = {}) {
    super(options.clock ?? REAL_CLOCK);
    this.options = options;
  }

  private get isLong(): boolean {
    return this.usedMs >= TURN_MS;
  }

  /**
   * Whether work on this many bytes should be added as a step, because the time of this turn is
   * used up. Little work has more time, so that hundreds of costly clients do not hold up others.
   */
  mustWait(bytes: number): boolean {
    return this.usedMs >= (bytes > QUICK_BYTES ? TURN_MS : BUSY_TURN_MS);
  }

  /** Calls `step` in a later turn, and again as long as it returns true. */
  add(step: Step): void {
    this.steps.push(step);
    this.schedule();
  }

  override time<Result>(work: () => Result): Result {
    const result = super.time(work);
    this.schedule();
    return result;
  }

  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    setImmediate(this.runSome);
  }

  private readonly runSome = (): void => {
    const { stepsPerTurn = Number.POSITIVE_INFINITY } = this.options;
    this.isScheduled = false;
    this.renew();
    for (let i = 0; i < stepsPerTurn && this.steps.length > 0 && !this.isLong; i++) {
      const step = this.steps.shift()!;
      if (this.time(() => this.run(step))) this.steps.push(step);
    }
    this.renew(); // what arrives now has time of its own
  };

  /** A step that throws is not repeated, and the others go on. */
  private run(step: Step): boolean {
    const { onUnexpected } = this.options;
    try {
      return step();
    } catch (error) {
      if (onUnexpected === undefined) throw error;
      onUnexpected(error);
      return false;
    }
  }
}
