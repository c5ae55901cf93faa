/** Waits for another process, when there is nothing else to do: the thread sleeps. */

/** Called after each failed attempt. Returns false to stop waiting. */
export type RetryPolicy = () => boolean;

const PAUSE_MS = 100;

export function retryFor(totalMs: number): RetryPolicy {
  const nothing = new Int32Array(new SharedArrayBuffer(4));
  let left = Math.ceil(totalMs / PAUSE_MS);
  return () => {
    if (left <= 0) return false;
    left--;
    Atomics.wait(nothing, 0, 0, PAUSE_MS);
    return true;
  };
}
