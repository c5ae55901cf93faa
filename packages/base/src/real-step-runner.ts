/**
 * Drives a {@link SliceScheduler} with `setImmediate`, for owners that have no turns of their own:
 * the HTTP/1 server and the gateway.
 */

import type { Clock } from "./clock.ts";
import { SliceScheduler, TimeSlice } from "./slice-scheduler.ts";

/** One step takes about a millisecond. Returns whether there is more to do now. */
export type Step = () => boolean;

/** Decides when the work of a connection runs. */
export type Scheduler = Pick<StepRunner, "mustWait" | "time" | "add">;

const QUICK_BYTES = 1024;
/** How long all steps of a turn together may take. */
const TURN_MS = 5;
/** How long a turn may take if thousands of clients have a little work each. */
const BUSY_TURN_MS = 20;

export interface StepRunnerOptions {
  /** How many steps one turn may have, however short they are. */
  readonly stepsPerTurn?: number;
  /** Receives what a step throws. Without this function it is thrown on. */
  readonly onUnexpected?: ((error: unknown) => void) | undefined;
  readonly clock?: Pick<Clock, "nowMs">;
}

const REAL_CLOCK = { nowMs: () => performance.now() };

export class StepRunner extends TimeSlice {
  private readonly steps: SliceScheduler<Step> = new SliceScheduler(
    this,
    (step) => {
      const hasMore = this.time(() => this.run(step));
      if (hasMore) this.steps.add(step);
    },
    () => this.schedule(),
  );
  private isScheduled = false;

  constructor(private readonly options: StepRunnerOptions = {}) {
    super(options.clock ?? REAL_CLOCK, TURN_MS);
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
    this.steps.add(step);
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
    this.steps.run(stepsPerTurn);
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
