/**
 * The cluster under test, set up as in production (mutual TLS, users, DNS names), and what its
 * operator does after a fault: restart members, and replace those that were removed.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { utf8Bytes } from "@etcd-ts/base";
import { eventually as retry } from "@etcd-ts/harness";
import { AuthService, ClusterService, KVService, MaintenanceService, PermissionType } from "@etcd-ts/proto";
import { TestAuthority } from "@etcd-ts/transport/testing";
import { attempt } from "./connection.ts";
import { Machine } from "./machine.ts";
import { CLUSTER_DNS_NAME, type Network } from "./network.ts";

/** The liveness bound: how long any step of a recovery may take. */
const RECOVERY_TIMEOUT_MS = 60_000;

/** The workload's user may access the keys in `[low, high)`. */
export const USER_KEYS = { low: "a", high: "u" };
export const LOGIN = { name: "app", password: "secret" };

/** A member that misses a few seconds needs a snapshot. */
const FLAGS = ["--snapshot-count=200", "--snapshot-catchup-entries=100", "--bcrypt-cost=4"];

export interface ClusterOptions {
  /** The executable of each member. */
  readonly programs: readonly string[];
  readonly flags: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly directory: string;
  readonly onCrash: (description: string) => void;
}

export class ChaosCluster {
  readonly network: Network;
  readonly machines: readonly Machine[];
  /** Issues the certificates that the members accept. */
  readonly authority: TestAuthority;

  private constructor(network: Network, machines: readonly Machine[], authority: TestAuthority) {
    this.network = network;
    this.machines = machines;
    this.authority = authority;
  }

  static async create(network: Network, options: ClusterOptions): Promise<ChaosCluster> {
    const { programs, flags, env, directory, onCrash } = options;
    const authority = new TestAuthority("chaos");
    const root = { ca: authority.cert, ...authority.issue({ commonNames: ["root"] }) };
    const user = { ca: authority.cert, ...authority.issue({ commonNames: ["nobody"] }), login: LOGIN };
    const machines = await Promise.all(
      network.hosts.map((host, i) => {
        const allFlags = [...FLAGS, ...tlsFlags(authority, host.dnsName, directory), ...flags];
        return Machine.create({
          host,
          program: programs[i]!,
          flags: allFlags,
          env,
          directory,
          root,
          user,
          onCrash,
        });
      }),
    );
    for (const { member } of machines) member.initialCluster = initialCluster(machines);
    return new ChaosCluster(network, machines, authority);
  }

  /** Starts the members and enables authentication. */
  async start(): Promise<void> {
    await this.recover();
    const { root } = this.machines[0]!;
    const auth = AuthService.methods;
    for (const name of ["root", LOGIN.name]) {
      await root.call(auth.userAdd, { name, password: LOGIN.password }, RECOVERY_TIMEOUT_MS);
      await root.call(auth.roleAdd, { name }, RECOVERY_TIMEOUT_MS);
      await root.call(auth.userGrantRole, { user: name, role: name }, RECOVERY_TIMEOUT_MS);
    }
    const [key, rangeEnd] = [utf8Bytes(USER_KEYS.low), utf8Bytes(USER_KEYS.high)];
    const perm = { permType: PermissionType.READWRITE, key, rangeEnd };
    await root.call(auth.roleGrantPermission, { name: LOGIN.name, perm }, RECOVERY_TIMEOUT_MS);
    await root.call(auth.authEnable, {}, RECOVERY_TIMEOUT_MS);
    await this.recover();
  }

  /** The machines, with the leader first if there is one. */
  async byRole(): Promise<[Machine, ...Machine[]]> {
    const statuses = await Promise.all(
      this.machines.map(({ root }) => attempt(root.call(MaintenanceService.methods.status, {}, 500))),
    );
    const leader = this.machines.find(({ id }, i) => statuses[i]?.leader === id) ?? this.machines[0]!;
    return [leader, ...this.machines.filter((machine) => machine !== leader)];
  }

  /** Transfers the leadership to a member that runs `program`, unless such a member has it. */
  async makeLeader(program: string): Promise<void> {
    await eventually(`make ${program} lead`, async () => {
      const [leader, ...followers] = await this.byRole();
      if (leader.program === program) return true;
      const targetId = followers.find((follower) => follower.program === program)!.id;
      await leader.root.call(MaintenanceService.methods.moveLeader, { targetId });
      return false;
    });
  }

  /** The term of a cluster that has recovered. */
  async term(): Promise<number> {
    const { root } = this.machines[0]!;
    const status = await eventually("get a status", () => root.call(MaintenanceService.methods.status, {}));
    return Number(status.raftTerm);
  }

  hintCount(): number {
    return this.machines.reduce((sum, machine) => sum + machine.hintCount(), 0);
  }

  /**
   * Brings the cluster back to full strength.
   * @throws If a member does not serve linearizable reads within the liveness bound.
   */
  async recover(): Promise<void> {
    for (const machine of this.machines) machine.start();
    await eventually("remove unknown members", () => this.removeUnknownMembers());
    for (const machine of this.machines)
      await eventually(`make ${machine.host.name} a voter`, () => this.stepTowardVoter(machine));
    for (const machine of this.machines) {
      await eventually(`read from ${machine.host.name}`, () => {
        machine.start();
        return machine.root.call(KVService.methods.range, { key: utf8Bytes("health") }, 1000);
      });
      machine.mayExit = false;
    }
  }

  private async removeUnknownMembers(): Promise<boolean> {
    const { root, members } = await this.listMembers();
    const urls = this.machines.map(({ member }) => member.peerUrl);
    const unknown = members.find(({ peerUrls }) => !urls.includes(peerUrls[0]!));
    if (unknown !== undefined) await root.call(ClusterService.methods.memberRemove, { id: unknown.id });
    return unknown === undefined;
  }

  /** Takes the next of the steps add, start and promote. Returns true if none is left. */
  private async stepTowardVoter(machine: Machine): Promise<boolean> {
    const { memberAdd, memberPromote } = ClusterService.methods;
    const { root, members } = await this.listMembers();
    const entryOf = ({ member }: Machine) => members.find(({ peerUrls }) => peerUrls[0] === member.peerUrl);
    for (const other of this.machines) if (entryOf(other) !== undefined) other.start();
    const entry = entryOf(machine);
    if (entry === undefined) {
      await machine.wipe(initialCluster([machine, ...this.machines.filter(entryOf)]));
      await root.call(memberAdd, { peerUrls: [machine.member.peerUrl], isLearner: true });
      return false;
    }
    machine.id = entry.id;
    if (entry.isLearner) await (await this.byRole())[0].root.call(memberPromote, { id: entry.id });
    return !entry.isLearner;
  }

  /** The current members, and a connection to one of them. */
  private listMembers() {
    return Promise.any(
      this.machines.map(async ({ root }) => {
        const { members } = await root.call(ClusterService.methods.memberList, { linearizable: true }, 1000);
        return { root, members };
      }),
    );
  }
}

/**
 * Repeats `step` until it returns something other than false.
 * @throws If that takes longer than the liveness bound.
 */
export function eventually<T>(goal: string, step: () => Promise<T | false> | T | false): Promise<T> {
  const failure = `liveness: could not ${goal} within ${RECOVERY_TIMEOUT_MS / 1000} s`;
  return retry(step, { failure, timeoutMs: RECOVERY_TIMEOUT_MS, intervalMs: 200 });
}

function initialCluster(machines: readonly Machine[]): string {
  return machines.map(({ member }) => `${member.name}=${member.peerUrl}`).join();
}

/** The certificates name no address, so a member needs DNS to accept a peer. */
function tlsFlags(authority: TestAuthority, dnsName: string, directory: string): string[] {
  const server = authority.issue({ names: [dnsName, CLUSTER_DNS_NAME], usage: "server" });
  const client = authority.issue({ names: [dnsName], usage: "client" });
  const files = {
    "trusted-ca": authority.cert,
    cert: server.cert,
    key: server.key,
    "client-cert": client.cert,
    "client-key": client.key,
  };
  const flags = Object.entries(files).map(([name, text]) => {
    const path = join(directory, `${dnsName}.${name}.pem`);
    writeFileSync(path, text);
    return `${name}-file=${path}`;
  });
  return [...flags, "client-cert-auth"].flatMap((flag) => [`--${flag}`, `--peer-${flag}`]);
}
