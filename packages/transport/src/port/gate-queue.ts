/**
 * Shares a slice of each turn among the steps of anonymous connections. Ports are served
 * round-robin, and so are the addresses within a port. Connections that have just begun go first,
 * so that in a burst each handshake finishes before thousands more start.
 *
 * Steps run only in the check phase. Node completes a TLS write at the beginning of the next one,
 * and would drop the alert for a client whose answer is processed before that.
 */

import { type Clock, FairQueue, SliceScheduler, TimeSlice, threadCpuMs } from "@etcd-ts/base";
import { ANONYMOUS_MS_PER_TURN } from "./limits.ts";

// Captured on import, so that the fake timers of one test do not stop the ports of the next.
const { setTimeout } = globalThis;

/**
 * A step cannot be interrupted, so time beyond the budget is repaid by turns without steps. From
 * this much excess on, which no honest handshake causes, those turns also wait for a timer, so that
 * other clients are served.
 */
const PAUSE_FROM_MS = 50;
/** Steps without priority get at least one slot in each round of this many. */
const STEPS_PER_ROUND = 8;

/** Shares the time for anonymous connections among all ports of a thread. */
export class GateScheduler {
  readonly slice: TimeSlice;
  private readonly ports: SliceScheduler<GateQueue>;
  private isScheduled = false;

  constructor(clock: Pick<Clock, "nowMs">) {
    this.slice = new TimeSlice(clock, ANONYMOUS_MS_PER_TURN);
    this.ports = new SliceScheduler(
      this.slice,
      (port) => port.runStep(),
      () => this.schedule(),
    );
  }

  add(port: GateQueue): void {
    this.ports.add(port);
    this.schedule();
  }

  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    setImmediate(this.runTurn);
  }

  private readonly runTurn = (): void => {
    const { slice } = this;
    slice.carryOver();
    if (slice.usedMs >= PAUSE_FROM_MS) setTimeout(() => setImmediate(this.runTurn), ANONYMOUS_MS_PER_TURN);
    else if (slice.isSpent) setImmediate(this.runTurn);
    else {
      this.isScheduled = false;
      this.ports.run(Number.POSITIVE_INFINITY);
    }
  };
}

/** Counts CPU time, so that new clients do not pay for a throttled or paused process. */
const SCHEDULER_OF_THREAD = new GateScheduler({ nowMs: threadCpuMs });

/** The waiting steps of one port. */
export class GateQueue {
  private readonly scheduler: GateScheduler;
  private readonly first = new FairQueue<string, () => void>();
  private readonly others = new FairQueue<string, () => void>();
  private stepCount = 0;

  constructor(scheduler = SCHEDULER_OF_THREAD) {
    this.scheduler = scheduler;
  }

  add(host: string, step: () => void, hasPriority: boolean): void {
    const { first, others } = this;
    // An address with no waiting steps gets priority, so that a burst from another cannot delay it.
    const isAlone = first.lengthOf(host) + others.lengthOf(host) === 0;
    (hasPriority || isAlone ? first : others).push(host, step);
    this.scheduler.add(this);
  }

  /** Whether the time of this turn is used up. */
  get isSpent(): boolean {
    return this.scheduler.slice.isSpent;
  }

  /** Runs `work` at once, and counts its time. */
  time<Result>(work: () => Result): Result {
    return this.scheduler.slice.time(work);
  }

  /** Called by the scheduler. */
  runStep(): void {
    const { first, others } = this;
    this.stepCount++;
    const takesOther = others.length > 0 && (first.length === 0 || this.stepCount % STEPS_PER_ROUND === 0);
    const step = (takesOther ? others : first).take();
    if (first.length + others.length > 0) this.scheduler.add(this);
    this.time(step);
  }
}
