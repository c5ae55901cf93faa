/**
 * A cluster without faults must converge: all members follow one leader and have applied the same
 * entries. Each member serves writes and reads, and watchers receive all events.
 */

import type { Random } from "@etcd-ts/base";
import type { Scheduler } from "../scheduler.ts";
import { send } from "../workload/endpoint.ts";
import type { History } from "../workload/history.ts";
import type { OperationResult } from "../workload/requests.ts";
import type { ClusterMember, SimulatedCluster } from "./simulated-cluster.ts";

/** Like real clients, it repeats a request that gets no response. */
const TIMEOUT_MS = 3000;

/** Returns a function that says what is still missing, or undefined if nothing is. */
export function convergence(
  cluster: SimulatedCluster,
  scheduler: Scheduler,
  history: History,
  random: Random,
): () => string | undefined {
  const probes = new Map<ClusterMember, Probe>();
  const probeOf = (member: ClusterMember): Probe => {
    let probe = probes.get(member);
    if (probe === undefined) {
      probe = new Probe(member, scheduler, history, random);
      probes.set(member, probe);
      probe.write();
    }
    return probe;
  };
  return () => {
    for (const member of cluster.members) {
      const { name, simulated } = member;
      if (simulated.member === undefined) return `${name} is down`;
      if (!simulated.member.hasLeader) return `${name} has no leader`;
      if (simulated.member.isLearner) return `${name} is not promoted`;
      const { isWritten, isRead } = probeOf(member);
      if (!isWritten) return `${name} does not serve writes`;
      if (!isRead) return `${name} does not serve reads`;
    }
    const applied = cluster.members.map(({ simulated }) => simulated.member!.status.appliedIndex);
    if (new Set(applied).size > 1) return `applied indexes are ${applied.join(", ")}`;
    const leases = cluster.members.find(({ simulated }) => simulated.member!.lessor.count > 0);
    if (leases !== undefined) return `leases have outlived their time on ${leases.name}`;
    const { currentRevision } = cluster.members[0]!.simulated.member!.store;
    const behind = history.watches.find(({ nextRevision }) => nextRevision <= currentRevision);
    if (behind === undefined) return undefined;
    return `${behind.name} has not received revision ${behind.nextRevision}, though progress was requested`;
  };
}

/** One write and one read through this member. */
class Probe {
  isWritten = false;
  isRead = false;
  readonly name: string;

  constructor(
    private readonly member: ClusterMember,
    private readonly scheduler: Scheduler,
    private readonly history: History,
    private readonly random: Random,
  ) {
    this.name = member.name;
  }

  write(): void {
    const value = `${this.name}.${this.random.uint32()}`;
    const operation = { kind: "put", key: `probe/${this.name}`, value } as const;
    const entry = this.history.invoke(operation, this.scheduler.nowMs);
    const onResult = (response: OperationResult | undefined) => {
      if (response === undefined || this.isWritten) return;
      this.history.acknowledge(entry, { atMs: this.scheduler.nowMs, ...response });
      this.isWritten = true;
      this.scheduler.after(0, () => this.read());
    };
    send(this.member.simulated, operation, onResult);
    this.scheduler.after(TIMEOUT_MS, () => {
      if (!this.isWritten) this.write();
    });
  }

  private read(): void {
    const operation = { kind: "get", key: `probe/${this.name}`, atRevision: 0 } as const;
    const entry = this.history.invoke(operation, this.scheduler.nowMs);
    const onResult = (response: OperationResult | undefined) => {
      if (response === undefined || this.isRead) return;
      this.history.acknowledge(entry, { atMs: this.scheduler.nowMs, ...response });
      this.isRead = true;
    };
    send(this.member.simulated, operation, onResult);
    this.scheduler.after(TIMEOUT_MS, () => {
      if (!this.isRead) this.read();
    });
  }
}
