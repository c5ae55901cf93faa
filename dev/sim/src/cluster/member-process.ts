/**
 * The process of one member of a cluster, and its faults. It can be paused and resumed (like
 * SIGSTOP, or a virtual machine that moves), its clock can be fast or slow and can jump ahead, and
 * its disk can be slow or stalled. If it ends, no other process is affected.
 */

import type { SimulatedProcess } from "../incarnation-clock.ts";

export class MemberProcess implements SimulatedProcess {
  clockAheadMs = 0;
  diskSlowness = 1;
  syncDelayMs = 0;
  isPaused = false;
  private backlog: (() => void)[] = [];
  private isDiskStalled = false;
  private diskBacklog: (() => void)[] = [];

  /** `onFailure`: called when a task has thrown. The process has ended then. */
  constructor(
    readonly clockRate: number,
    private readonly onFailure: (error: unknown) => void,
  ) {}

  run(task: () => void): void {
    if (this.isPaused) {
      this.backlog.push(task);
      return;
    }
    try {
      task();
    } catch (error) {
      this.onFailure(error);
    }
  }

  runOfDisk(task: () => void): void {
    if (this.isDiskStalled) this.diskBacklog.push(task);
    else task();
  }

  /** From now on its disk finishes nothing. */
  stallDisk(): void {
    this.isDiskStalled = true;
  }

  /** The disk finishes all that it was asked to do meanwhile. */
  resumeDisk(): void {
    this.isDiskStalled = false;
    const { diskBacklog } = this;
    this.diskBacklog = [];
    for (const task of diskBacklog) this.run(task);
  }

  pause(): void {
    this.isPaused = true;
  }

  /** Runs everything that was delayed by the pause. */
  resume(): void {
    this.isPaused = false;
    const { backlog } = this;
    this.backlog = [];
    for (const task of backlog) this.run(task);
  }

  /** Ends the process and drops all tasks that wait. */
  end(): void {
    this.isPaused = false;
    this.backlog = [];
    this.diskBacklog = [];
  }
}
