/**
 * Keeps threads out of native code while they are terminated. Terminating a worker during a koffi
 * call aborts the whole process, so the owner of a worker first closes a gate that the worker and
 * its descendants share. The main thread and threads without a gate are not affected.
 */

import { getEnvironmentData, isMainThread, setEnvironmentData } from "node:worker_threads";

const GATE_KEY = "etcd-ts.native-gate";
/** The slots of a gate: the number of threads in native code, and whether it is closed. */
const INSIDE = 0;
const CLOSED = 1;
/** No guarded call blocks. This only bounds the wait for a thread that has died inside. */
const CLOSE_TIMEOUT_MS = 5000;

let isInside = false;

export function createNativeGate(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
}

/** Selects the gate for this thread and for the threads that it starts. */
export function selectNativeGate(gate: Int32Array): void {
  setEnvironmentData(GATE_KEY, gate);
}

/** Gives the threads that this one starts a gate that closes at its exit, unless they have one. */
export function ensureNativeGate(): void {
  if (getEnvironmentData(GATE_KEY) !== undefined) return;
  const gate = createNativeGate();
  selectNativeGate(gate);
  process.on("exit", () => closeNativeGate(gate));
}

/** Waits for the calls in flight. Later calls block until their thread is terminated. */
export function closeNativeGate(gate: Int32Array): void {
  Atomics.store(gate, CLOSED, 1);
  for (;;) {
    const inside = Atomics.load(gate, INSIDE);
    if (inside === 0) return;
    const outcome = Atomics.wait(gate, INSIDE, inside, CLOSE_TIMEOUT_MS);
    if (outcome === "timed-out") return;
  }
}

/** Runs `body` either completely or, if the gate is closed, never. Calls can be nested. */
export function throughNativeGate<T>(body: () => T): T {
  const gate = getEnvironmentData(GATE_KEY) as Int32Array | undefined; // Only this module sets it.
  if (gate === undefined || isInside || isMainThread) return body();
  Atomics.add(gate, INSIDE, 1);
  isInside = true;
  try {
    if (Atomics.load(gate, CLOSED) === 0) return body();
  } finally {
    isInside = false;
    Atomics.sub(gate, INSIDE, 1);
    Atomics.notify(gate, INSIDE);
  }
  for (;;) Atomics.wait(gate, CLOSED, 1);
}
