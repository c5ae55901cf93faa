/**
 * What the expanded failpoint comments call, on any thread. On the main thread, loading this module
 * applies `GOFAIL_FAILPOINTS` and `GOFAIL_HTTP`.
 */

import { writeSync } from "node:fs";
import { isMainThread, Worker } from "node:worker_threads";
import { errorMessage } from "@etcd-ts/base";
import { enableAll, isAnyEnabled, withSettings } from "./registry.ts";
import { selectTerm } from "./terms.ts";

if (isMainThread) {
  const { GOFAIL_FAILPOINTS = "", GOFAIL_HTTP } = process.env;
  try {
    withSettings((settings) => enableAll(settings, GOFAIL_FAILPOINTS));
    if (GOFAIL_HTTP) serve(GOFAIL_HTTP);
  } catch (error) {
    writeSync(2, `${errorMessage(error)}\n`);
    process.exit(1);
  }
}

/**
 * Clients use the endpoint as soon as the member is ready. So the member waits for it, but only
 * when it has bound its ports and starts a thread of its own.
 */
function serve(address: string): void {
  const status = new Int32Array(new SharedArrayBuffer(4));
  process.once("worker", () => {
    new Worker(new URL("./gofail-worker.ts", import.meta.url), { workerData: { address, status } }).unref();
    Atomics.wait(status, 0, 0, 60_000);
    if (status[0] !== 1) throw new Error(`failpoint: cannot listen on ${address}`);
  });
}

export function isEnabled(name: string): boolean {
  return isAnyEnabled() && withSettings((settings) => settings.has(name));
}

/** Executes the next term of a failpoint. Returns the value of a `return`, or else undefined. */
export function evaluate(name: string, sleep = blockThread): string | undefined {
  const term = withSettings((settings) => {
    const setting = settings.get(name);
    const selected = setting && selectTerm(setting.terms);
    if (setting && selected) setting.count++;
    return selected;
  });
  if (term?.action === "panic") crash(term.value || name);
  if (term?.action === "sleep") sleep(Number(term.value));
  if (term?.action === "print") writeSync(1, `failpoint print: ${name}\n`);
  return term?.action === "return" ? term.value : undefined;
}

/** Only a signal stops all threads at once. An exit would let them finish their writes. */
function crash(reason: string): void {
  try {
    writeSync(2, `panic: failpoint panic: ${reason}\n`);
  } finally {
    process.kill(process.pid, "SIGKILL");
  }
}

/** Makes a watch stream wait as if its connection were full. */
export function blockStream<Stream extends { closed: boolean; sink: { listener?: { onDrain(): void } } }>(
  delivery: { onFull(stream: Stream): void },
  stream: Stream,
  durationMs: number,
): void {
  if (stream.closed) return;
  delivery.onFull(stream);
  setTimeout(() => stream.sink.listener?.onDrain(), durationMs);
}

function blockThread(durationMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
}
