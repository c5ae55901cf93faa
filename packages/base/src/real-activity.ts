/**
 * What the event loop is working on, so that a stall can be attributed. The code that begins a
 * piece of work names it. Work that continues in a later turn remembers {@link currentActivity}.
 *
 * Nothing here reads a clock, and nothing may depend on it, so the deterministic core uses it too.
 */

/**
 * A piece of work. A gRPC call has this shape. Both fields reach the log, so a client must not
 * choose their text.
 */
export interface Activity {
  /** A registered method or route, or the name of a task. Missing for work on a connection. */
  readonly path?: string | undefined;
  /** The client. Missing for the member's own work. */
  readonly peer?: { readonly address: string } | undefined;
}

/** Stands for the client of a log entry for which no caller on this member waits. */
export const REPLICATED_PEER = { address: "replicated" };

/** Called with the activity that has just ended or was interrupted. */
export type ActivityListener = (ended: Activity | undefined) => void;

interface ThreadActivity {
  current: Activity | undefined;
  listener: ActivityListener | undefined;
}

// Bundles that are loaded on demand have their own copy of this module, but the same event loop.
const KEY = Symbol.for("etcd-ts.activity");
const thread: ThreadActivity = Reflect.get(globalThis, KEY) ?? { current: undefined, listener: undefined };
Reflect.set(globalThis, KEY, thread);

export function currentActivity(): Activity | undefined {
  return thread.current;
}

/**
 * Attributes the time from now on to `next`. Returns the previous activity, which the caller or an
 * enclosing one must restore. A series of equal calls on one connection is a single activity.
 */
export function switchActivity(next: Activity | undefined): Activity | undefined {
  const { current } = thread;
  thread.current = next;
  if (next?.peer !== current?.peer || next?.path !== current?.path) thread.listener?.(current);
  return current;
}

export function withActivity<Result>(activity: Activity | undefined, work: () => Result): Result {
  const outer = switchActivity(activity);
  try {
    return work();
  } finally {
    switchActivity(outer);
  }
}

/** A thread has one listener. Undefined removes it. */
export function setActivityListener(listener: ActivityListener | undefined): void {
  thread.listener = listener;
}
