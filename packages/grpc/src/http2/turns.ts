/**
 * The turns of the event loop, shared by the connections of one server or client.
 *
 * Sockets are read and handlers run while frames arrive (poll phase). Then one `setImmediate` calls
 * the host's `onTurnEnd` and does one write per connection. Output from elsewhere (a worker's
 * message, a timer) starts a turn of its own, or leaves at once if the host calls `flush`.
 */

import { SliceScheduler, TimeSlice } from "@etcd-ts/base";
import { TURN_INPUT_MS, TURN_INPUT_MS_MAX, TURN_OUTPUT_MS } from "../limits.ts";
import { DeadlineWheel, type WheelEntry } from "./deadline-wheel.ts";

// Captured on import, so that an application's fake timers do not affect its client.
const { setTimeout, clearTimeout, setImmediate, performance } = globalThis;

/** A connection with its socket. */
export interface TurnMember {
  /** Continues with work that did not fit into the turn before. */
  resume(): void;
  /** Writes the output of the turn. */
  flush(): void;
  /** Whether the output is large, so that it may wait while others have large output too. */
  readonly hasMuchOutput: boolean;
}

export class Turns {
  /** The number of the current turn. */
  number = 0;
  /** How long the last turn took, with the work at its end. */
  lastMs = 0;
  private touched: TurnMember[] = [];
  private readonly input = new TimeSlice(this, TURN_INPUT_MS);
  private readonly output = new TimeSlice(this, TURN_OUTPUT_MS);
  /** Connections with more input, and those with much output. */
  private readonly waiting = new SliceScheduler<TurnMember>(
    this.input,
    (member) => member.resume(),
    () => this.expectEnd(),
  );
  private readonly unwritten = new SliceScheduler<TurnMember>(
    this.output,
    (member) => member.flush(),
    () => this.expectEnd(),
  );
  private endExpected = false;
  private readonly deadlines = new DeadlineWheel(performance.now());
  private deadlineTimer: NodeJS.Timeout | undefined = undefined;
  private deadlineTimerAtMs = Number.POSITIVE_INFINITY;

  constructor(private readonly onTurnEnd: () => void) {}

  nowMs(): number {
    return performance.now();
  }

  /** The turn's time for input is used up. Each connection still gets a small portion handled. */
  get isLong(): boolean {
    return this.input.isSpent;
  }

  /** The turn has taken so long that no further input is handled, not even a small portion. */
  get isOverrun(): boolean {
    return this.input.usedMs >= TURN_INPUT_MS_MAX;
  }

  flushAtEnd(member: TurnMember): void {
    this.touched.push(member);
    this.expectEnd();
  }

  resumeNext(member: TurnMember): void {
    this.waiting.add(member);
    this.expectEnd();
  }

  /** Writes the output of all connections now. Large output beyond the time limit is deferred. */
  flush(): void {
    const members = this.touched;
    // A connection with more output continues after all others have written theirs.
    this.touched = [];
    for (const member of members) {
      if (member.hasMuchOutput) this.unwritten.add(member);
      else member.flush();
    }
    if (this.unwritten.length === 0) return;
    this.output.renew();
    this.output.start();
    this.unwritten.run();
  }

  /** The timer outlives its calls, so that a series of short calls wakes the process only once. */
  addDeadline(entry: WheelEntry): void {
    const atMs = this.deadlines.add(entry);
    if (atMs < this.deadlineTimerAtMs) this.setDeadlineTimer(atMs);
    else if (this.deadlines.length === 1) this.deadlineTimer?.ref();
  }

  removeDeadline(entry: WheelEntry): void {
    this.deadlines.remove(entry);
    if (this.deadlines.length === 0) this.deadlineTimer?.unref();
  }

  /** Schedules the end of this turn, unless it is already scheduled. */
  expectEnd(): void {
    if (this.endExpected) return;
    this.endExpected = true;
    this.input.start();
    setImmediate(this.endTurn);
  }

  private setDeadlineTimer(atMs: number): void {
    clearTimeout(this.deadlineTimer);
    this.deadlineTimerAtMs = atMs;
    this.deadlineTimer =
      atMs === Number.POSITIVE_INFINITY
        ? undefined
        : setTimeout(this.onDeadlineTimer, Math.max(Math.ceil(atMs - this.nowMs()), 1));
  }

  private readonly onDeadlineTimer = (): void => {
    this.deadlines.advanceTo(this.nowMs());
    this.setDeadlineTimer(this.deadlines.nextAdvanceMs());
  };

  private readonly endTurn = (): void => {
    this.endExpected = false;
    this.number++;
    const startedAtMs = this.nowMs() - this.input.usedMs;
    this.input.renew();
    if (this.waiting.length > 0) {
      this.input.start();
      this.waiting.run();
    }
    this.onTurnEnd();
    this.lastMs = this.nowMs() - startedAtMs;
  };
}
