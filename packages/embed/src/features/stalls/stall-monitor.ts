/** Counts and logs the turns of the event loop that take longer than a heartbeat interval. */

import { type PerformanceEntry, PerformanceObserver } from "node:perf_hooks";
import {
  type Family,
  formatMilliseconds,
  HERE,
  type Logger,
  labelled,
  setActivityListener,
  startTicker,
  switchActivity,
  type Ticker,
  threadCpuMs,
} from "@etcd-ts/base";
import type { Attach, Feature } from "../feature.ts";
import { type LongTurn, STALL_CAUSES, type StallCause, StallDetector } from "./stall-detector.ts";

/** Each cause has its own limit, so that one cannot hide another. */
const LINES_PER_PERIOD = 10;
const LOG_PERIOD_MS = 60_000;
/** Node reports a garbage collection within this many turns. */
const COLLECTION_DELAY_TURNS = 2;
const COLLECTIONS_KEPT_MAX = 512;

export const attachStallMonitor: Attach = ({ config, log }) =>
  new StallMonitor(config.heartbeatInterval, log);

class Tally {
  count = 0;
  seconds = 0;
  cpuSeconds = 0;
  countWhenLogged = 0;
  periodEndMs = 0;
  linesLeft = 0;
  /** CPU time of the costliest stall that was logged in this period. */
  loggedCpuMs = 0;
}

class StallMonitor implements Feature {
  // The ticks end with the member, and a longer wait would look like a pause.
  readonly stop = { "before-storage": () => this.end() };
  private readonly tallies = new Map(STALL_CAUSES.map((cause): [StallCause, Tally] => [cause, new Tally()]));
  private readonly collections: PerformanceEntry[] = [];
  private readonly observer = new PerformanceObserver((list) => this.onCollections(list.getEntries()));
  private ticker: Ticker | undefined;
  private next: NodeJS.Immediate | undefined;

  constructor(
    private readonly limitMs: number,
    private readonly log: Logger,
  ) {}

  start(): void {
    const detector = new StallDetector(this.limitMs, {
      nowMs: () => performance.now(),
      idleMs: () => performance.nodeTiming.idleTime,
      cpuMs: threadCpuMs,
    });
    const endTurn = () => {
      // An exception may have left an activity behind.
      switchActivity(undefined);
      const turn = detector.endTurn();
      if (turn !== undefined) afterTurns(COLLECTION_DELAY_TURNS, () => this.report(detector, turn));
    };
    let [isBusy, idleAtTickMs] = [false, 0];
    const onImmediate = () => {
      endTurn();
      this.next = undefined;
      if (isBusy) followIteration();
    };
    // Without a reference, it runs in this or the next iteration but does not cause one.
    const followIteration = () => {
      this.next ??= setImmediate(onImmediate).unref();
    };
    // On a quiet loop, iterations without an activity add up to far less than the limit.
    this.ticker = startTicker(this.limitMs, () => {
      endTurn();
      const { idleTime } = performance.nodeTiming;
      isBusy = idleTime - idleAtTickMs < this.limitMs / 2;
      idleAtTickMs = idleTime;
      if (isBusy) followIteration();
    });
    setActivityListener((ended) => {
      detector.onSwitch(ended);
      followIteration();
    });
    this.observer.observe({ entryTypes: ["gc"] });
  }

  metrics(): Family[] {
    const family = (name: string, help: string, field: "count" | "seconds" | "cpuSeconds") =>
      labelled(
        name,
        "counter",
        help,
        [...this.tallies].map(([cause, tally]) => ({ labels: [["cause", cause]], value: tally[field] })),
      );
    return [
      family(
        "etcd_server_stalls_total",
        "Turns of the event loop longer than a heartbeat interval.",
        "count",
      ),
      family("etcd_server_stall_seconds_total", "Duration of the stalls.", "seconds"),
      family("etcd_server_stall_cpu_seconds_total", "CPU time of the event loop in stalls.", "cpuSeconds"),
    ];
  }

  private end(): void {
    clearImmediate(this.next);
    this.ticker?.cancel();
    setActivityListener(undefined);
    this.observer.disconnect();
  }

  private onCollections(entries: readonly PerformanceEntry[]): void {
    const { collections } = this;
    for (const entry of entries) collections.push(entry);
    if (collections.length > COLLECTIONS_KEPT_MAX) collections.splice(0, COLLECTIONS_KEPT_MAX / 2);
  }

  private report(detector: StallDetector, turn: LongTurn): void {
    this.onCollections(this.observer.takeRecords());
    const collectionMs = this.collections
      .filter(({ startTime }) => startTime >= turn.startMs && startTime < turn.endMs)
      .reduce((sum, { duration }) => sum + duration, 0);
    const { cause, method, remote } = detector.attribute(turn, collectionMs);
    const tally = this.tallies.get(cause)!;
    tally.count++;
    tally.seconds += turn.tookMs / 1000;
    tally.cpuSeconds += turn.cpuMs / 1000;
    if (turn.endMs >= tally.periodEndMs) {
      tally.periodEndMs = turn.endMs + LOG_PERIOD_MS;
      tally.linesLeft = LINES_PER_PERIOD;
      tally.loggedCpuMs = this.limitMs;
    }
    // Slight stalls must not hide a grave one. Doubling keeps the number of further lines small.
    tally.linesLeft--;
    if (tally.linesLeft < 0 && turn.cpuMs < 2 * tally.loggedCpuMs) return;
    tally.loggedCpuMs = Math.max(tally.loggedCpuMs, turn.cpuMs);
    this.log.warn(HERE, "event loop stalled", {
      cause,
      method,
      remote,
      took: formatMilliseconds(turn.tookMs),
      "cpu-time": formatMilliseconds(turn.cpuMs),
      "gc-time": formatMilliseconds(collectionMs),
      "heartbeat-interval": formatMilliseconds(this.limitMs),
      suppressed: tally.count - tally.countWhenLogged - 1,
    });
    tally.countWhenLogged = tally.count;
  }
}

function afterTurns(count: number, run: () => void): void {
  if (count === 0) run();
  else setImmediate(afterTurns, count - 1, run);
}
