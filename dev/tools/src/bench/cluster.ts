/** The members of one measured program, by their role. */
import { setTimeout as sleep } from "node:timers/promises";
import { Cluster as HarnessCluster, type MemberOptions } from "@etcd-ts/harness";
import { benchOptions, programOf, Server } from "./server.ts";

const POLL_MS = 50;

export class Cluster {
  /** `start` sets it. */
  leader!: Server;
  /** `startProxy` sets it. */
  proxy!: Server;
  readonly members: Server[] = [];

  static async create(contender: string, size: number, options?: Partial<MemberOptions>) {
    const cluster = new Cluster();
    const { members } = await HarnessCluster.create(size, benchOptions(programOf(contender), options));
    cluster.members.push(...members.map((member) => new Server(contender, member)));
    return cluster;
  }

  async start() {
    await Promise.all(this.members.map((member) => member.start()));
    this.leader = await this.findLeader();
  }

  async findLeader() {
    for (;;) {
      for (const member of this.members)
        if (this.members.length === 1 || (await member.metric("etcd_server_is_leader")) === 1) return member;
      await sleep(POLL_MS);
    }
  }

  /** Starts the contender's gRPC proxy in front of the leader. */
  async startProxy(contender: string) {
    const flags = [`--endpoints=${this.leader.url}`];
    this.proxy = await Server.create(contender, programOf(contender), { proxy: "grpc-proxy", flags });
    this.members.push(this.proxy);
    await this.proxy.start();
  }

  get follower() {
    return this.members.find((member) => member !== this.leader)!;
  }

  /** The total of all members. */
  cpuSeconds() {
    return this.members.reduce((sum, member) => sum + member.cpuSeconds(), 0);
  }

  async dispose() {
    await Promise.all(this.members.map(({ member }) => member.dispose()));
  }
}
