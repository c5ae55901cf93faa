/** Tasks that run until they are stopped: which failures they wait out, and how they end. */

import { errorMessage } from "@etcd-ts/base";
import { Code } from "@etcd-ts/proto";
import { backoffMs, nowMs, sleep, waitFor } from "../runtime/timers.ts";
import { type ErrorName, isError, RequestError } from "./request-error.ts";
import { isTransient } from "./retry-policy.ts";
import type { RpcClient } from "./rpc-client.ts";
import { startWait, type WaitOptions } from "./time-budget.ts";

/** These errors end when an operator intervenes, or when the work starts over. */
const TEMPORARY_ERRORS: readonly (ErrorName | undefined)[] = [
  "noSpace",
  "corrupt",
  "compacted",
  "futureRev",
  "leaseNotFound",
  "authOldRevision",
];
/** An attempt that lasted this long resets the backoff. */
const STABLE_MS = 5000;

/** Whether starting over can succeed without a change to the program or its permissions. */
export function isRecoverable(client: RpcClient, error: unknown): boolean {
  if (!(error instanceof RequestError) || client.closed.aborted) return false;
  const { code, errorName: name, row } = error;
  if (name === "authFailed" || name === "invalidAuthToken") return client.mayOutlast(name);
  if (code === Code.Unknown && row === undefined) return true; // from a proxy or load balancer
  return isTransient(error) || row?.retry === "elsewhere" || TEMPORARY_ERRORS.includes(name);
}

/**
 * Runs `attempt` again and again, with backoff, and resolves when the signal has aborted. Rejects
 * with the first error that is neither recoverable nor `isExpected`.
 */
export async function repeatUntilAborted(
  client: RpcClient,
  signal: AbortSignal,
  attempt: () => Promise<void>,
  isExpected: (error: unknown) => boolean,
): Promise<void> {
  let wasBlocked = false;
  for (let failures = 0; !signal.aborted; failures++) {
    const startMs = nowMs();
    try {
      await attempt();
      wasBlocked = false;
    } catch (error) {
      if (!(signal.aborted || isExpected(error) || isRecoverable(client, error))) throw error;
      // Unlike an outage, an alarm lasts until somebody learns of it.
      const isBlocked = isError(error, "noSpace") || isError(error, "corrupt");
      if (isBlocked && !wasBlocked) client.report(error);
      wasBlocked = isBlocked;
    }
    if (nowMs() - startMs > STABLE_MS) failures = 0;
    await sleep(backoffMs(failures), signal);
  }
}

/** On a narrow link, a page can need more than the client's timeout in every attempt. */
export function loadTimeoutMs(failures: number): number | undefined {
  return failures === 0 ? undefined : 10_000 * 2 ** Math.min(failures, 6);
}

/** A cache or a registration. */
export interface BackgroundTask {
  /** Names the task in a report, as in `the cache of "config/"`. */
  readonly description: string;
  readonly controller: AbortController;
  /** Resolves when the caller can use the task. */
  readonly started: Promise<void>;
  attempt(): Promise<void>;
  isExpected(error: unknown): boolean;
}

/**
 * Runs a task until its controller aborts, and resolves when it has started. A permanent error ends
 * the task: before the start this rejects with it, and afterwards the client reports it.
 */
export async function startTask(
  client: RpcClient,
  task: BackgroundTask,
  options: WaitOptions,
): Promise<void> {
  const { controller } = task;
  const wait = startWait(client, options);
  if (wait.signal.aborted) controller.abort(wait.signal.reason);
  let isStarted = false;
  repeatUntilAborted(client, controller.signal, task.attempt, task.isExpected).catch((cause: unknown) => {
    controller.abort(cause);
    if (isStarted)
      client.report(new Error(`${task.description} has ended: ${errorMessage(cause)}`, { cause }));
  });
  isStarted = await waitFor(task.started, Number.POSITIVE_INFINITY, wait.signal, controller.signal);
  if (!isStarted) controller.abort(wait.signal.reason);
  wait.abort();
  controller.signal.throwIfAborted();
}
