/**
 * The faults. Each one reverts what it did to network and disks before it returns. Members that it
 * leaves stopped or removed are brought back by `ChaosCluster.recover`.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type Random, utf8Bytes } from "@etcd-ts/base";
import { ClusterService, KVService, MaintenanceService } from "@etcd-ts/proto";
import type { ChaosCluster } from "./cluster.ts";
import { attempt } from "./connection.ts";
import { damageDatabase, repairDatabase } from "./damage.ts";
import { CLIENT_PORT, type Machine, PEER_PORT } from "./machine.ts";
import type { Undo } from "./network.ts";

export interface FaultContext {
  readonly cluster: ChaosCluster;
  readonly random: Random;
  readonly leader: Machine;
  readonly followers: readonly Machine[];
  /** The largest set that the cluster can lose. It includes the leader half of the time. */
  readonly minority: readonly [Machine, ...Machine[]];
  /** The executables that take part in the run. */
  readonly programs: readonly string[];
  /** Lets the fault last some seconds, checks the liveness that it promises, and reverts it. */
  readonly hold: (...undos: Undo[]) => Promise<void>;
}

export interface Fault {
  /** If it is the only fault, the cluster must accept writes while it lasts. */
  readonly keepsQuorum?: true;
  /**
   * A member stays in the cluster and keeps its connections, but cannot serve some or all calls.
   */
  readonly leavesMemberSick?: true;
  /** It is never combined with another fault. */
  readonly exclusive?: true;
  inject(context: FaultContext): Promise<void>;
}

const { memberAdd, memberRemove } = ClusterService.methods;
const { defragment, moveLeader } = MaintenanceService.methods;

export const FAULTS: Readonly<Record<string, Fault>> = {
  "kill-leader": {
    keepsQuorum: true,
    async inject({ leader, hold }) {
      await leader.stop();
      await hold();
    },
  },

  "kill-all": {
    async inject({ cluster }) {
      await Promise.all(cluster.machines.map((machine) => machine.stop()));
    },
  },

  /** The members fall behind, and are killed again while they start or receive a snapshot. */
  "crash-loop": {
    keepsQuorum: true,
    async inject({ minority, random, hold }) {
      const kill = () => Promise.all(minority.map((machine) => machine.stop()));
      await kill();
      await hold();
      for (let i = 0; i < 3; i++) {
        for (const machine of minority) machine.start();
        await sleep(100 + random.below(1200));
        await kill();
      }
    },
  },

  pause: {
    keepsQuorum: true,
    leavesMemberSick: true,
    inject: ({ minority, hold }) => hold(...minority.map((machine) => machine.pause())),
  },

  /** Watches stay open on the minority, which then catches up from a snapshot. */
  partition: {
    keepsQuorum: true,
    leavesMemberSick: true,
    inject: ({ cluster, minority, hold }) => hold(...partition(cluster, minority)),
  },

  "one-way-partition": {
    keepsQuorum: true,
    leavesMemberSick: true,
    inject({ cluster: { network }, minority, random, hold }) {
      const [some, all] = [hostsOf(minority), network.hosts];
      return hold(random.below(2) === 0 ? network.drop(some, all) : network.drop(all, some));
    },
  },

  /** The leader and one follower lose each other, but the others reach both. */
  "partial-partition": {
    keepsQuorum: true,
    leavesMemberSick: true,
    inject: ({ cluster, leader, followers, hold }) =>
      hold(...partition(cluster, [leader], followers.slice(0, 1))),
  },

  /** To its followers the leader seems dead, but it still renews its clients' leases. */
  "rejected-leader": {
    keepsQuorum: true,
    leavesMemberSick: true,
    inject: ({ cluster, leader, followers, hold }) =>
      hold(cluster.network.reject(leader.host, hostsOf(followers))),
  },

  /** The leader seems dead to one follower only. */
  "rejected-follower": {
    keepsQuorum: true,
    leavesMemberSick: true,
    inject: ({ cluster, leader, followers, hold }) =>
      hold(cluster.network.reject(leader.host, hostsOf(followers.slice(0, 1)))),
  },

  /** As when the leader's sidecar restarts repeatedly. */
  "flapping-rejection": {
    async inject({ cluster, random }) {
      for (let i = 0; i < 4; i++) {
        const [leader, ...followers] = await cluster.byRole();
        const others = followers.slice(random.below(followers.length));
        const undo = cluster.network.reject(leader.host, hostsOf(others));
        await sleep(random.below(2500));
        undo();
        await sleep(random.below(500));
      }
    },
  },

  /**
   * The member still receives entries on the streams that it dialed, but its responses are lost.
   * It falls behind once the leader's window is full, with its watches open.
   */
  "peer-port-blackhole": {
    keepsQuorum: true,
    leavesMemberSick: true,
    async inject({ cluster: { network }, minority: [victim], hold }) {
      const undo = network.dropPort(victim.host, PEER_PORT);
      // Outlast the read timeout of the streams.
      await sleep(6000);
      await hold(undo);
    },
  },

  /** The member is healthy, but the packets of its clients are lost in one direction. */
  "client-partition": {
    keepsQuorum: true,
    leavesMemberSick: true,
    inject: ({ cluster: { network }, minority: [victim], random, hold }) =>
      hold(network.dropOwn(victim.host, CLIENT_PORT, random.below(2) === 0 ? "requests" : "responses")),
  },

  /**
   * The leader resumes after its successor was elected, and cannot learn of it. The pause is short
   * enough that its clients have not given up their leases yet.
   */
  "deposed-leader": {
    keepsQuorum: true,
    leavesMemberSick: true,
    async inject({ cluster, leader, hold }) {
      const resume = leader.pause();
      await Promise.all([hold(...partition(cluster, [leader])), sleep(7000).then(resume)]);
    },
  },

  "total-partition": {
    inject: ({ cluster: { network }, hold }) => hold(network.drop(network.hosts, network.hosts)),
  },

  "packet-loss": {
    keepsQuorum: true,
    inject: ({ cluster: { network }, random, hold }) =>
      hold(network.drop(network.hosts, network.hosts, 2 + random.below(10))),
  },

  latency: {
    keepsQuorum: true,
    inject: ({ cluster: { network }, minority, random, hold }) =>
      hold(network.delay(random.below(2) === 0 ? network.hosts : hostsOf(minority), 20 + random.below(130))),
  },

  "slow-disk": {
    keepsQuorum: true,
    inject({ cluster, minority, random, hold }) {
      const machines = random.below(2) === 0 ? cluster.machines : minority;
      const delayMs = 50 + random.below(350);
      return hold(...machines.map((machine) => machine.slowDisk(delayMs)));
    },
  },

  /** No sync returns while the fault lasts. */
  "stalled-disk": {
    keepsQuorum: true,
    leavesMemberSick: true,
    inject: ({ minority, hold }) => hold(...minority.map((machine) => machine.slowDisk(600_000))),
  },

  "full-disk": {
    keepsQuorum: true,
    async inject({ leader, minority: [victim], hold }) {
      // Files are preallocated, so the member notices only if its database has to grow.
      await attempt(victim.root.call(defragment, {}));
      const undo = victim.fillDisk();
      const large = { key: utf8Bytes("large"), value: Buffer.alloc(1_000_000, "x") };
      for (let i = 0; i < 2; i++) await attempt(leader.root.call(KVService.methods.put, large));
      await hold(undo);
    },
  },

  /** The leader, and after its repair a follower. Each repair is killed several times. */
  "damaged-database": {
    exclusive: true,
    async inject({ cluster, leader, followers, random, hold }) {
      for (const victim of [leader, followers[0]!]) {
        await victim.stop();
        damageDatabase(victim, random);
        if (victim === leader) await hold();
        await repairDatabase(cluster, victim, random);
        await cluster.recover();
      }
    },
  },

  /** As when pods are rescheduled: members restart at new addresses, and DNS follows late. */
  "address-change": {
    async inject({ cluster, minority, random, hold }) {
      for (const machine of random.below(2) === 0 ? cluster.machines : minority) {
        machine.host.move();
        await machine.stop();
        machine.start();
      }
      await hold(() => cluster.network.updateDns());
    },
  },

  "dns-outage": {
    keepsQuorum: true,
    async inject({ cluster, followers, hold }) {
      const undo = cluster.network.freezeDns();
      // The others now try to reconnect, and their lookups hang.
      await followers[0]!.stop();
      await hold(undo);
    },
  },

  "leadership-transfer": {
    async inject({ cluster, random }) {
      for (let i = 0; i < 3; i++) {
        const [leader, ...followers] = await cluster.byRole();
        await attempt(
          leader.root.call(moveLeader, { targetId: followers[random.below(followers.length)]!.id }),
        );
        await sleep(500);
      }
    },
  },

  "failed-transfer": {
    keepsQuorum: true,
    async inject({ cluster, leader, followers, hold }) {
      const target = followers[0]!;
      const undos = partition(cluster, [target]);
      await attempt(leader.root.call(moveLeader, { targetId: target.id }));
      await hold(...undos);
    },
  },

  defragment: {
    async inject({ minority: [machine] }) {
      await attempt(machine.root.call(defragment, {}, 30_000));
    },
  },

  "member-removal": {
    keepsQuorum: true,
    async inject({ followers, minority: [victim], hold }) {
      await hold();
      victim.mayExit = true;
      await attempt(followers[0]!.root.call(memberRemove, { id: victim.id }, 10_000));
    },
  },

  /** Two removals and an addition race through different members. Any of them may win. */
  "concurrent-membership": {
    exclusive: true,
    async inject({ cluster, leader, followers }) {
      // Changes are rejected until all members have been connected for five seconds.
      await sleep(6000);
      const removals = [leader, followers[0]!].map((victim, i) => {
        victim.mayExit = true;
        return cluster.machines[i]!.root.call(memberRemove, { id: victim.id }, 10_000);
      });
      const absent = { peerUrls: ["https://absent.chaos.test:2380"], isLearner: true };
      await Promise.allSettled([...removals, followers[1]!.root.call(memberAdd, absent, 10_000)]);
    },
  },

  /** In a mixed run, this migrates all members to upstream, then to ours, then back to the mix. */
  "rolling-restart": {
    exclusive: true,
    async inject({ cluster, programs }) {
      const before = cluster.machines.map(({ program }) => program);
      const stages = programs.map((program) => before.map(() => program));
      if (programs.length > 1) stages.push(before);
      for (const stage of stages) {
        for (const [i, machine] of cluster.machines.entries()) {
          await machine.stop("SIGTERM");
          machine.program = stage[i]!;
          await cluster.recover();
        }
      }
    },
  },
};

function partition(
  { network, machines }: ChaosCluster,
  side: readonly Machine[],
  otherSide = machines.filter((machine) => !side.includes(machine)),
): Undo[] {
  const [these, those] = [hostsOf(side), hostsOf(otherSide)];
  return [network.drop(these, those), network.drop(those, these)];
}

function hostsOf(machines: readonly Machine[]) {
  return machines.map(({ host }) => host);
}
