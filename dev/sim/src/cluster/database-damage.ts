/**
 * Damages the databases of members, which repair them before each start, as with `--auto-repair`.
 * Several can be damaged at once, and power cuts and disk errors hit every step of a repair.
 */

import type { Random } from "@etcd-ts/base";
import { findDamage, type Provenance, Repair, RepairError, startEmpty } from "@etcd-ts/repair";
import { walExists } from "@etcd-ts/storage";
import { damageOne } from "../damage/damage.ts";
import { usedPages } from "../damage/run-damage.ts";
import type { Scheduler } from "../scheduler.ts";
import { DIRECTORY, WAL_OPTIONS } from "../simulated-storage.ts";
import type { FaultCounts } from "./fault-counts.ts";
import type { ClusterMember, SimulatedCluster } from "./simulated-cluster.ts";

const PAUSE_MS_MAX = 3000;
const DOWN_MS_MAX = 2000;
/** More than a repair without a replay makes. */
const CHANGES_BEFORE_POWER_CUT_MAX = 30;

/** Puts a source in place, and says where it is from. */
export type Source = (repair: Repair) => Provenance;

export class DatabaseDamage {
  private readonly cluster: SimulatedCluster;
  private readonly scheduler: Scheduler;
  private readonly random: Random;
  private readonly counts: FaultCounts;
  /** The database of each member before each damage, oldest first. They stand for backups. */
  private readonly copies = new Map<ClusterMember, Uint8Array[]>();
  private isOver = false;

  constructor(cluster: SimulatedCluster, scheduler: Scheduler, random: Random, counts: FaultCounts) {
    this.cluster = cluster;
    this.scheduler = scheduler;
    this.random = random;
    this.counts = counts;
  }

  start(): void {
    this.scheduler.after(this.random.below(PAUSE_MS_MAX), () => {
      if (this.isOver) return;
      const { leader, running } = this.cluster;
      const member = this.random.below(2) === 0 ? leader : running[this.random.below(running.length || 1)];
      if (member !== undefined) this.damage(member);
      this.start();
    });
  }

  end(): void {
    this.isOver = true;
  }

  private damage(member: ClusterMember): void {
    const { random } = this;
    const { disk } = member;
    member.kill();
    const copies = [...(this.copies.get(member) ?? []), usedPages(disk)];
    this.copies.set(member, copies);
    // Only the file is damaged, and the disk's own faults do not apply to that.
    const scratch = disk.fork();
    scratch.writeFile("/scratch/db", copies.at(-1)!);
    damageOne(scratch, "/scratch/db", random, copies);
    disk.writeFile(
      DIRECTORY.database,
      scratch.exists("/scratch/db") ? scratch.readFile("/scratch/db") : new Uint8Array(),
    );
    this.counts.add("damaged databases");
    if (random.below(2) === 0) member.armPowerCut(random.below(CHANGES_BEFORE_POWER_CUT_MAX));
    member.beforeBoot = () => this.maybeRepair(member, copies);
    member.bootWithin(DOWN_MS_MAX);
  }

  private maybeRepair(member: ClusterMember, copies: readonly Uint8Array[]): boolean {
    const { random } = this;
    const peers = this.cluster.running.filter(({ id }) => !this.cluster.network.isCut(id, member.id));
    const trusted = { kind: "file", isTrusted: true } as const;
    const sources: Source[] = [
      ...peers.map(peerSource),
      startEmpty,
      fileSource(copies[random.below(copies.length)]!, trusted),
      fileSource(copies.at(-1)!, trusted),
    ];
    try {
      const step = repairIfDamaged(member, sources[random.below(sources.length)]!);
      if (step !== undefined) this.counts.add(`repairs by ${step}`);
      return true;
    } catch (error) {
      // The peer knows that this member was removed, and the operator is about to retire it.
      if (error instanceof RepairError || /permanently removed/.test(String(error))) return false;
      throw error;
    }
  }
}

/** Returns the step of the plan, or undefined if there was no damage. */
export function repairIfDamaged({ disk }: ClusterMember, source: Source): string | undefined {
  if (!walExists(disk, DIRECTORY.wal)) return undefined;
  const repair = Repair.open(disk, DIRECTORY, WAL_OPTIONS)!;
  const search = findDamage(repair);
  let found = search.next();
  while (!found.done) found = search.next();
  try {
    const plan = found.value === undefined ? undefined : repair.plan(source(repair));
    if (plan !== undefined) repair.install(plan, { heartbeatMs: 100, electionMs: 1000, learnersMax: 1 });
    repair.close();
    return plan?.step;
  } catch (error) {
    // The process ends, and nothing cleans up.
    disk.kill();
    throw error;
  }
}

export function fileSource(bytes: Uint8Array, provenance: Provenance): Source {
  return ({ disk, sourcePath }) => {
    const file = disk.open(sourcePath, "create");
    file.write(bytes, 0, bytes.length, 0);
    file.close();
    return provenance;
  };
}

export function peerSource(peer: ClusterMember): Source {
  return (repair) => {
    const { clusterId } = peer.simulated.member!.options;
    return fileSource(snapshotOf(peer), { kind: "peer", memberId: peer.id, clusterId })(repair);
  };
}

export function snapshotOf({ simulated }: ClusterMember): Uint8Array {
  const root = simulated.member!.backend.pinCommitted();
  const stream = simulated.openSnapshot(root)!;
  const bytes = stream.next(stream.bytes);
  root.release();
  return bytes;
}
