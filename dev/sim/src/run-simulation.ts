/**
 * One run of a member under load. The member is crashed or stopped and restarted repeatedly.
 * At the end it is stopped, and the checkers examine everything. A run depends only on its seed.
 * No peer makes up for what the disk loses, so this finds bugs of storage that a cluster hides.
 */

import { errorMessage, SeededRandom } from "@etcd-ts/base";
import { checkDatabase } from "@etcd-ts/storage";
import { type DiskOperation, FaultyDisk, type Intercept } from "@etcd-ts/storage/testing";
import { checkHistory } from "./checkers/history.ts";
import { readRecords } from "./checkers/record.ts";
import { CheckpointFault } from "./checkpoint-fault.ts";
import { databaseFilter, diskFault } from "./disk-fault.ts";
import type { PlantedBug } from "./planted-bugs.ts";
import { PowerCut, Scheduler } from "./scheduler.ts";
import { SimulatedMember } from "./simulated-member.ts";
import { DIRECTORY } from "./simulated-storage.ts";
import { Client } from "./workload/clients.ts";
import { History } from "./workload/history.ts";
import { LeaseHolder } from "./workload/lease-holder.ts";
import { startWatchingClients } from "./workload/watching-client.ts";

export interface SimulationOptions {
  readonly seed: number;
  readonly crashes: number;
  readonly clients: number;
  readonly bug?: PlantedBug;
}

export interface SimulationResult {
  /** What the checkers found, or the failure that ended the run. */
  readonly faults: readonly string[];
  readonly acknowledged: number;
  readonly revision: number;
  readonly records: number;
  readonly startsFromCheckpoint: number;
}

/**
 * The workload has about a hundred keys with values of 200 bytes. These limits keep all, half, some
 * or none of them in memory.
 */
const VALUE_BYTES_MAX = [Number.POSITIVE_INFINITY, 10_000, 2000, 0] as const;
const LEASE_HOLDERS = 3;
/**
 * One of this many runs of the process ends with a clean stop. The others end with a power failure.
 */
const STOPS_AMONG_ENDS = 4;
/**
 * After the clients have finished, this is enough time for every lease to end, for every watcher to
 * receive all events, and for everything to be committed.
 */
const QUIET_MS = 8000;

export function runSimulation(options: SimulationOptions): SimulationResult {
  const random = new SeededRandom(options.seed);
  const scheduler = new Scheduler();
  const disk = new FaultyDisk();
  const power = new PowerSwitch(disk, diskFault(options.bug));
  const history = new History();
  const member = new SimulatedMember(scheduler, disk, random, options.bug);
  member.valueBytesMax = VALUE_BYTES_MAX[options.seed % VALUE_BYTES_MAX.length]!;
  for (let i = 0; i < options.clients; i++) new Client(`c${i}`, scheduler, member, random, history).start();
  for (let i = 1; i <= LEASE_HOLDERS; i++) new LeaseHolder(i, scheduler, member, random, history).start();
  startWatchingClients(scheduler, () => member, random, history);
  const faults: string[] = [];
  try {
    const leasesLeft = liveAndCrash(options, disk, power, scheduler, member, random, history, faults);
    if (faults.length === 0) faults.push(...verify(disk, history, leasesLeft));
  } catch (error) {
    faults.push(`the run ended: ${errorMessage(error)}`);
  }
  const acknowledged = history.entries.filter((entry) => entry.acknowledged !== undefined).length;
  const records = faults.length === 0 ? readRecords(disk, DIRECTORY.database).length : 0;
  const { startsFromCheckpoint } = member;
  return { faults, acknowledged, revision: history.revisionSeen, records, startsFromCheckpoint };
}

/** Cuts the power during the next changes that the member makes to its disk. */
class PowerSwitch {
  /** The number of changes before the power fails. Only those that `counts` accepts reduce it. */
  private left = Number.POSITIVE_INFINITY;
  private counts: (operation: DiskOperation, kind: "database" | "other") => boolean = () => true;

  constructor(disk: FaultyDisk, fault: Intercept) {
    const isOfDatabase = databaseFilter();
    disk.intercept = (operation, index) => {
      const kind = isOfDatabase(operation) ? "database" : "other";
      if (this.counts(operation, kind)) this.left--;
      // After the power has failed, no change happens any more.
      if (this.left < 0) throw new PowerCut();
      return fault(operation, index);
    };
  }

  /**
   * Runs until the time is over, or until the power fails at a random change of the disk. The
   * change can be of any kind, or a sync of the database: these are rare, and a failure before one
   * does the most harm.
   */
  runUntilOff(scheduler: Scheduler, endMs: number, random: SeededRandom): void {
    const amongSyncs = random.below(2) === 0;
    this.counts = amongSyncs ? ({ kind }, of) => kind === "sync" && of === "database" : () => true;
    this.left = random.below(amongSyncs ? 4 : 60);
    try {
      scheduler.runUntil(endMs);
    } catch (error) {
      if (!(error instanceof PowerCut)) throw error;
    }
    this.left = Number.POSITIVE_INFINITY;
  }
}

/** Returns how many leases are left when all should have ended. */
function liveAndCrash(
  options: SimulationOptions,
  disk: FaultyDisk,
  power: PowerSwitch,
  scheduler: Scheduler,
  member: SimulatedMember,
  random: SeededRandom,
  history: History,
  faults: string[],
): number {
  const checkpoints = new CheckpointFault();
  member.boot();
  for (let crash = 0; crash < options.crashes; crash++) {
    scheduler.runUntil(scheduler.nowMs + 100 + random.below(900));
    if (random.below(STOPS_AMONG_ENDS) === 0) {
      const isStopped = stop(member, faults);
      if (!isStopped) return 0;
    } else {
      power.runUntilOff(scheduler, scheduler.nowMs + 500, random);
      member.crash();
    }
    checkpoints.afterCrash(disk, random);
    scheduler.runUntil(scheduler.nowMs + random.below(50));
    const known = history.revisionSeen;
    member.boot();
    // This is long enough to become the leader and to apply the log again.
    scheduler.runUntil(scheduler.nowMs + 1500);
    const revision = member.member!.store.currentRevision;
    if (revision < known)
      faults.push(`after crash ${crash + 1} the revision fell from ${known} to ${revision}`);
  }
  history.closed = true;
  scheduler.runUntil(scheduler.nowMs + QUIET_MS);
  const leasesLeft = member.member!.lessor.count;
  stop(member, faults);
  scheduler.clear();
  return leasesLeft;
}

/** Usually stops the member in the middle of writes. Returns false if it does not stop. */
function stop(member: SimulatedMember, faults: string[]): boolean {
  const isStopped = member.stopCleanly();
  if (!isStopped) faults.push("the member was told to stop, and its stop has not ended");
  return isStopped;
}

function verify(disk: FaultyDisk, history: History, leasesLeft: number): string[] {
  const page = checkDatabase(disk, DIRECTORY.database);
  const records = readRecords(disk, DIRECTORY.database);
  return [
    ...page.problems.map(({ page: id, text }) => `page ${id}: ${text}`),
    ...checkHistory(history, records, leasesLeft),
  ];
}
