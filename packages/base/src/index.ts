/** Small things that every package uses: bytes, checksums, assertions, seeded randomness. */

export * from "./assert.ts";
export * from "./byte-budget.ts";
export * from "./bytes.ts";
export * from "./clock.ts";
export * from "./crc32c.ts";
export * from "./deadline-heap.ts";
export { HOUR, MILLISECOND, MINUTE, type Nanoseconds, parseDuration, SECOND } from "./duration.ts";
export * from "./errors.ts";
export * from "./fair-queue.ts";
export * from "./first-index.ts";
export * from "./go-format.ts";
export { APPLY_SECONDS, DISK_SECONDS, exponentialBounds, Histogram } from "./histogram.ts";
export * from "./human-text.ts";
export * from "./input-buffer.ts";
export * from "./logger.ts";
export {
  counter,
  type Family,
  gauge,
  type HistogramValue,
  histogram,
  histogramValue,
  infoGauge,
  type Labels,
  labelled,
  type MetricType,
  type Sample,
  type SummaryValue,
  sortedFamilies,
} from "./metric-family.ts";
export * from "./parse-result.ts";
export * from "./random.ts";
export * from "./real-activity.ts";
export { ClientIdMap } from "./real-client-id-map.ts";
export { ensureDirectory } from "./real-directory.ts";
export * from "./real-garbage.ts";
export { notifyInitDaemon } from "./real-init-daemon.ts";
export { loadKoffi } from "./real-koffi.ts";
export * from "./real-map-key.ts";
export {
  bufferBytesOf,
  clientBytesOf,
  hasMemoryForCheckpoints,
  logBytesOf,
  memoryOfProcess,
  valueBytesOf,
} from "./real-memory-limits.ts";
export {
  closeNativeGate,
  createNativeGate,
  selectNativeGate,
  throughNativeGate,
} from "./real-native-gate.ts";
export * from "./real-pending-calls.ts";
export * from "./real-release.ts";
export * from "./real-shared-descriptors.ts";
export { type Scheduler, type Step, StepRunner } from "./real-step-runner.ts";
export * from "./real-system-calls.ts";
export { startThread } from "./real-thread.ts";
export { startTicker, type Ticker } from "./real-ticker.ts";
export * from "./redact.ts";
export * from "./slice-scheduler.ts";
export * from "./sliced-sort.ts";
export * from "./spare-buffers.ts";
export * from "./status-code.ts";
export * from "./url.ts";
