/**
 * One simulated cluster with what surrounds its members in a real process: the uploader, and the
 * repair before a start. That code is asynchronous, so the site advances its scheduler while the
 * code waits for a member. Only one piece of it runs at a time, which keeps a run deterministic.
 */

import { errorMessage, type Logger, type Random } from "@etcd-ts/base";
import {
  type Archive,
  autoRepair,
  type KeyValueHash,
  MemberSource,
  type PeerReport,
  type Provenance,
  Repair,
  Uploader,
  type UploadSource,
} from "@etcd-ts/recovery";
import { HashKvRead, hex, type Member, MemberHandle } from "@etcd-ts/server";
import { DiskError, WalError } from "@etcd-ts/storage";
import { type LogEnd, logEndOf } from "../checkers/acknowledgements.ts";
import { ClusterObserver } from "../cluster/cluster-observer.ts";
import { drawPlan } from "../cluster/cluster-plan.ts";
import type { FaultCounts } from "../cluster/fault-counts.ts";
import { askLeader, peerSource } from "../cluster/repair-sources.ts";
import { type ClusterMember, SimulatedCluster } from "../cluster/simulated-cluster.ts";
import { CALM } from "../cluster/simulated-network.ts";
import { damageIn } from "../damage/disk-damage.ts";
import { PowerCut, Scheduler } from "../scheduler.ts";
import { DIRECTORY, WAL_OPTIONS } from "../simulated-storage.ts";
import { send } from "../workload/endpoint.ts";
import { plantInRepair, plantInUploader, type RecoveryBug } from "./recovery-bugs.ts";

const STEP_MS = 5;
const WAIT_MS_MAX = 2500;
const REPLAY = { heartbeatMs: 50, electionMs: 500, learnersMax: 1 };
const BACKUP = {
  url: "",
  secret: undefined,
  recipients: [],
  intervalMs: 200,
  snapshotIntervalMs: 1000,
  retentionMs: 1500,
  walDirectory: DIRECTORY.wal,
  commandWords: "URL",
  origin: { version: "", ...REPLAY },
};

/** What all sites of a run share. */
export interface World {
  readonly random: Random;
  readonly size: number;
  readonly archive: Archive;
  readonly bug: RecoveryBug | undefined;
  /** How often each decision was reached. */
  readonly decisions: FaultCounts;
  /** Counts the messages that report a decision. */
  readonly log: Pick<Logger, "info" | "warn">;
  nowMs(): number;
  /** A name that is new in this run. */
  uniqueId(): string;
}

export class Site {
  readonly scheduler = new Scheduler();
  readonly observer = new ClusterObserver();
  readonly cluster: SimulatedCluster;
  /** The revision of each key whose write this history has acknowledged. */
  readonly acknowledged = new Map<string, number>();
  /** The highest revision that a member has reported as archived. */
  archivedRevision = 0;
  /** The WAL of each member before its damage. */
  readonly beforeDamage = new Map<ClusterMember, LogEnd>();
  private readonly backups = new Map<Member, { source: MemberSource; uploader: Uploader }>();

  constructor(
    private readonly world: World,
    readonly token: string,
  ) {
    const { random, size, decisions } = world;
    const { scheduler, observer } = this;
    const settings = { ...REPLAY, snapshotCount: 8 + random.below(60), snapshotCatchupEntries: 20 };
    const calm = { conditions: CALM, clockDrift: 0, clockJumpMs: 0 };
    const plan = { ...drawPlan(random), ...calm, members: size, settings };
    this.cluster = new SimulatedCluster({
      scheduler,
      random,
      plan,
      counts: decisions,
      observer,
      bug: undefined,
      token,
    });
    for (const member of this.cluster.members) {
      member.onBoot = (running) => this.attachBackup(member, running);
      // The cluster restarts a member after a full disk by itself, which would bypass the repair.
      member.beforeBoot = () => !this.beforeDamage.has(member);
    }
  }

  get members(): readonly ClusterMember[] {
    return this.cluster.members;
  }

  get faults(): readonly string[] {
    const { failure } = this.cluster;
    return [...this.observer.faults, ...(failure === undefined ? [] : [failure])];
  }

  /** What the running members respond to `GET /members`. */
  reports(): PeerReport[] {
    return this.cluster.running.map(({ name, simulated }) => ({
      url: `http://${name}:2380`,
      clusterId: hex(simulated.member!.options.clusterId),
      members: simulated.member!.membership.list(),
    }));
  }

  /** Returns false if the condition is not reached in time. */
  until(isReached: () => boolean): boolean {
    for (let waitedMs = 0; !isReached(); waitedMs += STEP_MS) {
      if (waitedMs >= WAIT_MS_MAX) return false;
      this.pass(STEP_MS);
    }
    return true;
  }

  pass(timeMs: number): void {
    this.scheduler.runUntil(this.scheduler.nowMs + timeMs);
  }

  write(): void {
    const { leader } = this.cluster;
    if (leader === undefined) return;
    const key = `w/${this.world.uniqueId()};`;
    send(leader.simulated, { kind: "put", key, value: `value of ${key}`.padEnd(100, ".") }, (result) => {
      if (result !== undefined) this.acknowledged.set(key, result.revision);
    });
  }

  /** Those of the keys that a linearizable read does not find. Undefined if it gets no response. */
  missing(keys: readonly string[]): string[] | undefined {
    if (!this.until(() => this.cluster.leader?.simulated.member?.isPublished === true)) return undefined;
    const found = new Map<string, boolean>();
    for (const key of keys)
      send(this.cluster.leader!.simulated, { kind: "get", key, atRevision: 0 }, (result) => {
        if (result !== undefined) found.set(key, result.value !== undefined);
      });
    return this.until(() => found.size === keys.length) ? keys.filter((key) => !found.get(key)) : undefined;
  }

  /** Lets each uploader do the work that is due. */
  async upload(): Promise<void> {
    for (const { simulated } of this.cluster.running) {
      const backup = simulated.member?.isPublished && this.backups.get(simulated.member);
      if (!backup) continue;
      backup.source.flush();
      await backup.uploader.tick();
      this.archivedRevision = Math.max(this.archivedRevision, backup.uploader.status.archivedRevision);
    }
  }

  /** Starts a member that has a WAL, as with `--auto-repair`. */
  async start(member: ClusterMember): Promise<void> {
    const { decisions } = this.world;
    try {
      if (await this.repair(member)) member.boot();
    } catch (error) {
      const isRefused = error instanceof WalError || error instanceof DiskError;
      if (!isRefused && !(error instanceof PowerCut)) throw error;
      decisions.add(`repair: ${error instanceof WalError ? "refused, the WAL is damaged" : "interrupted"}`);
      member.crash();
    }
  }

  /** Resolves with whether the member may start. */
  private async repair(member: ClusterMember): Promise<boolean> {
    const { archive, bug, decisions, log } = this.world;
    const repair = Repair.open(member.disk, DIRECTORY, WAL_OPTIONS)!;
    plantInRepair(bug, repair);
    const sources = {
      fetchFromLeader: async () => this.fetchFromLeader(repair),
      openArchive: async () => archive,
    };
    const outcome = damageIn(repair) && (await autoRepair(repair, sources, REPLAY, log));
    repair.close();
    if (typeof outcome === "string") {
      decisions.add(`repair: refused, ${outcome.match(REFUSALS)?.[0] ?? "no source fits"}`);
      return false;
    }
    const before = this.beforeDamage.get(member);
    this.beforeDamage.delete(member);
    if (outcome !== undefined) decisions.add(`repair: ${outcome.step}`);
    if (before)
      this.observer.acknowledgements.onRepaired(
        member.name,
        member.id,
        before,
        logEndOf(member.disk),
        () => false,
      );
    return true;
  }

  private fetchFromLeader(repair: Repair): Provenance {
    const { cluster } = this;
    if (!this.until(() => cluster.leader !== undefined)) throw new Error("no leader has sent its database");
    const leader = cluster.leader!;
    const evidence = askLeader(leader, repair.evidence.id);
    if (!this.until(() => evidence() !== undefined)) throw new Error("no leader has sent its database");
    const known = evidence()!;
    return peerSource(leader, { ...known, ...this.compareHashes(leader) })(repair);
  }

  compareHashes(own: ClusterMember) {
    const hashes = new Map<ClusterMember, KeyValueHash | undefined>();
    const { running } = this.cluster;
    const revision = own.simulated.member!.store.currentRevision;
    this.pass(2 * STEP_MS);
    for (const each of running)
      each.simulated.dispatch((member) =>
        member.read(
          new HashKvRead(member, revision, {
            isGone: () => false,
            onEnd: (end) => hashes.set(each, end.error === undefined ? end.result : undefined),
          }),
        ),
      );
    this.until(() => hashes.size === running.length);
    const otherHashes = [...hashes].flatMap(([each, hash]) => (each !== own && hash) || []);
    return { hash: hashes.get(own), otherHashes };
  }

  private attachBackup(own: ClusterMember, member: Member): void {
    const { world } = this;
    const handle = new MemberHandle(member, () => own.simulated.dispatch(() => {}));
    const compare = async () => this.compareHashes(own);
    const source = new MemberSource(handle, compare, (batch) => uploader.add(batch), world.nowMs);
    /** Advances the scheduler until the member has responded, as its thread would. */
    const call =
      <T>(ask: () => Promise<T>) =>
      async () => {
        let result: PromiseSettledResult<T> | undefined;
        if (own.simulated.member === member)
          void Promise.allSettled([ask()]).then(([settled]) => (result = settled));
        for (
          let waitedMs = 0;
          waitedMs < WAIT_MS_MAX && own.simulated.member === member;
          waitedMs += STEP_MS
        ) {
          await new Promise(setImmediate);
          source.flush();
          if (result?.status === "fulfilled") return result.value;
          if (result !== undefined) throw new Error(errorMessage(result.reason));
          this.pass(STEP_MS);
        }
        throw new Error("the member has not responded");
      };
    const calls: UploadSource = {
      rank: () => source.rank(),
      clusterId: () => source.clusterId(),
      hasCorruptAlarm: () => source.hasCorruptAlarm(),
      catchUp: call(() => source.catchUp()),
      isDataSound: call(() => source.isDataSound()),
      openSnapshot: call(() => source.openSnapshot()),
      readSnapshot: call(() => source.readSnapshot()),
      closeSnapshot: () => source.closeSnapshot(),
    };
    // A small backlog overflows in an outage.
    const settings = { ...BACKUP, backlogBytesMax: world.random.below(2) === 0 ? 6000 : 1e6 };
    const host = { log: world.log, disk: own.disk, writer: world.uniqueId(), nowMs: world.nowMs };
    const uploader = new Uploader(world.archive, calls, settings, host);
    plantInUploader(world.bug, uploader);
    this.backups.set(member, { source, uploader });
  }
}

const REFUSALS =
  /no leader|unreadable records|unreadable or outdated|backup, which would show that, is unreadable|end of the WAL is lost|may be corrupt|of another cluster/;
