/** What observers learn about a call. It never has keys, values, passwords or tokens. */

import type { Method } from "@etcd-ts/proto";
import type { Outcome } from "./request-error.ts";

/**
 * The message of the tracing channel `etcd-ts:call` of `node:diagnostics_channel`. All events of a
 * call carry the same object. It is complete at `asyncEnd`.
 */
export interface CallTrace {
  /** The gRPC method, such as `etcdserverpb.KV/Put`. */
  readonly method: string;
  /** True for a stream, such as a watch, which lasts until it fails or is canceled. */
  readonly isStream: boolean;
  /** A `traceparent` and `tracestate` that a subscriber sets here at `start` go to the server. */
  readonly traceContext: { traceparent?: string; tracestate?: string };
  /** The endpoint of the latest attempt. Empty before the first. */
  endpoint: string;
  /** Includes attempts that reached no server. */
  attempts: number;
  /** From the start to the end of the call, including logins and retries. */
  durationMs: number | undefined;
  /** `"ok"`, or the outcome of the error. */
  outcome: "ok" | Outcome | undefined;
  /** What the call rejects with, if it failed. */
  error?: unknown;
}

/** Publishes calls. Browsers have none. */
export interface CallTracer {
  readonly hasSubscribers: boolean;
  trace(method: Method, isStream: boolean, run: (onAttempt: AttemptObserver) => Promise<void>): Promise<void>;
}

/** Records an attempt, and adds the trace context to its alternating names and values. */
export type AttemptObserver = (endpoint: string, metadata: string[]) => void;
