/**
 * The clock of one run of a member, from a start to a crash or to the end of a stop. Everything
 * that was scheduled on it ends with it. Delays are random, from the seed.
 */

import type { Random } from "@etcd-ts/base";
import type { HostClock, HostTimer } from "@etcd-ts/server";
import type { Scheduler } from "./scheduler.ts";

/** The longest duration of a turn of the event loop. */
const TURN_MS = 0.2;
const DELAY_MS_MIN = 0.01;

/** The process to which the clock belongs, and its faults. */
export interface SimulatedProcess {
  /** How many milliseconds its clock counts in one of the scheduler's. */
  readonly clockRate: number;
  /** How far its clock has jumped ahead. */
  readonly clockAheadMs: number;
  /** By which factor its disk is slower than normal. */
  readonly diskSlowness: number;
  /** The time that each sync of its WAL takes in addition. */
  readonly syncDelayMs: number;
  /** Runs a task of its event loop, unless the process is paused. */
  run(task: () => void): void;
  /** Runs a task that waits for the disk, as soon as the disk is not stalled. */
  runOfDisk(task: () => void): void;
}

export const UNDISTURBED: SimulatedProcess = {
  clockRate: 1,
  clockAheadMs: 0,
  diskSlowness: 1,
  syncDelayMs: 0,
  run: (task) => task(),
  runOfDisk: (task) => task(),
};

export class IncarnationClock implements HostClock {
  private ended = false;

  constructor(
    private readonly scheduler: Scheduler,
    private readonly random: Random,
    private readonly process: SimulatedProcess,
  ) {}

  nowMs(): number {
    const { clockRate, clockAheadMs } = this.process;
    return this.scheduler.nowMs * clockRate + clockAheadMs;
  }

  after(delayMs: number, run: () => void): HostTimer {
    const { clockRate } = this.process;
    return this.scheduler.after(Math.max(delayMs / clockRate, DELAY_MS_MIN), () => this.run(run));
  }

  every(intervalMs: number, run: () => void): HostTimer {
    let timer: HostTimer;
    const again = () => {
      timer = this.after(intervalMs, again);
      run();
    };
    timer = this.after(intervalMs, again);
    return { cancel: () => timer.cancel() };
  }

  soon(run: () => void): void {
    this.within(TURN_MS, run);
  }

  /** Runs after a random delay of at most `delayMsMax`. */
  within(delayMsMax: number, run: () => void): void {
    this.after((this.random.below(1000) / 1000) * delayMsMax, run);
  }

  /** Like `within`, for work that waits for the disk. */
  withinOfDisk(delayMsMax: number, run: () => void): void {
    this.within(delayMsMax * this.process.diskSlowness, () =>
      this.process.runOfDisk(() => {
        if (!this.ended) run();
      }),
    );
  }

  get syncDelayMs(): number {
    return this.process.syncDelayMs;
  }

  /** Runs the task now, or when the process is resumed. */
  run(task: () => void): void {
    if (this.ended) return;
    this.process.run(() => {
      if (!this.ended) task();
    });
  }

  /** The process has ended. */
  end(): void {
    this.ended = true;
  }
}
