/**
 * Runs long work in small steps: the input of connections, long responses, long sequences of
 * requests. All of them take turns, and after some time the event loop continues, so that other
 * work need not wait.
 */

import type { Clock } from "./clock.ts";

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

export class SliceScheduler {
  private readonly steps: Step[] = [];
  private readonly options: SliceSchedulerOptions;
  private readonly clock: Pick<Clock, "nowMs">;
  private usedMs = 0;
  private isScheduled = false;

  constructor(options: SliceSchedulerOptions = {}) {
    this.options = options;
    this.clock = options.clock ?? REAL_CLOCK;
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

  /** Does work at once, and counts its time. */
  time<Result>(work: () => Result): Result {
    const startedAtMs = this.clock.nowMs();
    const result = work();
    this.usedMs += this.clock.nowMs() - startedAtMs;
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
    this.usedMs = 0;
    for (let i = 0; i < stepsPerTurn && this.steps.length > 0 && !this.isLong; i++) {
      const step = this.steps.shift()!;
      if (this.time(() => this.run(step))) this.steps.push(step);
    }
    this.usedMs = 0; // what arrives now has time of its own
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
