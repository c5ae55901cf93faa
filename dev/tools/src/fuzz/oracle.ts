/**
 * Runs one input and decides whether it shows a bug: an exception that the target does not declare,
 * too much time, or too much memory. Endless loops and a full heap can only be noticed from outside
 * (`fuzz.ts`).
 */

import { getHeapStatistics } from "node:v8";
import type { FuzzTarget } from "@etcd-ts/base/testing";

/** CPU time, so that a busy machine causes no findings. */
const CPU_MS_MAX = 400;
const TRIES = 3;
const MEMORY_BYTES_MAX = 64 << 20;
const STACK_LINES = 20;

/**
 * Returns {isAccepted, verdict}. A verdict is {kind, signature, text}. Findings with the same
 * signature count as one. With `planted`, a result that is hard to reach counts as a bug.
 */
export function evaluate(target: FuzzTarget<unknown>, input: Buffer, { planted = false } = {}) {
  const externalBefore = getHeapStatistics().external_memory;
  const start = performance.now();
  // Many decoders reject inputs with exceptions. Stack traces are their main cost, so they are off
  // here.
  const { error, isAccepted } = withStackTraces(0, () => read(target, input, planted));
  const ms = performance.now() - start;
  const externalBytes = getHeapStatistics().external_memory - externalBefore;
  if (error !== undefined) {
    const again = withStackTraces(STACK_LINES, () => read(target, input, planted));
    return { isAccepted, verdict: exception(again.error ?? error) };
  }
  return { isAccepted, verdict: tooMuch(target, input, ms, externalBytes) };
}

function read(target: FuzzTarget<unknown>, input: Buffer, planted: boolean) {
  try {
    const result = target.read(Buffer.from(input));
    const isBroken = planted && result !== undefined && target.isDeep(result);
    return { isAccepted: result !== undefined, error: isBroken ? new Error("the planted bug") : undefined };
  } catch (error) {
    return { isAccepted: false, error: error ?? new Error("thrown: nothing") };
  }
}

function tooMuch(target: FuzzTarget<unknown>, input: Buffer, ms: number, externalBytes: number) {
  if (externalBytes > MEMORY_BYTES_MAX)
    return {
      kind: "memory",
      signature: "memory",
      text: `${externalBytes >> 20} MiB for ${input.length} bytes`,
    };
  const cpuMs = ms < CPU_MS_MAX ? 0 : leastCpuMs(target, input);
  if (cpuMs < CPU_MS_MAX) return undefined;
  return { kind: "slow", signature: "slow", text: `${Math.round(cpuMs)} ms for ${input.length} bytes` };
}

function withStackTraces<T>(lines: number, run: () => T) {
  const before = Error.stackTraceLimit;
  Error.stackTraceLimit = lines;
  try {
    return run();
  } finally {
    Error.stackTraceLimit = before;
  }
}

/** Exceptions of the same kind from the same place are one finding. */
function exception(error: unknown) {
  const text = error instanceof Error ? (error.stack ?? String(error)) : `thrown: ${String(error)}`;
  const lines = text.split("\n");
  const frames = lines.filter((line) => /^ {4}at /.test(line));
  const ofTarget = frames.slice(
    0,
    frames.findIndex((line) => /oracle\.[jt]s/.test(line)),
  );
  const message = lines.slice(0, lines.indexOf(frames[0]!));
  return {
    kind: "exception",
    signature: `${(error as Error).name} ${ofTarget[0] ?? message.join(" ")}`,
    text: [...message, ...ofTarget].join("\n"),
  };
}

function leastCpuMs(target: FuzzTarget<unknown>, input: Buffer) {
  let least = Number.POSITIVE_INFINITY;
  for (let i = 0; i < TRIES; i++) {
    const before = process.cpuUsage();
    target.read(Buffer.from(input));
    const { user, system } = process.cpuUsage(before);
    least = Math.min(least, (user + system) / 1000);
  }
  return least;
}
