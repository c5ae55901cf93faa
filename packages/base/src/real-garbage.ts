/**
 * Explicit garbage collection, for a process with a small memory limit. V8 lets 32 to 64 MB of dead
 * buffers pile up in each thread, whatever the limits of its heap are.
 */

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { getEnvironmentData, isMainThread, setEnvironmentData } from "node:worker_threads";

const LIMIT_KEY = "etcd-ts.garbage-bytes";
/** Only {@link limitGarbageOfThreads} sets it. */
const garbageBytesMax = isMainThread ? undefined : (getEnvironmentData(LIMIT_KEY) as number | undefined);
let garbageBytes = 0;
let gc: (() => void) | undefined;

/** Collects all garbage of this thread. It changes a flag of V8, so a library must not call it. */
export function collectGarbage(): void {
  if (gc === undefined) {
    // The flag stays set, because another thread may be between these two lines.
    setFlagsFromString("--expose-gc");
    gc = runInNewContext("gc") as () => void;
  }
  gc();
}

/** Makes the threads that are started from now on collect whenever they have noted this much. */
export function limitGarbageOfThreads(bytes: number): void {
  setEnvironmentData(LIMIT_KEY, bytes);
}

/** Reports buffers that will soon be garbage. Does nothing unless the thread has a limit. */
export function noteGarbage(bytes: number): void {
  if (garbageBytesMax === undefined) return;
  garbageBytes += bytes;
  if (garbageBytes < garbageBytesMax) return;
  garbageBytes = 0;
  collectGarbage();
}
