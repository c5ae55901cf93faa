/** Which failures the helpers that run until they are stopped wait out, and how they pause. */

import { Code } from "@etcd-ts/proto";
import { backoffMs, nowMs, sleep } from "../runtime/timers.ts";
import { type ErrorReason, RequestError } from "./request-error.ts";
import { isTransient } from "./retry-policy.ts";
import type { RpcClient } from "./rpc-client.ts";

/** These end when an operator intervenes, or when the work starts over. */
const TEMPORARY_REASONS: readonly (ErrorReason | undefined)[] = [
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
  const { code, reason, row } = error;
  if (reason === "authFailed" || reason === "invalidAuthToken") return client.mayOutlast(reason);
  if (code === Code.Unknown && row === undefined) return true; // from a proxy or load balancer
  return isTransient(error) || row?.retry === "elsewhere" || TEMPORARY_REASONS.includes(reason);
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
  for (let failures = 0; !signal.aborted; failures++) {
    const startMs = nowMs();
    try {
      await attempt();
    } catch (error) {
      if (!(signal.aborted || isExpected(error) || isRecoverable(client, error))) throw error;
    }
    if (nowMs() - startMs > STABLE_MS) failures = 0;
    await sleep(backoffMs(failures), signal);
  }
}
