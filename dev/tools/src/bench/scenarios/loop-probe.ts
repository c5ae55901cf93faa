/**
 * `waits.ts` loads this file into a server. At each SIGUSR2 it writes the longest turn of the
 * event loop since the last one, in milliseconds, to the file LOOP_PROBE_FILE.
 */
import { writeFileSync } from "node:fs";
import { monitorEventLoopDelay, PerformanceObserver } from "node:perf_hooks";
import { isMainThread } from "node:worker_threads";

const RESOLUTION_MS = 1;

if (isMainThread) {
  const delays = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  delays.enable();
  let longestCollection = 0;
  new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) longestCollection = Math.max(longestCollection, duration);
  }).observe({ entryTypes: ["gc"] });
  process.on("SIGUSR2", () => {
    const turnMs = Math.max(0, delays.max / 1e6 - RESOLUTION_MS);
    writeFileSync(
      process.env.LOOP_PROBE_FILE!,
      JSON.stringify({ "longest turn, ms": turnMs, "longest collection, ms": longestCollection }),
    );
    longestCollection = 0;
    delays.reset();
  });
}
