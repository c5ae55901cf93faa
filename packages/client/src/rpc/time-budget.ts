/** One timeout for an operation that consists of several requests. */

import { ERRORS } from "@etcd-ts/proto";
import { childController, nowMs, onAbort, startTimer } from "../runtime/timers.ts";
import { RequestError } from "./request-error.ts";
import type { RequestOptions, RpcClient } from "./rpc-client.ts";

/** These limit only the wait for a lock, a cache or a registration, and never end one. */
export interface WaitOptions {
  /**
   * The limit for the whole wait, which then rejects with the reason `"timeout"`. Default: none.
   */
  readonly timeoutMs?: number | undefined;
  /** Cancels the wait, which rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** Returns the options for the next request. Throws if the time is up or the signal has aborted. */
export type TimeBudget = () => RequestOptions;

/** Without `timeoutMs`, each request has the client's default. */
export function timeBudget({ timeoutMs, signal }: RequestOptions): TimeBudget {
  const startMs = nowMs();
  return () => {
    signal?.throwIfAborted();
    if (timeoutMs === undefined) return { signal };
    const leftMs = startMs + timeoutMs - nowMs();
    if (leftMs <= 0) throw new RequestError(ERRORS.contextDeadlineExceeded, true);
    return { signal, timeoutMs: leftMs };
  };
}

/** Aborts at either limit, or when the client begins to close. Abort it when the wait has ended. */
export function startWait(client: RpcClient, options: WaitOptions): AbortController {
  const { signal, timeoutMs = Number.POSITIVE_INFINITY } = options;
  const wait = childController(signal, client.draining);
  const timeOut = () => wait.abort(new RequestError(ERRORS.contextDeadlineExceeded, false, "not-applied"));
  onAbort(wait.signal, startTimer(timeoutMs, timeOut));
  return wait;
}
