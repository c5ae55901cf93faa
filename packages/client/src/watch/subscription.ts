/** The iterator that `watch`, `follow` and `observe` return, and the ways in which it ends. */

import { childController } from "../runtime/timers.ts";

/**
 * An endless sequence for one `for await` loop. Leaving the loop, `close()` and closing the client
 * end it normally. If the caller's signal aborts, the loop throws the signal's reason.
 */
export interface Subscription<T> extends AsyncIterableIterator<T> {
  /** Ends the loop, even while it waits, and releases the watch on the server. */
  close(): void;
  [Symbol.dispose](): void;
}

/** `source` yields batches, which saves a chain of promises for each item. */
export function subscribe<T>(
  clientClosed: AbortSignal,
  callerSignal: AbortSignal | undefined,
  source: (signal: AbortSignal) => AsyncIterable<Iterable<T>>,
): Subscription<T> {
  const controller = childController(clientClosed, callerSignal);
  const { signal } = controller;
  const close = () => controller.abort();
  const batches = source(signal);
  async function* flatten(): AsyncGenerator<T, undefined> {
    try {
      for await (const batch of batches)
        for (const item of batch) {
          signal.throwIfAborted();
          yield item;
        }
    } catch (error) {
      if (!signal.aborted) throw error;
      if (signal.reason === callerSignal?.reason) throw signal.reason;
    } finally {
      close();
    }
  }
  const items = flatten();
  const subscription: Subscription<T> = {
    next: () => items.next(),
    return() {
      close();
      return items.return(undefined);
    },
    close,
    [Symbol.dispose]: close,
    [Symbol.asyncIterator]: () => subscription,
  };
  return subscription;
}
