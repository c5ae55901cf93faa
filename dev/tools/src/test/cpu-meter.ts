/**
 * Loaded into each test process, before the tests. At the exit, it appends a {@link CpuRecord} to
 * the file that the runner has named. CPU time shows the cost of a test on a busy machine too.
 */
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { afterEach, beforeEach } from "node:test";

export interface CpuRecord {
  /** The main file of the process. */
  readonly entry: string;
  /** On Linux, this includes the child processes that have ended. */
  readonly seconds: number;
  /** The tests that took over a second in this process. */
  readonly tests: { readonly name: string; readonly seconds: number }[];
}

const CLOCK_TICKS_PER_SECOND = 100;

const path = process.env.ETCD_TS_CPU_LOG;
// Threads and child processes inherit the option that loads this file.
delete process.env.ETCD_TS_CPU_LOG;
if (path !== undefined) {
  const tests: CpuRecord["tests"] = [];
  const starts = new WeakMap<object, number>();
  beforeEach((t) => void starts.set(t, ownSeconds()));
  afterEach((t) => {
    const seconds = ownSeconds() - starts.get(t)!;
    if (seconds > 1) tests.push({ name: t.name, seconds });
  });
  process.on("exit", () => {
    const record: CpuRecord = { entry: process.argv[1]!, seconds: ownSeconds() + childSeconds(), tests };
    appendFileSync(path, `${JSON.stringify(record)}\n`);
  });
}

function ownSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** These are the fields `cutime` and `cstime` of proc_pid_stat(5). */
function childSeconds(): number {
  if (!existsSync("/proc/self/stat")) return 0;
  const fields = readFileSync("/proc/self/stat", "latin1").split(") ").at(-1)!.split(" ");
  return (Number(fields[13]) + Number(fields[14])) / CLOCK_TICKS_PER_SECOND;
}
