/**
 * Damages the disks of members, which repair their databases before each start. Several can be
 * damaged at once, and power cuts and disk errors hit every step of a repair. Any source is tried,
 * and only a member whose WAL is intact gets an operator's overrides.
 */

import type { Random } from "@etcd-ts/base";
import { NO_OVERRIDES, type Overrides, Repair, RepairError, startEmpty } from "@etcd-ts/recovery";
import { WalError, walExists } from "@etcd-ts/storage";
import { type AcknowledgementCheck, type LogEnd, logEndOf } from "../checkers/acknowledgements.ts";
import { damageDatabase, damageIn, damageWal } from "../damage/disk-damage.ts";
import { usedPages } from "../damage/run-damage.ts";
import type { Scheduler } from "../scheduler.ts";
import { DIRECTORY, WAL_OPTIONS } from "../simulated-storage.ts";
import type { FaultCounts } from "./fault-counts.ts";
import { askLeader, fileSource, peerSource, type Source } from "./repair-sources.ts";
import type { ClusterMember, SimulatedCluster } from "./simulated-cluster.ts";

const PAUSE_MS_MAX = 3000;
const DOWN_MS_MAX = 2000;
/** More than a repair without a replay makes. */
const CHANGES_BEFORE_POWER_CUT_MAX = 30;

/** After so many rejected repairs, the operator finds an intact copy of the WAL. */
const REJECTIONS_MAX = 3;

export const ALL_OVERRIDES: Overrides = { trustsSource: true, acceptsDataLoss: true };

/** A damage that is not repaired yet. */
interface Incident {
  readonly before: LogEnd;
  undoWalDamage: (() => void) | undefined;
  rejections: number;
  asked?: { readonly leader: ClusterMember; readonly evidence: ReturnType<typeof askLeader> } | undefined;
}

export class DatabaseDamage {
  /** The database of each member before each damage, oldest first. They stand for backups. */
  private readonly copies = new Map<ClusterMember, Uint8Array[]>();
  private isOver = false;

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly scheduler: Scheduler,
    private readonly random: Random,
    private readonly counts: FaultCounts,
    private readonly check: AcknowledgementCheck,
  ) {}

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
    const hasOtherVoters = member.simulated.member!.membership.voters().some((id) => id !== member.id);
    member.kill();
    const copies = [...(this.copies.get(member) ?? []), usedPages(disk)];
    this.copies.set(member, copies);
    const before = logEndOf(disk);
    const isIndexLost = damageDatabase(disk, random, copies);
    const undoWalDamage =
      random.below(2) === 0 ? damageWal(disk, random, { hasOtherVoters, isIndexLost }) : undefined;
    this.counts.add(undoWalDamage ? "damaged disks" : "damaged databases");
    if (random.below(2) === 0) member.armPowerCut(random.below(CHANGES_BEFORE_POWER_CUT_MAX));
    const incident = { before, undoWalDamage, rejections: 0 };
    member.beforeBoot = () => this.maybeRepair(member, copies, incident);
    member.bootWithin(DOWN_MS_MAX);
  }

  private maybeRepair(member: ClusterMember, copies: readonly Uint8Array[], incident: Incident): boolean {
    const { random, cluster, counts } = this;
    const peers = cluster.running.filter(({ id }) => !cluster.network.isCut(id, member.id));
    const sources: Source[] = [
      ...peers.map((peer) => peerSource(peer)),
      startEmpty,
      fileSource(copies[random.below(copies.length)]!),
      fileSource(copies.at(-1)!),
    ];
    const evidence = incident.asked?.evidence();
    const source = evidence
      ? peerSource(incident.asked!.leader, evidence)
      : sources[random.below(sources.length)]!;
    const overrides = evidence || incident.undoWalDamage ? NO_OVERRIDES : ALL_OVERRIDES;
    try {
      const step = repairIfDamaged(member, source, overrides);
      if (step !== undefined)
        counts.add(`repairs by ${step}${incident.undoWalDamage ? " with a damaged WAL" : ""}`);
      const isGone = (id: bigint) =>
        !cluster.running.some(({ simulated }) => simulated.member!.membership.get(id));
      // An operator's override of a peer that lags drops uncommitted entries, as a leader could.
      if (overrides === NO_OVERRIDES)
        this.check.onRepaired(member.name, member.id, incident.before, logEndOf(member.disk), isGone);
      member.beforeBoot = () => true;
      return true;
    } catch (error) {
      // The peer can know that this member was removed, and the operator is about to retire it.
      if (
        !(
          error instanceof RepairError ||
          error instanceof WalError ||
          /permanently removed/.test(String(error))
        )
      )
        throw error;
      counts.add("rejected repairs");
      const { leader } = cluster;
      incident.asked = leader && { leader, evidence: askLeader(leader, member.id) };
      if (++incident.rejections < REJECTIONS_MAX && !this.isOver) return false;
      incident.undoWalDamage?.();
      incident.undoWalDamage = undefined;
      return false;
    }
  }
}

/** Returns the step of the plan, or undefined if there was no damage. */
export function repairIfDamaged(
  { disk }: ClusterMember,
  source: Source,
  overrides: Overrides,
): string | undefined {
  if (!walExists(disk, DIRECTORY.wal)) return undefined;
  const repair = Repair.open(disk, DIRECTORY, WAL_OPTIONS)!;
  try {
    const settings = { heartbeatMs: 100, electionMs: 1000, learnersMax: 1 };
    const plan =
      damageIn(repair) === undefined ? undefined : repair.plan(source(repair), overrides, settings);
    if (plan !== undefined) repair.install(plan);
    repair.close();
    return plan?.step;
  } catch (error) {
    // The process ends, and nothing cleans up.
    disk.kill();
    throw error;
  }
}
