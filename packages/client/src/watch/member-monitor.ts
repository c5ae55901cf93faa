/**
 * Decides when an open stream should leave its member. A member whose disk has stalled still has a
 * leader and answers pings, but cannot serve a linearizable request.
 *
 * A stream moves only when another connection has just served such a request. So it stays where it
 * is while the whole cluster is slow, and it moves at most once in each interval.
 */

import { probeQuorum } from "../rpc/quorum-probe.ts";
import { isTransient } from "../rpc/retry-policy.ts";
import type { RpcClient } from "../rpc/rpc-client.ts";
import { sleep } from "../runtime/timers.ts";

export interface MonitorOptions {
  /** The pause between probes, and the timeout of each. */
  readonly intervalMs: number;
  readonly signal: AbortSignal;
  /** Receives the revision of each successful probe of the member, or 0 if it has none. */
  readonly onRevision: (revision: number) => void;
}

/** Resolves when a stream that was just opened at `endpoint` should move, or the signal aborts. */
export async function monitorMember(
  client: RpcClient,
  endpoint: string,
  { intervalMs, signal, onRevision }: MonitorOptions,
): Promise<void> {
  const { pool } = client;
  const channel = pool.channelOf(endpoint);
  const isRetired = () => channel === undefined || pool.channelOf(endpoint) !== channel;
  const limits = { ageMsMax: intervalMs, timeoutMs: intervalMs };
  for (;;) {
    await sleep(intervalMs, signal);
    if (signal.aborted) return;
    if (!isRetired()) {
      try {
        onRevision((await probeQuorum(client, { ...limits, endpoint })).header.revision);
        continue;
      } catch (error) {
        if (signal.aborted || !isTransient(error)) continue;
      }
    }
    // The failed probe has made the pool leave the member, if there is anywhere else to go.
    const hasAlternative = () => isRetired() || pool.current !== endpoint;
    if (!hasAlternative()) continue;
    const isServed = await probeQuorum(client, limits).then(Boolean, () => false);
    if (isServed && hasAlternative()) return;
  }
}
