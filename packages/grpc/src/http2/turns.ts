/**
 * The turns of the event loop, shared by the connections of one server or client.
 *
 * Sockets are read and handlers run while frames arrive (poll phase). Then one `setImmediate` calls
 * the host's `onTurnEnd` and does one write per connection. Output from elsewhere (a worker's
 * message, a timer) starts a turn of its own, or leaves at once if the host calls `flush`.
 */

import { TURN_INPUT_TIME, TURN_OUTPUT_TIME } from "../limits.ts";
import { DeadlineWheel, WHEEL_TICK_MS, type WheelEntry } from "./deadline-wheel.ts";

// Captured on import, so that an application's fake timers do not affect its client.
const { setInterval, clearInterval, setImmediate, performance } = globalThis;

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
  private touched: TurnMember[] = [];
  /** Those with more work, and those with much output. Who has waited longest is first. */
  private readonly waiting = new Set<TurnMember>();
  private readonly unwritten = new Set<TurnMember>();
  private endExpected = false;
  /** When this turn began to read connections. Undefined until then. */
  private startedAtMs: number | undefined = undefined;
  private readonly deadlines = new DeadlineWheel(performance.now());
  private deadlineTimer: NodeJS.Timeout | undefined = undefined;
  private readonly onTurnEnd: () => void;

  constructor(onTurnEnd: () => void) {
    this.onTurnEnd = onTurnEnd;
  }

  nowMs(): number {
    return performance.now();
  }

  /** No more time of this turn is for input, except for the small part that is always handled. */
  get isLong(): boolean {
    return this.startedAtMs !== undefined && this.nowMs() - this.startedAtMs >= TURN_INPUT_TIME.value;
  }

  flushAtEnd(member: TurnMember): void {
    this.touched.push(member);
    this.expectEnd();
  }

  resumeNext(member: TurnMember): void {
    this.waiting.add(member);
    this.expectEnd();
  }

  /** Writes the output of all connections now, but for large output that takes too long. */
  flush(): void {
    const members = this.touched;
    // A connection with more output continues after all others have had their turn.
    this.touched = [];
    for (const member of members) {
      if (member.hasMuchOutput) this.unwritten.add(member);
      else member.flush();
    }
    if (this.unwritten.size > 0) this.flushLarge();
  }

  addDeadline(entry: WheelEntry): void {
    if (this.deadlineTimer === undefined) {
      this.deadlines.advanceTo(this.nowMs());
      this.deadlineTimer = setInterval(this.onDeadlineTick, WHEEL_TICK_MS);
    }
    this.deadlines.add(entry);
  }

  removeDeadline(entry: WheelEntry): void {
    this.deadlines.remove(entry);
  }

  /** Makes sure that this turn gets an end. */
  expectEnd(): void {
    if (this.endExpected) return;
    this.endExpected = true;
    this.startedAtMs ??= this.nowMs();
    setImmediate(this.endTurn);
  }

  private readonly onDeadlineTick = (): void => {
    this.deadlines.advanceTo(this.nowMs());
    if (this.deadlines.length > 0) return;
    clearInterval(this.deadlineTimer);
    this.deadlineTimer = undefined;
  };

  private readonly endTurn = (): void => {
    this.endExpected = false;
    this.number++;
    this.startedAtMs = undefined;
    if (this.waiting.size > 0) this.resumeWaiting();
    this.onTurnEnd();
  };

  private resumeWaiting(): void {
    this.startedAtMs = this.nowMs();
    this.serve(this.waiting, (member) => {
      member.resume();
      return !this.isLong;
    });
  }

  private flushLarge(): void {
    const endsAtMs = this.nowMs() + TURN_OUTPUT_TIME.value;
    this.serve(this.unwritten, (member) => {
      member.flush();
      return this.nowMs() < endsAtMs;
    });
  }

  /**
   * Serves members as long as `servedInTime` returns true, and at least one. The others wait for
   * the next turn, and so does one that is added again meanwhile.
   */
  private serve(members: Set<TurnMember>, servedInTime: (member: TurnMember) => boolean): void {
    let left = members.size;
    for (const member of members) {
      members.delete(member);
      if (!servedInTime(member) || --left === 0) break;
    }
    if (members.size > 0) this.expectEnd();
  }
}
