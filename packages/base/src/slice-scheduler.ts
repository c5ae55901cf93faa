/**
 * Shares the turns of the event loop among long tasks: the input and output of HTTP/2 connections,
 * reads of the store, and the steps of HTTP/1 and the gateway. Each kind of work has its own
 * budget, so that one kind cannot starve another.
 *
 * The owner supplies the clock and the turns, so the deterministic core can use it too.
 */

import type { Clock } from "./clock.ts";
import { FairQueue } from "./fair-queue.ts";

/** One very long step must not stop its kind of work for more turns than this. */
const CARRIED_TURNS_MAX = 16;

/** The time that one kind of work may use in one turn. */
export class TimeSlice {
  private timedMs = 0;
  private startedAtMs: number | undefined = undefined;

  constructor(
    private readonly clock: Pick<Clock, "nowMs">,
    private readonly budgetMs: number,
  ) {}

  get usedMs(): number {
    return this.startedAtMs === undefined ? this.timedMs : this.clock.nowMs() - this.startedAtMs;
  }

  get isSpent(): boolean {
    return this.usedMs >= this.budgetMs;
  }

  /** Called at the beginning of each turn. */
  renew(): void {
    this.timedMs = 0;
    this.startedAtMs = undefined;
  }

  /** Like `renew`, but time beyond the budget counts toward the next turns. */
  carryOver(): void {
    this.timedMs = Math.min(Math.max(this.timedMs - this.budgetMs, 0), CARRIED_TURNS_MAX * this.budgetMs);
  }

  /** Counts all time from now until `renew`, for work that `time` cannot enclose. */
  start(): void {
    this.startedAtMs ??= this.clock.nowMs();
  }

  /** Runs `work` at once, and counts its time. Nested calls count once. */
  time<Result>(work: () => Result): Result {
    const { timedMs } = this;
    const startedAtMs = this.clock.nowMs();
    const result = work();
    this.timedMs = timedMs + this.clock.nowMs() - startedAtMs;
    return result;
  }
}

/** Tasks that continue in a later turn. Their clients are served round-robin. */
export class SliceScheduler<Task> {
  private readonly tasks = new FairQueue<unknown, Task>();

  /**
   * `runTask` runs one slice of a task, and adds the task again if it has more to do. After
   * `requestTurn`, the owner must call `run` in a later turn.
   */
  constructor(
    private readonly slice: Pick<TimeSlice, "isSpent">,
    private readonly runTask: (task: Task) => void,
    private readonly requestTurn: () => void,
  ) {}

  get length(): number {
    return this.tasks.length;
  }

  /** Queues a task that is its own client, unless it is queued. The caller arranges for `run`. */
  add(task: Task): void {
    if (this.tasks.lengthOf(task) === 0) this.tasks.push(task, task);
  }

  /** Queues one of a client's tasks. The caller arranges for `run`. */
  addFor(client: unknown, task: Task): void {
    this.tasks.push(client, task);
  }

  /**
   * Runs up to `count` slices, until the budget is spent. The first runs in any case, so that new
   * work cannot starve the queue.
   */
  run(count = this.length): void {
    for (let i = 0; i < count && this.length > 0 && (i === 0 || !this.slice.isSpent); i++) {
      this.runTask(this.tasks.take());
    }
    if (this.length > 0) this.requestTurn();
  }

  /** Removes the tasks for which `isWanted` returns false. */
  keep(isWanted: (task: Task) => boolean): void {
    this.tasks.keep(isWanted);
  }

  takeAll(): readonly Task[] {
    return this.tasks.takeAll();
  }
}
