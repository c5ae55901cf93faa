/**
 * Adapts V8 and the C allocator to the load and to the memory limit. By themselves, both keep the
 * memory of the busiest moment. The settings apply to the whole process, so embedded members do not
 * use them.
 */

import { readFileSync } from "node:fs";
import { PerformanceObserver } from "node:perf_hooks";
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { collectGarbage, memoryOfProcess, setAllocatorSlack, trimAllocator } from "@etcd-ts/base";
import { CHECK_INTERVAL_MS, MemoryGovernor } from "./memory-governor.ts";

/** The newest V8 that is known to have these flags. It prints an error for an unknown one. */
const V8_MAJOR_MAX = 14;
/**
 * By default, V8 does a full collection after each 64 MiB of new buffers, however many there are.
 * From this version on, it can wait until they have grown by a factor instead.
 */
const V8_MAJOR_WITH_BUFFER_LIMIT = 14;
const BUFFER_GROWTH = 1.15;

/**
 * Returns the function to call when the start is over. Flags are set only from then on: with any
 * but the default ones, V8 rejects Node's precompiled modules, and each thread compiles them again.
 */
export function tuneRuntime(): () => void {
  const governor = new MemoryGovernor(memoryOfProcess(), {
    nowMs: () => performance.now(),
    busyMs: () => performance.eventLoopUtilization().active,
    cpuMs() {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1000;
    },
    heapBytes: (generation) =>
      getHeapSpaceStatistics().find((it) => it.space_name === `${generation}_space`)?.space_size ?? 0,
    bufferBytes: () => getHeapStatistics().external_memory,
    residentBytes,
    setAllocatorSlack,
    collect: collectGarbage,
    trim: trimAllocator,
  });
  const check = () => {
    governor.check();
    setTimeout(check, CHECK_INTERVAL_MS).unref();
  };
  const v8Major = Number.parseInt(process.versions.v8, 10);
  let scalesWithBuffers = false;
  const steerGrowth = (collections: number) => {
    setFlagsFromString(`--semi-space-growth-factor=${governor.mayGrowAfter(collections) ? 2 : 1}`);
    setFlagsFromString(`--heap-growing-percent=${governor.oldGrowthPercent}`);
    if (scalesWithBuffers || v8Major < V8_MAJOR_WITH_BUFFER_LIMIT || !governor.hasManyBuffers) return;
    scalesWithBuffers = true;
    setFlagsFromString(`--external-memory-max-growing-factor=${BUFFER_GROWTH}`);
    setFlagsFromString("--external-memory-accounted-in-global-limit");
  };
  setTimeout(check, 100).unref();
  return () => {
    if (v8Major > V8_MAJOR_MAX) return;
    steerGrowth(0);
    new PerformanceObserver((list) => steerGrowth(list.getEntries().length)).observe({ entryTypes: ["gc"] });
    // V8 resets the factor whenever it creates a heap.
    process.on("worker", (worker) => worker.once("online", () => steerGrowth(0)));
  };
}

/**
 * The resident memory without mapped files. The kernel evicts those near the limit, so they would
 * hide growth.
 */
function residentBytes(): number {
  try {
    if (process.platform !== "linux") return process.memoryUsage.rss();
    return 1024 * Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync("/proc/self/status", "utf8"))?.[1] ?? 0);
  } catch {
    return 0; // There is no /proc, or no free file descriptor.
  }
}
