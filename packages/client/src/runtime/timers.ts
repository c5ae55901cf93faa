/**
 * The clock, timers and abort signals, for every JavaScript runtime. The timer functions are
 * captured on import, so fake timers that a test installs later do not stop lease renewals.
 */

import { TIMER_MS_MAX } from "@etcd-ts/base";

const { setTimeout, clearTimeout } = globalThis;

const monotonicMs = performance.now.bind(performance);
const wallMs = Date.now.bind(Date);
/** Smaller differences between the two clocks come from rounding and slewing. */
const STEP_MS_MIN = 100;
let lastOffsetMs = wallMs() - monotonicMs();
let skippedMs = 0;

/**
 * Time that never decreases, and includes a suspend of the machine, which the monotonic clock
 * omits. Only the wall clock shows one, so its forward steps count too; backward steps do not.
 */
export function nowMs(): number {
  const timeMs = monotonicMs();
  const offsetMs = wallMs() - timeMs;
  if (offsetMs - lastOffsetMs >= STEP_MS_MIN) skippedMs += offsetMs - lastOffsetMs;
  lastOffsetMs = offsetMs;
  return timeMs + skippedMs;
}

export function noop(): void {}

/** Returns a function that cancels the timer. Any delay is allowed, including Infinity. */
export function startTimer(delayMs: number, callback: () => void): () => void {
  let timer: ReturnType<typeof setTimeout>;
  const arm = (leftMs: number) => {
    const next = leftMs > TIMER_MS_MAX ? () => arm(leftMs - TIMER_MS_MAX) : callback;
    timer = setTimeout(next, Math.max(0, Math.min(leftMs, TIMER_MS_MAX)));
  };
  arm(delayMs);
  return () => clearTimeout(timer);
}

/** One listener for each signal: Node warns about a leak from the eleventh listener on. */
const subscribers = new WeakMap<AbortSignal, Set<() => void>>();

/** Calls back when the signal aborts, at once if it has. Returns a function that unsubscribes. */
export function onAbort(signal: AbortSignal | undefined, callback: () => void): () => void {
  if (signal?.aborted) callback();
  if (signal === undefined || signal.aborted) return noop;
  const callbacks = subscribers.get(signal) ?? new Set();
  if (callbacks.size === 0) {
    subscribers.set(signal, callbacks);
    signal.addEventListener("abort", notifySubscribers);
  }
  callbacks.add(callback);
  return () => {
    if (callbacks.delete(callback) && callbacks.size === 0)
      signal.removeEventListener("abort", notifySubscribers);
  };
}

function notifySubscribers(this: AbortSignal): void {
  for (const callback of subscribers.get(this) ?? []) callback();
}

/** A controller that aborts with any of its parents. Aborting it detaches it from them. */
export function childController(...parents: readonly (AbortSignal | undefined)[]): AbortController {
  const child = new AbortController();
  for (const parent of parents) {
    const detach = onAbort(parent, () => child.abort(parent?.reason));
    onAbort(child.signal, detach);
  }
  return child;
}

/** Resolves after the delay, or earlier if a signal aborts. */
export function sleep(delayMs: number, ...signals: readonly (AbortSignal | undefined)[]): Promise<void> {
  return waitFor(new Promise(noop), delayMs, ...signals).then(noop);
}

/** Resolves with true when `promise` does, or with false after the timeout or an abort. */
export function waitFor(
  promise: Promise<unknown>,
  timeoutMs: number,
  ...signals: readonly (AbortSignal | undefined)[]
): Promise<boolean> {
  let cleanups: (() => void)[];
  return new Promise<boolean>((resolve, reject) => {
    const giveUp = () => resolve(false);
    cleanups = [startTimer(timeoutMs, giveUp), ...signals.map((signal) => onAbort(signal, giveUp))];
    promise.then(() => resolve(true), reject);
  }).finally(() => {
    for (const cleanup of cleanups) cleanup();
  });
}

/**
 * Exponential backoff with jitter, so that clients do not retry in step. `failures` starts at 0.
 */
export function backoffMs(failures: number, firstMs = 25, limitMs = 1000): number {
  return Math.min(firstMs * 2 ** failures, limitMs) * (0.5 + Math.random() / 2);
}
