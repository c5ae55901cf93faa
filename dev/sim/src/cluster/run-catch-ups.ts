/**
 * A run in which a follower returns after a long absence, again and again. Its leader has often
 * had entries overwritten, and old segments may be damaged or removed. Leaders change and messages
 * are lost while it catches up. Besides the usual checks, a follower may be sent a snapshot only if
 * something has happened to a WAL or the term has changed, and the leader's log in memory must not
 * grow.
 */

import { errorStack, type Random, SeededRandom } from "@etcd-ts/base";
import type { Member } from "@etcd-ts/server";
import { newestWalSnapshot } from "@etcd-ts/storage";
import type { PlantedBug } from "../planted-bugs.ts";
import { DIRECTORY } from "../simulated-storage.ts";
import { drawNetworkConditions, oneOf } from "./cluster-plan.ts";
import { FaultCounts } from "./fault-counts.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";
import type { ClusterMember } from "./simulated-cluster.ts";
import { CALM } from "./simulated-network.ts";

const ROUNDS = 3;
const CATCH_UP_ENTRIES = 20;
/** The entries of a few bursts, and the steps in which the log is trimmed. */
const LOG_ENTRIES_MAX = 8 * CATCH_UP_ENTRIES;
const BURST_WRITES = 10;
/** The longest absence fills twice as many segments as a WAL usually keeps. */
const BURSTS_MAX = 30;
const VALUE_BYTES = 150;
const SEGMENT_BYTES = 8192;
const TICKS_MS = 500;
const AFTER_REQUEST_TIMEOUT_MS = 10_000;

export interface CatchUpsResult {
  readonly faults: readonly string[];
  readonly counts: FaultCounts;
}

export function runCatchUps(seed: number, bug?: PlantedBug): CatchUpsResult {
  const counts = new FaultCounts();
  let run: CatchUpsRun | undefined;
  try {
    run = new CatchUpsRun(seed, counts, bug);
    return { faults: run.run(), counts };
  } catch (error) {
    return { faults: [...(run?.script.observer.faults ?? []), errorStack(error)], counts };
  }
}

class CatchUpsRun {
  readonly script: ScriptedCluster;
  private readonly random: Random;
  private readonly faults = new Set<string>();
  /** Whether a WAL may lack entries. Every snapshot leaves a gap in its receiver's. */
  private mayNeedSnapshot = false;
  /** The term in which the absent member left. Its leader must serve it. */
  private termOfAbsence = 0;
  private writes = 0;

  constructor(
    seed: number,
    private readonly counts: FaultCounts,
    bug: PlantedBug | undefined,
  ) {
    this.random = new SeededRandom(seed);
    const settings = {
      catchUpMode: "retain",
      snapshotCount: 40,
      snapshotCatchupEntries: CATCH_UP_ENTRIES,
      appendBytesMax: this.random.below(2) === 0 ? 300 : 2000,
    } as const;
    this.script = new ScriptedCluster(seed, { members: 5, settings, segmentSizeBytes: SEGMENT_BYTES }, bug);
    for (const each of this.script.cluster.members) {
      each.onBoot = (member) => this.observe(member);
      this.observe(each.simulated.member!);
    }
  }

  run(): readonly string[] {
    const { script, random } = this;
    const { cluster } = script;
    script.pass(TICKS_MS);
    // A database smaller than the missed entries would be sent instead of them.
    this.write(BURSTS_MAX / 2);
    for (let round = 0; round < ROUNDS; round++) {
      const overwritten = script.leader;
      this.leaveStaleEntries(overwritten);
      // Repeated writes would fill the overwritten indexes before the absence begins.
      if (random.below(3) > 0) script.pass(AFTER_REQUEST_TIMEOUT_MS);
      cluster.network.heal();
      if (random.below(3) > 0) this.makeLeader(overwritten);
      script.pass(TICKS_MS);
      script.untilEqual();
      const absent = oneOf(cluster.members, random);
      this.termOfAbsence = script.leader.simulated.member!.raft.term;
      absent.kill();
      this.write(5 + random.below(BURSTS_MAX - 5));
      if (random.below(4) === 0) this.damageWal(script.leader);
      this.catchUp(absent);
    }
    return [...this.faults, ...script.end()];
  }

  private catchUp(follower: ClusterMember): void {
    const { script, random, counts } = this;
    const { cluster } = script;
    const { leader } = script;
    if (random.below(2) === 0) cluster.network.conditions = drawNetworkConditions(random);
    follower.boot();
    const sourceOf = () => cluster.leader?.simulated.member?.catchUps.sourceOf(follower.id);
    script.until(() => sourceOf() !== undefined || follower.simulated.member!.isPublished, 1);
    script.pass(random.below(30));
    const interruptions = {
      "leaders killed": () => script.restart([leader]),
      "leaders replaced": () => oneOf(cluster.members, random).campaign(),
      "leaders isolated": () => this.leaveStaleEntries(leader),
      "followers crashed": () => {
        follower.crash();
        follower.boot();
      },
      "segments damaged": () => this.damageWal(leader),
    };
    const interruption = Object.entries(interruptions)[random.below(7)];
    if (interruption !== undefined && sourceOf() === "wal" && leader === cluster.leader) {
      counts.add(`${interruption[0]} during a catch-up`);
      interruption[1]();
    }
    script.pass(random.below(500));
    cluster.network.heal();
    cluster.network.conditions = CALM;
    this.write(2);
    script.untilEqual();
  }

  /** Cuts the leader off with entries that its successor overwrites. */
  private leaveStaleEntries(leader: ClusterMember): void {
    const { script } = this;
    const { term } = leader.simulated.member!.raft;
    script.cluster.isolate(leader);
    for (let left = 1 + this.random.below(2 * BURST_WRITES); left > 0; left--) this.put(leader);
    script.until(
      () => !leader.simulated.member!.isLeader && script.leader.simulated.member!.raft.term > term,
    );
  }

  private makeLeader(target: ClusterMember): void {
    const { script } = this;
    script.until(() => {
      script.leader.simulated.dispatch((member) => member.isLeader && member.moveLeader(target.id, () => {}));
      return script.leader === target;
    }, 200);
  }

  /** Spares the segments that the member itself needs for a start. */
  private damageWal({ disk }: ClusterMember): void {
    const { random } = this;
    const { index } = newestWalSnapshot(disk, DIRECTORY.wal)!;
    const isBefore = (name: string) => name.endsWith(".wal") && Number.parseInt(name.slice(17), 16) < index;
    const names = disk.list(DIRECTORY.wal).filter(isBefore).slice(0, -2);
    if (names.length === 0) return;
    const path = `${DIRECTORY.wal}/${oneOf(names, random)}`;
    const bytes = Uint8Array.from(disk.readFile(path));
    const at = random.below(bytes.length + 1);
    const damages: [string, () => void][] = [
      ["segments removed", () => disk.remove(path)],
      ["segments truncated", () => disk.writeFile(path, bytes.subarray(0, at))],
      ["sectors zeroed", () => disk.writeFile(path, bytes.fill(0, at & -512, (at & -512) + 512))],
      [
        "bits flipped",
        () => disk.writeFile(path, bytes.fill(bytes[at]! ^ (1 << random.below(8)), at, at + 1)),
      ],
    ];
    const [what, damage] = oneOf(damages, random);
    damage();
    this.counts.add(what);
    this.mayNeedSnapshot = true;
  }

  private write(bursts: number): void {
    const { script } = this;
    for (let burst = 0; burst < bursts; burst++) {
      const { leader } = script;
      const puts = Array.from({ length: BURST_WRITES }, () => this.put(leader));
      script.until(() => puts.every((hasEnded) => hasEnded()));
      const { raft } = script.leader.simulated.member!;
      const entries = raft.committedIndex - raft.compacted.index;
      if (entries > LOG_ENTRIES_MAX && !this.mayNeedSnapshot)
        this.faults.add(`the leader has ${entries} entries in memory`);
    }
  }

  private put(member: ClusterMember): () => boolean {
    const value = `${++this.writes}`.padEnd(VALUE_BYTES, ".");
    return this.script.invoke(member, { kind: "put", key: `k${this.writes % 50}`, value });
  }

  private observe(member: Member): void {
    const { catchUps, onSnapshotWanted } = member;
    const { onRead } = catchUps;
    let reason = "none was logged";
    member.memberLogger.catchUpImpossible = (follower, index, why) => {
      reason = `${why} (member ${follower.toString(16)} at ${index})`;
    };
    catchUps.onRead = (follower, result) => {
      this.counts.add(`reads: ${result.kind === "unavailable" ? result.reason : result.kind}`);
      onRead.call(catchUps, follower, result);
    };
    member.onSnapshotWanted = (message) => {
      this.counts.add("snapshots");
      if (member.raft.term > this.termOfAbsence) this.mayNeedSnapshot = true;
      if (!this.mayNeedSnapshot)
        this.faults.add(`a snapshot was sent although all WALs are whole: ${reason}`);
      onSnapshotWanted.call(member, message);
    };
  }
}
