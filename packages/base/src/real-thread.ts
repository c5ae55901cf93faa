/** Starts worker threads. */

import { isMainThread, Worker, type WorkerOptions } from "node:worker_threads";

/** `file`: the entry point of the thread, a `…-worker.js`. */
export function startThread(file: URL, options: WorkerOptions): Worker {
  // An embedded member runs in a worker, and leaves the application's directory alone.
  if (isMainThread) leaveRemovedDirectory();
  return new Worker(file, options);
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
