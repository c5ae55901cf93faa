/**
 * Metrics of the process and of Node. Upstream's `go_*` metrics have the closest values that V8
 * and Node know, so that dashboards for upstream show something useful. Node's own metrics are
 * named `process_nodejs_*`.
 *
 *     go_memstats_heap_inuse_bytes, _alloc_bytes   V8's used heap
 *     go_memstats_heap_sys_bytes                   V8's total heap
 *     go_memstats_next_gc_bytes                    V8's heap limit
 *     go_memstats_mallocs_total, _frees_total      no equivalent: 0
 *     go_goroutines                                active resources of the event loop
 *     go_threads                                   threads of the process
 *     go_gc_*                                      V8's collections
 */

import { readdirSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { monitorEventLoopDelay, PerformanceObserver } from "node:perf_hooks";
import { getHeapStatistics } from "node:v8";
import { counter, type Family, gauge, labelled, type Sample } from "@etcd-ts/base";

/** Ticks of the kernel's clock per second, for user programs. */
const TICKS_PER_SECOND = 100;
const KIBIBYTE = 1024;
/** Each sample of the event loop's delay wakes an idle process. */
const LAG_INTERVAL_MS = 250;

export class ProcessFamilies {
  private readonly delay = monitorEventLoopDelay({ resolution: LAG_INTERVAL_MS });

  constructor(private readonly collections: GcObserver) {
    this.delay.enable();
  }

  families(): Family[] {
    const usage = processMemory();
    return [
      ...processFamilies(usage.rss),
      ...fileDescriptorFamilies(),
      ...heapFamilies(this.collections, usage),
      ...collectorFamilies(this.collections),
      ...threadFamilies(),
      ...nodeFamilies(this.delay, usage),
    ];
  }
}

function processFamilies(residentBytes: number): Family[] {
  const { user, system } = process.cpuUsage();
  const memory = statusValues();
  const traffic = networkTraffic();
  return [
    counter("process_cpu_seconds_total", "CPU time of the process.", (user + system) / 1e6),
    gauge("process_resident_memory_bytes", "Resident memory.", residentBytes),
    gauge("process_virtual_memory_bytes", "Virtual memory.", memory.virtualBytes),
    gauge("process_virtual_memory_max_bytes", "Limit of virtual memory.", addressSpaceLimit()),
    gauge("process_start_time_seconds", "Unix time of the start.", startTimeSeconds()),
    counter("process_network_receive_bytes_total", "Bytes received by the system.", traffic.received),
    counter("process_network_transmit_bytes_total", "Bytes sent by the system.", traffic.sent),
  ];
}

function fileDescriptorFamilies(): Family[] {
  const limit = fileDescriptorLimit();
  const used = openFileDescriptors();
  return [
    gauge("process_max_fds", "Limit of open files.", limit),
    gauge("process_open_fds", "Open files.", used),
    gauge("os_fd_limit", "Limit of open files.", limit),
    gauge("os_fd_used", "Open files.", used),
  ];
}

function heapFamilies(collections: GcObserver, { external, arrayBuffers, rss }: ProcessMemory): Family[] {
  const heap = getHeapStatistics();
  const memory: readonly (readonly [string, number])[] = [
    ["alloc_bytes", heap.used_heap_size],
    ["sys_bytes", rss],
    ["heap_alloc_bytes", heap.used_heap_size],
    ["heap_inuse_bytes", heap.used_heap_size],
    ["heap_idle_bytes", heap.total_heap_size - heap.used_heap_size],
    ["heap_released_bytes", heap.total_heap_size - heap.total_physical_size],
    ["heap_sys_bytes", heap.total_heap_size],
    ["heap_objects", heap.number_of_native_contexts],
    ["next_gc_bytes", heap.heap_size_limit],
    ["last_gc_time_seconds", collections.lastSeconds],
    ["gc_sys_bytes", heap.malloced_memory],
    ["other_sys_bytes", external],
    ["buck_hash_sys_bytes", arrayBuffers],
    ["mcache_inuse_bytes", 0],
    ["mcache_sys_bytes", 0],
    ["mspan_inuse_bytes", 0],
    ["mspan_sys_bytes", 0],
    ["stack_inuse_bytes", 0],
    ["stack_sys_bytes", 0],
  ];
  const help = "Nearest V8 equivalent of this Go memory statistic.";
  return [
    ...memory.map(([name, value]) => gauge(`go_memstats_${name}`, help, Math.max(value, 0))),
    counter("go_memstats_alloc_bytes_total", help, heap.used_heap_size + collections.freedBytes),
    counter("go_memstats_mallocs_total", help, 0),
    counter("go_memstats_frees_total", help, 0),
  ];
}

function collectorFamilies(collections: GcObserver): Family[] {
  return [
    labelled("go_gc_duration_seconds", "summary", "Pauses of V8's collections.", [
      { labels: [], value: collections.summary() },
    ]),
    gauge("go_gc_gogc_percent", "Constant; V8 has no such setting.", 100),
    gauge("go_gc_gomemlimit_bytes", "Limit of V8's heap.", getHeapStatistics().heap_size_limit),
  ];
}

function threadFamilies(): Family[] {
  return [
    gauge("go_goroutines", "Active resources of the event loop.", process.getActiveResourcesInfo().length),
    gauge("go_threads", "Threads of the process.", statusValues().threads),
    gauge("go_sched_gomaxprocs_threads", "Processors that the process may use.", availableParallelism()),
    labelled("go_info", "gauge", "Version of the runtime.", [
      { labels: [["version", process.version]], value: 1 },
    ]),
  ];
}

function nodeFamilies(
  delay: ReturnType<typeof monitorEventLoopDelay>,
  { external, arrayBuffers }: ProcessMemory,
): Family[] {
  const heap = getHeapStatistics();
  return [
    labelled("process_nodejs_version_info", "gauge", "Version of Node.", [
      { labels: [["version", process.version]], value: 1 },
    ]),
    gauge("process_nodejs_heap_size_total_bytes", "V8's heap.", heap.total_heap_size),
    gauge("process_nodejs_heap_size_used_bytes", "V8's heap in use.", heap.used_heap_size),
    gauge("process_nodejs_external_memory_bytes", "Memory of objects outside of the heap.", external),
    gauge("process_nodejs_array_buffers_bytes", "Memory of buffers.", arrayBuffers),
    gauge(
      "process_nodejs_eventloop_lag_mean_seconds",
      "Mean delay of the event loop.",
      lagSeconds(delay.mean || 0),
    ),
    gauge(
      "process_nodejs_eventloop_lag_max_seconds",
      "Largest delay of the event loop.",
      lagSeconds(delay.max),
    ),
    gauge(
      "process_nodejs_eventloop_lag_p99_seconds",
      "99th percentile of it.",
      lagSeconds(delay.percentile(99)),
    ),
  ];
}

/** Node records the time between two samples, which includes the interval. */
function lagSeconds(nanoseconds: number): number {
  return Math.max(nanoseconds / 1e6 - LAG_INTERVAL_MS, 0) / 1000;
}

// Values that only the system knows. 0 if it does not report them.

function fileText(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

function statusValues(): { readonly virtualBytes: number; readonly threads: number } {
  const status = fileText("/proc/self/status");
  return {
    virtualBytes: Number(/^VmSize:\s+(\d+)/m.exec(status)?.[1] ?? 0) * KIBIBYTE,
    threads: Number(/^Threads:\s+(\d+)/m.exec(status)?.[1] ?? 0),
  };
}

function openFileDescriptors(): number {
  try {
    // The descriptor that reads the directory is not counted.
    return readdirSync("/proc/self/fd").length - 1;
  } catch {
    return 0;
  }
}

/** Unlimited is the largest 64-bit number, like upstream. */
function addressSpaceLimit(): number {
  const limit = /^Max address space\s+(\S+)/m.exec(fileText("/proc/self/limits"))?.[1];
  return limit === undefined || limit === "unlimited" ? 2 ** 64 : Number(limit);
}

function startTimeSeconds(): number {
  const bootSeconds = Number(/^btime (\d+)/m.exec(fileText("/proc/stat"))?.[1] ?? 0);
  const behindName = fileText("/proc/self/stat")
    .replace(/^.*\) /s, "")
    .split(" ");
  const ticks = Number(behindName[19] ?? 0);
  if (bootSeconds === 0) return Math.round(Date.now() / 1000 - process.uptime());
  return bootSeconds + ticks / TICKS_PER_SECOND;
}

function networkTraffic(): { readonly received: number; readonly sent: number } {
  const lines = fileText("/proc/self/net/netstat").split("\n");
  const at = lines.findIndex((line) => line.startsWith("IpExt:"));
  const names = lines[at]?.split(" ") ?? [];
  const values = lines[at + 1]?.split(" ") ?? [];
  const of = (name: string) => Number(values[names.indexOf(name)] ?? 0);
  return at < 0 ? { received: 0, sent: 0 } : { received: of("InOctets"), sent: of("OutOctets") };
}

/** How many durations are kept to compute quantiles. */
const KEPT = 256;

/** V8's garbage collections since the start: their number, duration and effect. */
export class GcObserver {
  lastSeconds = 0;
  /** The bytes that collections have freed, estimated from the size of the heap. */
  freedBytes = 0;
  private count = 0;
  private sum = 0;
  private readonly recent: number[] = [];
  private usedBytes = getHeapStatistics().used_heap_size;

  constructor() {
    new PerformanceObserver((list) => {
      for (const { duration } of list.getEntries()) this.add(duration / 1000);
    }).observe({ entryTypes: ["gc"] });
  }

  summary(): Sample["value"] {
    const sorted = [...this.recent].sort((a, b) => a - b);
    const at = (quantile: number): number => sorted[Math.round(quantile * (sorted.length - 1))] ?? 0;
    return {
      kind: "summary",
      quantiles: [0, 0.25, 0.5, 0.75, 1].map((quantile) => [quantile, at(quantile)] as const),
      sum: this.sum,
      count: this.count,
    };
  }

  private add(seconds: number): void {
    this.count++;
    this.sum += seconds;
    this.lastSeconds = Date.now() / 1000;
    this.recent[this.count % KEPT] = seconds;
    const used = getHeapStatistics().used_heap_size;
    this.freedBytes += Math.max(this.usedBytes - used, 0);
    this.usedBytes = used;
  }
}

/** The soft limit of open files. 0 if the system does not report it. */
export function fileDescriptorLimit(): number {
  try {
    const limits = readFileSync("/proc/self/limits", "utf8");
    return Number(/^Max open files\s+(\d+)/m.exec(limits)?.[1] ?? 0);
  } catch {
    return 0;
  }
}

type ProcessMemory = Pick<NodeJS.MemoryUsage, "rss" | "external" | "arrayBuffers">;

/** In bytes. All are 0 if the system does not report them, as in a chroot without /proc. */
export function processMemory(): ProcessMemory {
  try {
    return process.memoryUsage();
  } catch {
    return { rss: 0, external: 0, arrayBuffers: 0 };
  }
}
