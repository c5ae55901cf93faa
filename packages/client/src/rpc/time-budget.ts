/** One timeout for an operation that consists of several requests. */

import { ERRORS } from "@etcd-ts/proto";
import { nowMs } from "../runtime/timers.ts";
import { RequestError } from "./request-error.ts";
import type { RequestOptions } from "./rpc-client.ts";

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
