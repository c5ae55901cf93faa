/**
 * Faults during the safety phase. They are chosen from the seed, begin one after the other, and
 * often overlap. Each one ends after some time. {@link Disturbances.end} ends all of them.
 */

import type { Random } from "@etcd-ts/base";
import type { Scheduler } from "../scheduler.ts";
import { drawNetworkConditions } from "./cluster-plan.ts";
import type { FaultCounts } from "./fault-counts.ts";
import type { Operator } from "./operator.ts";
import type { ClusterMember, SimulatedCluster } from "./simulated-cluster.ts";

const PAUSE_MS_MAX = 1200;
const DURATION_MS_MAX = 4000;
const DOWN_MS_MAX = 3000;
const DISK_SLOWNESS_MAX = 40;
const CHANGES_BEFORE_POWER_CUT_MAX = 60;
const SYNC_DELAY_MS_MAX = 500;
const FREE_BYTES_MAX = 200_000;
const FLAPS = 8;
const FLAP_MS_MAX = 500;

type Disturbance = (member: ClusterMember) => void;

export class Disturbances {
  private isOver = false;
  private readonly kinds: readonly Disturbance[] = [
    (member) => this.crash(member),
    (member) => this.cutPower(member),
    (member) => this.kill(member),
    (member) => this.stop(member),
    (member) => this.pause(member),
    (member) => this.slowDisk(member),
    (member) => this.stallDisk(member),
    (member) => this.fillDisk(member),
    (member) => this.breakDisk(member),
    (member) => this.isolate(member),
    (member) => this.cutOneWay(member),
    () => this.split(),
    () => this.rejectLeader(),
    () => this.flap(FLAPS),
    (member) => this.clog(member),
    (member) => this.reverseRounds(member),
    () => this.changeNetworkConditions(),
    () => this.transferLeadership(),
    () => this.operator.changeMembership(),
    // Rarely, because the rest of the run has few members.
    () => (this.random.below(8) === 0 ? this.operator.removeAll() : this.operator.changeMembership()),
    () => this.deposeBusyLeader(),
    (member) => this.splitVote(member),
  ];

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly operator: Operator,
    private readonly scheduler: Scheduler,
    private readonly random: Random,
    private readonly counts: FaultCounts,
  ) {}

  start(): void {
    this.scheduler.after(this.random.below(PAUSE_MS_MAX), () => {
      if (this.isOver) return;
      this.disturb();
      this.start();
    });
  }

  /** After this, all members run and can reach each other. */
  end(): void {
    this.isOver = true;
    this.operator.interruptsJoins = false;
    this.cluster.network.heal();
    for (const member of this.cluster.members) {
      member.process.diskSlowness = 1;
      member.process.syncDelayMs = 0;
      member.process.resumeDisk();
      member.limitDisk(Number.POSITIVE_INFINITY);
      member.isDiskFailing = false;
      if (member.process.isPaused) member.process.resume();
      member.disarmPowerCut();
      member.boot();
    }
  }

  /** Causes a fault that is likely to change the leader. */
  disturbLeader(): void {
    const { leader } = this.cluster;
    const kinds = [
      this.crash,
      this.kill,
      this.pause,
      this.isolate,
      this.rejectLeader,
      this.transferLeadership,
    ];
    if (leader !== undefined) kinds[this.random.below(kinds.length)]!.call(this, leader);
  }

  private disturb(): void {
    const { random, cluster } = this;
    // Leaders are chosen more often, because faults there do more harm.
    const any = cluster.members[random.below(cluster.members.length)]!;
    const member = random.below(3) === 0 ? (cluster.leader ?? any) : any;
    this.kinds[random.below(this.kinds.length)]!(member);
  }

  // ---- faults of one member ---------------------------------------------------------------------

  private crash(member: ClusterMember): void {
    if (!member.isRunning) return;
    this.counts.add("power failures");
    member.crash();
    member.bootWithin(DOWN_MS_MAX);
  }

  private cutPower(member: ClusterMember): void {
    member.armPowerCut(this.random.below(CHANGES_BEFORE_POWER_CUT_MAX));
  }

  private kill(member: ClusterMember): void {
    if (!member.isRunning) return;
    this.counts.add("kills");
    member.kill();
    member.bootWithin(DOWN_MS_MAX);
  }

  private stop(member: ClusterMember): void {
    if (!member.isRunning || member.process.isPaused) return;
    this.counts.add("stops");
    member.stop();
    member.bootWithin(DOWN_MS_MAX);
  }

  private pause(member: ClusterMember): void {
    if (!member.isRunning || member.process.isPaused) return;
    this.counts.add("pauses");
    member.process.pause();
    this.later(() => {
      if (member.process.isPaused) member.process.resume();
    });
  }

  private slowDisk(member: ClusterMember): void {
    this.counts.add("slow disks");
    member.process.diskSlowness = 2 + this.random.below(DISK_SLOWNESS_MAX);
    this.later(() => {
      member.process.diskSlowness = 1;
    });
  }

  /** Proposals queue up behind the leader's slow syncs, and then it is paused. */
  private deposeBusyLeader(): void {
    const { leader } = this.cluster;
    if (leader === undefined) return;
    this.counts.add("slow syncs");
    leader.process.syncDelayMs = this.random.below(SYNC_DELAY_MS_MAX);
    this.later(() => {
      leader.process.syncDelayMs = 0;
      this.pause(leader);
    });
  }

  private stallDisk(member: ClusterMember): void {
    this.counts.add("stalled disks");
    member.process.stallDisk();
    this.later(() => member.process.resumeDisk());
  }

  /** Called once in a run at most: the checks of leases allow for one jump. */
  jumpClock(aheadMs: number): void {
    const { leader, members } = this.cluster;
    const { process } = leader ?? members[this.random.below(members.length)]!;
    this.counts.add("clock jumps");
    process.clockAheadMs += aheadMs;
  }

  private fillDisk(member: ClusterMember): void {
    this.counts.add("disks nearly full");
    member.limitDisk(this.random.below(FREE_BYTES_MAX));
    this.later(() => member.limitDisk(Number.POSITIVE_INFINITY));
  }

  private breakDisk(member: ClusterMember): void {
    member.isDiskFailing = true;
    this.later(() => {
      member.isDiskFailing = false;
    });
  }

  // ---- faults of the network --------------------------------------------------------------------

  private isolate(member: ClusterMember): void {
    this.partition((other) => other === member);
  }

  private split(): void {
    const side = new Set(this.cluster.members.filter(() => this.random.below(2) === 0));
    this.partition((member) => side.has(member));
  }

  private partition(isHere: (member: ClusterMember) => boolean): void {
    const { members, network } = this.cluster;
    for (const from of members) {
      for (const to of members) if (isHere(from) !== isHere(to)) network.cut(from.id, to.id);
    }
    this.later(() => network.heal());
  }

  /** Cuts one direction: either the member can only receive, or it can only send. */
  private cutOneWay(member: ClusterMember): void {
    const { members, network } = this.cluster;
    const cutsIncoming = this.random.below(2) === 0;
    for (const other of members) {
      if (cutsIncoming) network.cut(other.id, member.id);
      else network.cut(member.id, other.id);
    }
    this.later(() => network.heal());
  }

  /** A firewall rejects the traffic between the leader, which lives on, and some or all others. */
  private rejectLeader(): void {
    const { leader, members, network } = this.cluster;
    if (leader === undefined) return;
    const isTotal = this.random.below(2) === 0;
    const others = members.filter(() => isTotal || this.random.below(2) === 0);
    this.counts.add("false hints", others.length);
    this.cluster.reject(leader, others);
    this.later(() => network.heal());
  }

  /** Connections to the leader are refused again and again, but its messages arrive. */
  private flap(times: number): void {
    const { leader, members } = this.cluster;
    if (leader === undefined || times === 0 || this.isOver) return;
    const others = members.filter(() => this.random.below(2) === 0);
    this.counts.add("flapping hints", others.length);
    this.cluster.refuse(leader, others);
    this.scheduler.after(this.random.below(FLAP_MS_MAX), () => this.flap(times - 1));
  }

  private clog(member: ClusterMember): void {
    for (const { id } of this.cluster.members) {
      if (this.random.below(2) === 0) this.cluster.network.clog(member.id, id, this.random.below(2000));
    }
  }

  private reverseRounds(member: ClusterMember): void {
    for (const { id } of this.cluster.members) this.cluster.network.reverse(member.id, id);
  }

  private changeNetworkConditions(): void {
    this.cluster.network.conditions = drawNetworkConditions(this.random);
  }

  /** Two members start an election at the same moment. */
  private splitVote(one: ClusterMember): void {
    const { members } = this.cluster;
    for (const member of [one, members[this.random.below(members.length)]!]) {
      if (member.isRunning) this.counts.add("sudden candidates");
      member.campaign();
    }
  }

  // ---- actions of an operator -------------------------------------------------------------------

  private transferLeadership(): void {
    const { leader, members } = this.cluster;
    const target = members[this.random.below(members.length)]!;
    if (leader === undefined || target === leader) return;
    leader.simulated.dispatch((member) =>
      member.moveLeader(target.id, (error) => {
        if (error === undefined) this.counts.add("leadership transfers");
      }),
    );
  }

  private later(heal: () => void): void {
    this.scheduler.after(this.random.below(DURATION_MS_MAX), () => {
      if (!this.isOver) heal();
    });
  }
}
