/** Starts worker threads. */

import { isMainThread, Worker, type WorkerOptions } from "node:worker_threads";
import { ensureNativeGate } from "./real-native-gate.ts";

/** These threads work on buffers. V8 would let the garbage of each one grow to 32 MB and more. */
const HEAP_LIMITS = { maxYoungGenerationSizeMb: 3 };

/** `file`: the entry point of the thread, a `…-worker.js`. */
export function startThread(file: URL, options: WorkerOptions): Worker {
  // An embedded member runs in a worker, and leaves the application's directory alone.
  if (isMainThread) leaveRemovedDirectory();
  ensureNativeGate();
  // Inherited from `node --watch`, it makes Node post its own messages from each thread.
  delete process.env.WATCH_REPORT_DEPENDENCIES;
  return new Worker(file, { resourceLimits: HEAP_LIMITS, ...options });
}

/**
 * A thread cannot start while the process is in a directory that has been removed. No relative path
 * leads anywhere from there, so the process can as well be in another one.
 */
function leaveRemovedDirectory(): void {
  try {
    process.chdir("."); // makes Node ask the system again
    process.cwd();
  } catch {
    process.chdir("/");
  }
}
