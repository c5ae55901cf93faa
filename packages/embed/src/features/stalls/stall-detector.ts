/**
 * Finds turns of the event loop that take longer than a limit, and their causes.
 *
 * Activities are timed by the wall clock, which also runs while the thread does not. So all time
 * in which the thread had no CPU, and all garbage collection, is deducted from the suspect. It is
 * named only if the rest is at least half of the turn's work.
 */

import { type Activity, hostOf, REPLICATED_PEER } from "@etcd-ts/base";

export const STALL_CAUSES = [
  "request",
  "replicated-entry",
  "background",
  "garbage-collection",
  "not-running",
  "unknown",
] as const;
export type StallCause = (typeof STALL_CAUSES)[number];

/** All of these clocks count milliseconds. */
export interface LoopClocks {
  nowMs(): number;
  /** The total time that the event loop has waited for events. */
  idleMs(): number;
  /** The total CPU time of this thread. This one is a system call. */
  cpuMs(): number;
}

export interface LongTurn {
  readonly startMs: number;
  readonly endMs: number;
  /** The duration excludes the time in which the loop had nothing to do. */
  readonly tookMs: number;
  /** A lower bound, short by at most a tenth of the limit. */
  readonly cpuMs: number;
  /** Wall time by the client's address and then by path. Empty strings stand for none. */
  readonly times: ReadonlyMap<string, ReadonlyMap<string, number>>;
}

export interface Attribution {
  readonly cause: StallCause;
  readonly method?: string | undefined;
  /** The client's address, without a port for many connections. Missing if no host is certain. */
  readonly remote?: string;
}

type Times = Map<string, Map<string, number>>;

/** The CPU time is read after this share of the limit was spent working. */
const CPU_READING_SHARE = 0.1;
/**
 * Activities that end within this share of the limit are not recorded, so short turns are cheap.
 */
const UNRECORDED_SHARE = 0.25;
/** A thread that had the CPU for this share of a turn was not kept from running. */
const RUNNING_SHARE = 0.75;

export class StallDetector {
  private startMs: number;
  private idleAtStartMs: number;
  private switchedAtMs: number;
  /** When recording begins. Undefined until the first activity of the turn. */
  private recordsFromMs: number | undefined;
  private times: Times | undefined;
  private cpuReadingMs: number;
  private busySinceReadingMs = 0;

  /** A timer must wake the event loop at least every `limitMs`. */
  constructor(
    private readonly limitMs: number,
    private readonly clocks: LoopClocks,
  ) {
    this.startMs = clocks.nowMs();
    this.switchedAtMs = this.startMs;
    this.idleAtStartMs = clocks.idleMs();
    this.cpuReadingMs = clocks.cpuMs();
  }

  onSwitch(ended: Activity | undefined): void {
    const nowMs = this.clocks.nowMs();
    const tookMs = nowMs - this.switchedAtMs;
    this.switchedAtMs = nowMs;
    this.recordsFromMs ??= nowMs + UNRECORDED_SHARE * this.limitMs;
    if (ended === undefined || nowMs < this.recordsFromMs) return;
    this.times ??= new Map();
    addTime(this.times, ended.peer?.address ?? "", ended.path ?? "", tookMs);
  }

  /**
   * Must be called in each iteration of the event loop that has an activity, and at least every
   * `limitMs`. Returns the turn if it was long.
   */
  endTurn(): LongTurn | undefined {
    const { clocks, limitMs, startMs, times } = this;
    const endMs = clocks.nowMs();
    const idleMs = clocks.idleMs() - this.idleAtStartMs;
    const busyMs = endMs - startMs - idleMs;
    this.startMs = endMs;
    this.idleAtStartMs += idleMs;
    this.recordsFromMs = undefined;
    this.times = undefined;
    // A process that is paused while it waits seems idle, but sleeps through its timer.
    const tookMs = busyMs + Math.max(idleMs - limitMs, 0);
    const earlierMs = this.busySinceReadingMs;
    this.busySinceReadingMs += busyMs;
    if (tookMs <= limitMs && this.busySinceReadingMs < CPU_READING_SHARE * limitMs) return undefined;
    const usedMs = clocks.cpuMs() - this.cpuReadingMs;
    this.cpuReadingMs += usedMs;
    this.busySinceReadingMs = 0;
    if (tookMs <= limitMs) return undefined;
    const cpuMs = Math.min(Math.max(usedMs - earlierMs, 0), busyMs);
    return { startMs, endMs, tookMs, cpuMs, times: times ?? new Map() };
  }

  /** `collectionMs`: the wall time of the garbage collections within the turn. */
  attribute({ tookMs, cpuMs, times }: LongTurn, collectionMs: number): Attribution {
    if (cpuMs < Math.min(this.limitMs, RUNNING_SHARE * tookMs)) return { cause: "not-running" };
    if (collectionMs >= tookMs / 2) return { cause: "garbage-collection" };
    const workMs = cpuMs * (1 - collectionMs / tookMs);
    const explains = (ms: number) => ms >= tookMs - workMs / 2;
    for (const [address, byPath] of [...times, ...mergedByHost(times)]) {
      if (!explains(totalMs(byPath))) continue;
      const cause = causeOf(address);
      const [path] = [...byPath].reduce((a, b) => (b[1] > a[1] ? b : a));
      return { cause, method: path || undefined, ...(cause === "request" && { remote: address }) };
    }
    let requestsMs = 0;
    for (const [address, byPath] of times) if (causeOf(address) === "request") requestsMs += totalMs(byPath);
    return { cause: explains(requestsMs) ? "request" : "unknown" };
  }
}

function mergedByHost(times: LongTurn["times"]): Times {
  const merged: Times = new Map();
  for (const [address, byPath] of times)
    for (const [path, ms] of byPath) addTime(merged, hostOf(address), path, ms);
  return merged;
}

function addTime(times: Times, address: string, path: string, ms: number): void {
  const byPath = times.get(address) ?? new Map<string, number>();
  times.set(address, byPath.set(path, (byPath.get(path) ?? 0) + ms));
}

function totalMs(byPath: ReadonlyMap<string, number>): number {
  return [...byPath.values()].reduce((sum, part) => sum + part);
}

function causeOf(address: string): StallCause {
  if (address === "") return "background";
  return address === REPLICATED_PEER.address ? "replicated-entry" : "request";
}
