/**
 * Searches one target for a time or a number of runs. The search has its own thread. If an input
 * never ends or uses too much memory, the thread is terminated, the input is a finding, and a new
 * thread continues with the next seed.
 */

import { Worker } from "node:worker_threads";
import type { Finding } from "./search.ts";
import type { PreparedTarget } from "./targets.ts";

/** CPU time after which an input counts as endless. */
const HANG_CPU_MS = 20_000;
const POLL_MS = 500;
const HEAP_MEGABYTES = 512;
const INPUT_BYTES_MAX = 1 << 20;
/** The search ends after this many terminated threads. */
const ATTEMPTS_MAX = 5;

export interface FuzzOptions {
  readonly seed?: number;
  readonly runs?: number;
  readonly minutes?: number;
  readonly findingsMax?: number;
  readonly hangCpuMs?: number;
  readonly heapMegabytes?: number;
  /** The inputs of earlier findings. */
  readonly found?: Buffer[];
  /** Treats a result that is hard to reach as a bug. */
  readonly planted?: boolean;
}

export async function fuzz(prepared: PreparedTarget, options: FuzzOptions) {
  const {
    seed = 1,
    runs = Infinity,
    minutes = Infinity,
    findingsMax = Infinity,
    hangCpuMs = HANG_CPU_MS,
  } = options;
  const { found = [], planted = false, heapMegabytes = HEAP_MEGABYTES } = options;
  const endsAtMs = Date.now() + minutes * 60_000;
  const total = { executions: 0, branchesTaken: 0, findings: [] as Finding[] };
  for (let attempt = 0; ; attempt++) {
    const runsMax = runs - total.executions;
    const job = {
      ...prepared,
      found,
      planted,
      seed: seed + attempt,
      runsMax,
      endsAtMs,
      findingsMax,
      heapMegabytes,
    };
    const { executions, branchesTaken, findings, isWhole } = await searchOnThread(job, hangCpuMs);
    total.executions += executions;
    total.branchesTaken = Math.max(total.branchesTaken, branchesTaken);
    total.findings.push(...findings);
    const isOver = total.executions >= runs || Date.now() >= endsAtMs || total.findings.length >= findingsMax;
    if (isWhole || isOver || attempt === ATTEMPTS_MAX) return total;
  }
}

async function searchOnThread(job: PreparedTarget & { heapMegabytes: number }, hangCpuMs: number) {
  const progress = new Int32Array(new SharedArrayBuffer(8));
  const current = new Uint8Array(new SharedArrayBuffer(INPUT_BYTES_MAX));
  const worker = new Worker(new URL("./search-worker.ts", import.meta.url), {
    workerData: { ...job, progress, current },
    resourceLimits: { maxOldGenerationSizeMb: job.heapMegabytes },
  });
  const findings: Finding[] = [];
  const fatal = (kind: string, text: string) =>
    findings.push({ kind, text, input: Buffer.from(current.subarray(0, progress[1])) });
  const watch = watchForHang(progress, hangCpuMs, () => {
    fatal("hang", `no end after ${hangCpuMs / 1000} s of processor time`);
    worker.terminate();
  });
  let done: { executions: number; branchesTaken: number } | undefined;
  worker.on("message", (message) => {
    if (message.finding === undefined) done = message.done;
    else findings.push({ ...message.finding, input: Buffer.from(message.finding.input) });
  });
  worker.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code !== "ERR_WORKER_OUT_OF_MEMORY") fatal("exception", error.stack ?? String(error));
    else fatal("memory", `more than ${job.heapMegabytes} MiB of heap`);
  });
  await new Promise((resolve) => worker.on("exit", resolve));
  clearInterval(watch);
  const unfinished = { executions: progress[0]!, branchesTaken: 0 };
  return { ...(done ?? unfinished), findings, isWhole: done !== undefined };
}

/** Calls `onHang` once if one input has used too much CPU time. */
function watchForHang(progress: Int32Array, hangCpuMs: number, onHang: () => void) {
  let last = -1;
  let before = process.cpuUsage();
  const timer = setInterval(() => {
    const { user, system } = process.cpuUsage(before);
    if (progress[0]! !== last) {
      last = progress[0]!;
      before = process.cpuUsage();
    } else if ((user + system) / 1000 > hangCpuMs) {
      clearInterval(timer);
      onHang();
    }
  }, POLL_MS);
  return timer;
}
