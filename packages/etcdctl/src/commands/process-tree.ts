/**
 * A child process and its descendants. A shell that gets a signal dies without passing it on, and
 * its orphaned workers are then recognized by the `ETCD_LOCK_KEY` that they have inherited. A process group
 * would be simpler, but would take the command away from the terminal. Without `/proc`, the tree is
 * only the child.
 */

import type { ChildProcess } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

interface ProcessStatus {
  readonly parent: number;
  readonly session: number;
  /** In clock ticks. It tells a process from a later one with the same ID. */
  readonly startTime: string;
}

const POLL_INTERVAL_MS = 50;

export class ProcessTree {
  /** The start time of each descendant that was alive at the last scan, by process ID. */
  private descendants = new Map<number, string>();

  /** The child's lock key, and those of nested locks, which replace the variable. */
  private readonly lockKeys = new Set<string | undefined>();

  constructor(
    private readonly child: ChildProcess,
    lockKey: string | undefined,
  ) {
    this.lockKeys.add(lockKey);
  }

  /** Adds orphans and the children of all known processes, and forgets those that have ended. */
  scan(): void {
    const processes = runningProcesses();
    const known = [...this.descendants].filter(([pid, time]) => processes.get(pid)?.startTime === time);
    this.descendants = new Map(known);
    this.addChildren(processes);
    for (const pid of this.descendants.keys()) this.lockKeys.add(lockKeyOf(pid));
    // A daemon has left the session on purpose.
    const ownSession = processes.get(process.pid)?.session;
    for (const [pid, { session, startTime }] of processes) {
      const key = session === ownSession && pid !== this.child.pid ? lockKeyOf(pid) : undefined;
      if (key !== undefined && key !== process.env.ETCD_LOCK_KEY && this.lockKeys.has(key))
        this.descendants.set(pid, startTime);
    }
    this.addChildren(processes);
  }

  kill(signal: NodeJS.Signals): void {
    this.scan();
    this.child.kill(signal);
    for (const pid of this.descendants.keys())
      try {
        process.kill(pid, signal);
      } catch {
        // The process has just ended, or belongs to another user.
      }
  }

  /** Resolves at once if the tree was never scanned, so a command can leave a daemon behind. */
  async descendantsEnded(): Promise<void> {
    while (this.descendants.size > 0) {
      await sleep(POLL_INTERVAL_MS);
      this.scan();
    }
  }

  private addChildren(processes: ReadonlyMap<number, ProcessStatus>): void {
    const parents = new Set(this.descendants.keys());
    if (this.child.exitCode === null && this.child.signalCode === null) parents.add(this.child.pid!);
    for (const ancestor of parents)
      for (const [pid, { parent, startTime }] of processes) {
        if (parent !== ancestor) continue;
        parents.add(pid);
        this.descendants.set(pid, startTime);
      }
  }
}

function lockKeyOf(pid: number): string | undefined {
  const environment = orUndefined(() => readFileSync(`/proc/${pid}/environ`, "utf8"));
  return /(?:^|\0)ETCD_LOCK_KEY=([^\0]*)/.exec(environment ?? "")?.[1];
}

function runningProcesses(): Map<number, ProcessStatus> {
  const processes = new Map<number, ProcessStatus>();
  if (process.platform !== "linux") return processes;
  for (const name of orUndefined(() => readdirSync("/proc")) ?? []) {
    const stat = /^\d+$/.test(name)
      ? orUndefined(() => readFileSync(`/proc/${name}/stat`, "latin1"))
      : undefined;
    if (stat === undefined) continue;
    // The fields of proc_pid_stat(5), from the third on. The name before them can contain anything.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    if (fields[0] !== "Z")
      processes.set(Number(name), {
        parent: Number(fields[1]),
        session: Number(fields[3]),
        startTime: fields[19]!,
      });
  }
  return processes;
}

function orUndefined<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
