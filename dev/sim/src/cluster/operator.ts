/**
 * Acts as the operator of the cluster: starts a process for each added member, promotes learners,
 * and stops removed members. Which members are added and removed is chosen at random.
 */

import type { Random } from "@etcd-ts/base";
import { addMember, type Member, promoteMember, removeMember } from "@etcd-ts/server";
import type { Scheduler } from "../scheduler.ts";
import type { FaultCounts } from "./fault-counts.ts";
import type { SimulatedCluster } from "./simulated-cluster.ts";

const ROUND_MS = 400;
const MEMBERS_MAX = 7;
/** About how often a new member changes its disk until it has caught up. */
const CHANGES_WHILE_JOINING = 100;

export class Operator {
  private isOver = false;
  /** False after the safety phase. */
  interruptsJoins = true;

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly scheduler: Scheduler,
    private readonly random: Random,
    private readonly counts: FaultCounts,
  ) {}

  start(): void {
    this.scheduler.after(ROUND_MS, () => {
      if (this.isOver) return;
      this.reconcile();
      this.start();
    });
  }

  end(): void {
    this.isOver = true;
  }

  /** Adds or removes a member. */
  changeMembership(): void {
    const { members, leader } = this.cluster;
    const canShrink = members.length > 1;
    const shrinks = canShrink && (members.length >= MEMBERS_MAX || this.random.below(2) === 0);
    if (shrinks) this.remove(members[this.random.below(members.length)]!.id);
    else leader?.simulated.dispatch((member) => this.add(member));
  }

  /** Requests the removal of every member at once. At least one voter must remain. */
  removeAll(): void {
    const { members, leader } = this.cluster;
    if (leader === undefined) return;
    this.counts.add("concurrent removals");
    for (const { id } of members) if (id !== leader.id) this.remove(id);
    this.remove(leader.id);
  }

  /** Starts an added member. Half of them lose power early, often while they catch up. */
  private join(id: bigint): void {
    const { cluster, random } = this;
    if (cluster.memberOf(id) !== undefined) return;
    cluster.join(id);
    if (this.interruptsJoins && random.below(2) === 0)
      cluster.memberOf(id)?.armPowerCut(random.below(CHANGES_WHILE_JOINING));
  }

  private add(member: Member): void {
    const url = `http://m${this.cluster.nextNumber()}.added:2380`;
    addMember(member, [url], this.random.below(2) === 0, this.waiter("members added"));
  }

  private remove(id: bigint): void {
    const requested = this.cluster.leader;
    requested?.simulated.dispatch((member) => removeMember(member, id, this.waiter("members removed")));
  }

  private reconcile(): void {
    const { cluster } = this;
    for (const { simulated } of cluster.running) {
      if (simulated.member === undefined) continue;
      const { membership } = simulated.member;
      for (const { id } of membership.list()) this.join(id);
      for (const { id } of [...cluster.members]) if (membership.isRemoved(id)) cluster.retire(id);
    }
    const learner = cluster.leader?.simulated.member?.membership.list().find(({ isLearner }) => isLearner);
    if (learner === undefined) return;
    cluster.leader?.simulated.dispatch((member) =>
      promoteMember(member, learner.id, this.waiter("learners promoted")),
    );
  }

  private waiter(change: string) {
    return { gone: false, onApplied: () => this.counts.add(change), onRejected: () => {} };
  }
}
