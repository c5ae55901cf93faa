/** Asynchronous data in components. */

import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";
import { generation, noteFailure, pause } from "../session.ts";

export interface Loaded<T> {
  data?: T;
  error?: unknown;
}

interface LoadOptions {
  /** Loads again after this pause. A slow load pauses longer, to spare the cluster. */
  readonly refreshMs?: number;
  /** Like the identifying inputs, but the old data stays until the new has arrived. */
  readonly reloadOn?: unknown;
}

const PAUSE_FACTOR = 10;

/** `show` publishes an intermediate result. The signal aborts when the data is no longer wanted. */
export function useLoad<T>(
  load: (signal: AbortSignal, show: (data: T) => void, previous: T | undefined) => Promise<T>,
  inputs: readonly unknown[],
  { refreshMs, reloadOn }: LoadOptions = {},
): Loaded<T> {
  const loaded = useMemo<Loaded<T>>(() => ({}), inputs);
  const [, render] = useState({});
  // A layout effect does not wait for the next frame.
  useLayoutEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    const update = (change: Loaded<T>) => signal.aborted || render({ ...Object.assign(loaded, change) });
    const show = (data: T) => update({ data, error: undefined });
    void (async () => {
      while (!signal.aborted) {
        const startMs = performance.now();
        await load(signal, show, loaded.data).then(show, (error) => {
          noteFailure(error);
          update({ error });
        });
        if (refreshMs === undefined) return;
        await pause(
          Math.max(refreshMs, Math.min(PAUSE_FACTOR * (performance.now() - startMs), 5 * refreshMs)),
        );
        while (document.hidden && !signal.aborted) await pause(500);
      }
    })();
    return () => controller.abort();
  }, [loaded, generation.value, reloadOn]);
  return { ...loaded };
}

/** The time in milliseconds. The component renders every second. */
export function useNow(): number {
  const [, render] = useState({});
  useEffect(() => {
    const timer = setInterval(() => render({}), 1000);
    return () => clearInterval(timer);
  }, []);
  return Date.now();
}
