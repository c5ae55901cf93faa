/** A cluster on a network without faults that follows a test's script. The checkers observe it. */

import { SeededRandom } from "@etcd-ts/base";
import { checkDurability } from "../checkers/durability.ts";
import { checkLinearizability } from "../checkers/linearizability.ts";
import { checkSameUsers, readUsers } from "../checkers/permissions.ts";
import { readRecords } from "../checkers/record.ts";
import type { PlantedBug } from "../planted-bugs.ts";
import { Scheduler } from "../scheduler.ts";
import { DIRECTORY } from "../simulated-storage.ts";
import { send } from "../workload/endpoint.ts";
import { History, type Operation } from "../workload/history.ts";
import type { OperationResult } from "../workload/requests.ts";
import { ClusterObserver } from "./cluster-observer.ts";
import { type ClusterPlan, drawPlan } from "./cluster-plan.ts";
import { FaultCounts } from "./fault-counts.ts";
import { type ClusterMember, SimulatedCluster } from "./simulated-cluster.ts";
import { CALM } from "./simulated-network.ts";

const TIME_MS_MAX = 30_000;

export class ScriptedCluster {
  readonly scheduler = new Scheduler();
  readonly history = new History();
  readonly observer = new ClusterObserver();
  readonly cluster: SimulatedCluster;

  constructor(seed: number, plan: Partial<ClusterPlan>, bug?: PlantedBug) {
    const random = new SeededRandom(seed);
    const { scheduler, observer } = this;
    this.cluster = new SimulatedCluster({
      scheduler,
      random,
      plan: { ...drawPlan(random), conditions: CALM, clockDrift: 0, clockJumpMs: 0, ...plan },
      counts: new FaultCounts(),
      observer,
      bug,
    });
    for (const member of this.cluster.members) member.boot();
    this.until(() => this.cluster.members.every(({ simulated }) => simulated.member?.isPublished === true));
  }

  get leader(): ClusterMember {
    this.until(() => this.cluster.leader !== undefined);
    return this.cluster.leader!;
  }

  /** Kills all of these members, and then starts them. */
  restart(members: readonly ClusterMember[]): void {
    for (const member of members) member.kill();
    for (const member of members) member.boot();
  }

  pass(timeMs: number): void {
    this.scheduler.runUntil(this.scheduler.nowMs + timeMs);
  }

  /** Lets time pass until the condition is reached. */
  until(isReached: () => boolean, stepMs = 5): void {
    const endMs = this.scheduler.nowMs + TIME_MS_MAX;
    while (!isReached()) {
      if (this.cluster.failure !== undefined) throw new Error(this.cluster.failure);
      if (this.scheduler.nowMs > endMs) throw new Error("what the script waits for does not come to be");
      this.scheduler.runUntil(this.scheduler.nowMs + stepMs);
    }
  }

  /**
   * Sends a request through this member and records the response in the history. Returns a function
   * that says whether there is a response, of any kind.
   */
  invoke(member: ClusterMember, operation: Operation): () => boolean {
    const entry = this.history.invoke(operation, this.scheduler.nowMs);
    let isCompleted = false;
    const onResult = (response: OperationResult | undefined) => {
      isCompleted = true;
      if (response !== undefined)
        this.history.acknowledge(entry, { atMs: this.scheduler.nowMs, ...response });
    };
    const { simulated } = member;
    send(simulated, operation, onResult);
    return () => isCompleted;
  }

  /** Waits until all members have applied the same entries. */
  untilEqual(): void {
    const { members } = this.cluster;
    this.until(() => new Set(members.map((each) => each.simulated.member?.status.appliedIndex)).size === 1);
  }

  /** Compares the hashes of all members, stops them and runs the checkers. */
  end(): readonly string[] {
    const { observer, history, cluster } = this;
    const { members } = cluster;
    this.untilEqual();
    const hashes = observer.hashes.compared + members.length - 1;
    for (const { name, simulated } of members)
      simulated.dispatch((member) => observer.requestHash(name, member, history.revisionSeen));
    this.until(() => observer.hashes.compared >= hashes || observer.faults.length > 0);
    return this.verify();
  }

  /** Stops the members that run, and runs the checkers on the records of the first of them. */
  verify(): readonly string[] {
    const { observer, history, cluster } = this;
    const { running } = cluster;
    for (const member of running) member.stop();
    this.until(() => running.every((member) => !member.isStopping));
    const records = readRecords(running[0]!.disk, DIRECTORY.database);
    const users = running.map(({ name, disk }) => ({
      member: name,
      users: readUsers(disk, DIRECTORY.database),
    }));
    return [
      ...observer.faults,
      ...checkDurability(history, records),
      ...checkLinearizability(history, records),
      ...checkSameUsers(users),
    ];
  }
}
