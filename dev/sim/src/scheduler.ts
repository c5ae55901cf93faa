/**
 * Virtual time. Callbacks run in the order of their times, and in the order of their scheduling if
 * the times are equal. Nothing else happens, so a run depends only on its seed.
 */

interface Task {
  readonly atMs: number;
  readonly order: number;
  readonly run: () => void;
  cancelled: boolean;
}

export interface Cancellable {
  cancel(): void;
}

export class Scheduler {
  nowMs = 0;
  /** Number of tasks that have run. */
  executed = 0;
  private readonly tasks: Task[] = [];
  private nextOrder = 0;

  after(delayMs: number, run: () => void): Cancellable {
    const task: Task = { atMs: this.nowMs + delayMs, order: this.nextOrder++, run, cancelled: false };
    let at = this.tasks.length;
    while (at > 0 && isBefore(task, this.tasks[at - 1]!)) at--;
    this.tasks.splice(at, 0, task);
    return {
      cancel() {
        task.cancelled = true;
      },
    };
  }

  /** Runs tasks until the time is over or none is left. */
  runUntil(endMs: number): void {
    while (this.tasks.length > 0 && this.tasks[0]!.atMs <= endMs) {
      const task = this.tasks.shift()!;
      this.nowMs = task.atMs;
      if (task.cancelled) continue;
      this.executed++;
      task.run();
    }
    this.nowMs = Math.max(this.nowMs, endMs);
  }

  /** Drops all scheduled tasks. */
  clear(): void {
    this.tasks.length = 0;
  }
}

function isBefore(a: Task, b: Task): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}

/**
 * Thrown by a simulated disk at the change before which the power fails. It ends the whole process.
 */
export class PowerCut extends Error {}
