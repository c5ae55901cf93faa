/**
 * A liveness check for a healthy cluster. While syncs are slow but shorter than an election
 * timeout, every member must complete its writes, and the leader must stay.
 */

import type { Scheduler } from "../scheduler.ts";
import { send } from "../workload/endpoint.ts";
import type { History } from "../workload/history.ts";
import type { ClusterMember, SimulatedCluster } from "./simulated-cluster.ts";

/** Longer than the request timeout, so that a starved write fails. */
const DURATION_MS = 8000;
/** Enough for several appends to arrive during each sync. */
const WRITES_PER_SYNC = 6;

export interface SlowSyncs {
  readonly members: readonly ClusterMember[];
  readonly delayMs: number;
}

/** Runs the scheduler while writing through each member in turn. Returns the faults. */
export function checkSlowSyncs(
  cluster: SimulatedCluster,
  scheduler: Scheduler,
  history: History,
  slow: SlowSyncs,
): string[] {
  const faults = new Set<string>();
  const termOf = () => cluster.leader?.simulated.member?.status.term;
  const term = termOf();
  const endMs = scheduler.nowMs + DURATION_MS;
  for (const { process } of slow.members) process.syncDelayMs = slow.delayMs;
  for (let i = 0; scheduler.nowMs < endMs; i++) {
    const { name, simulated } = cluster.members[i % cluster.members.length]!;
    const operation = { kind: "put", key: `slow/${name}`, value: `${i}` } as const;
    const entry = history.invoke(operation, scheduler.nowMs);
    send(simulated, operation, (result, error) => {
      if (result === undefined) faults.add(`a write through ${name} failed: ${error?.message}`);
      else history.acknowledge(entry, { atMs: scheduler.nowMs, ...result });
    });
    scheduler.runUntil(scheduler.nowMs + slow.delayMs / WRITES_PER_SYNC);
  }
  for (const { process } of slow.members) process.syncDelayMs = 0;
  scheduler.runUntil(scheduler.nowMs + 2 * slow.delayMs);
  if (termOf() !== term) faults.add("the leader changed");
  return [...faults].map((fault) => `with syncs of ${slow.delayMs} ms, ${fault}`);
}
