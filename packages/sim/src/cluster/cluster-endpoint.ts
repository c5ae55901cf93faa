/**
 * A client's connection to one member of a cluster. If that member is down or does not answer, the
 * client connects to another one.
 */

import type { Random } from "@etcd-ts/base";
import type { Router } from "@etcd-ts/grpc";
import type { Member } from "@etcd-ts/server";
import type { Endpoint } from "../workload/endpoint.ts";
import type { ClusterMember, SimulatedCluster } from "./simulated-cluster.ts";

export class ClusterEndpoint implements Endpoint {
  private readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private at: ClusterMember;

  constructor(cluster: SimulatedCluster, random: Random) {
    this.cluster = cluster;
    this.random = random;
    this.at = this.choose();
  }

  get member(): Member | undefined {
    const member = this.served;
    if (member === undefined) this.giveUp();
    return member;
  }

  handOver(step: (member: Member, router: Router) => void): void {
    this.at.simulated.handOver(step);
  }

  giveUp(): void {
    this.at = this.choose();
  }

  private get served(): Member | undefined {
    const { member } = this.at.simulated;
    return member?.isPublished === true && !member.isLearner ? member : undefined;
  }

  private choose(): ClusterMember {
    const { members } = this.cluster;
    return members[this.random.below(members.length)]!;
  }
}
