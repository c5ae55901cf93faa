/**
 * One run of a simulated cluster. It depends only on the seed. First comes the safety phase:
 * clients work while faults happen. Then all faults end, and the cluster must converge and serve
 * clients: the liveness phase. At the end, the checkers examine everything.
 */

import { createHash } from "node:crypto";
import { errorStack, type Random, SeededRandom } from "@etcd-ts/base";
import type { Router } from "@etcd-ts/grpc";
import type { Member } from "@etcd-ts/server";
import { checkDatabase, newestWalSnapshot, readWal } from "@etcd-ts/storage";
import { checkHistory } from "../checkers/history.ts";
import { checkLocks } from "../checkers/locks.ts";
import { checkPermissions, checkSameUsers, readUsers } from "../checkers/permissions.ts";
import { readRecords, type StoredRecord } from "../checkers/record.ts";
import type { PlantedBug } from "../planted-bugs.ts";
import { Scheduler } from "../scheduler.ts";
import { DIRECTORY } from "../simulated-storage.ts";
import { Administrator } from "../workload/administrator.ts";
import { Client } from "../workload/clients.ts";
import type { Endpoint } from "../workload/endpoint.ts";
import { History } from "../workload/history.ts";
import { LeaseHolder } from "../workload/lease-holder.ts";
import { LockHolder } from "../workload/lock-holder.ts";
import { RestrictedUser } from "../workload/restricted-user.ts";
import { startWatchingClients } from "../workload/watching-client.ts";
import { ClusterObserver } from "./cluster-observer.ts";
import { type ClusterPlan, describePlan, drawPlan } from "./cluster-plan.ts";
import { convergence } from "./convergence.ts";
import { DatabaseDamage } from "./database-damage.ts";
import { Disturbances } from "./disturbances.ts";
import { FaultCounts } from "./fault-counts.ts";
import { Operator } from "./operator.ts";
import { type ClusterMember, SimulatedCluster } from "./simulated-cluster.ts";
import { CALM } from "./simulated-network.ts";
import { checkSlowSyncs } from "./slow-syncs.ts";

export interface ClusterRunOptions {
  readonly seed: number;
  /** The duration of the safety phase. */
  readonly safetyMs?: number;
  readonly bug?: PlantedBug;
  readonly plan?: Partial<ClusterPlan>;
  /** A caller that needs more than the result passes its own observer. */
  readonly observer?: ClusterObserver;
}

export interface ClusterRunResult {
  /** What the checkers found, or the failure that ended the run. */
  readonly faults: readonly string[];
  readonly plan: string;
  /** The number of successful operations during the safety phase. */
  readonly acknowledged: number;
  /** Whether there were enough successful operations and faults for the run to prove something. */
  readonly counts: boolean;
  readonly revision: number;
  /** The kinds of faults, and the number of each. */
  readonly disturbances: readonly (readonly [string, number])[];
  readonly terms: number;
  readonly hashesCompared: number;
  readonly virtualMs: number;
  readonly events: number;
  /** Equal runs have equal digests. */
  readonly digest: string;
}

const SAFETY_MS = 20_000;
const SLICE_MS = 100;
const FIRST_LEADER_MS_MAX = 20_000;
const CONVERGENCE_MS_MAX = 30_000;
const HASH_PAUSE_MS = 700;
const LEASE_HOLDERS = 2;
const LOCK_HOLDERS = 3;
/** The lower limit of a client's timeout. Some clients wait long enough for a paused member. */
const TIMEOUT_MS_MIN = 500;
const TIMEOUT_MS_SPREAD = 3500;
const STOP_MS_MAX = 10_000;
const ACKNOWLEDGED_MIN = 100;
const DISTURBANCES_MIN = 3;

export function runCluster(options: ClusterRunOptions): ClusterRunResult {
  return new ClusterRun(options).run();
}

/** Ends a run at faults after which further checks would mean nothing. */
class RunFailure extends Error {
  readonly faults: readonly string[];

  constructor(...faults: string[]) {
    super(faults.join("; "));
    this.faults = faults;
  }
}

class ClusterRun {
  private readonly random: Random;
  private readonly scheduler = new Scheduler();
  private readonly plan: ClusterPlan;
  private readonly counts = new FaultCounts();
  private readonly observer: ClusterObserver;
  private readonly history = new History();
  private readonly cluster: SimulatedCluster;
  private readonly faults: string[] = [];

  constructor(private readonly options: ClusterRunOptions) {
    this.observer = options.observer ?? new ClusterObserver();
    const random = new SeededRandom(options.seed);
    this.random = random;
    this.plan = { ...drawPlan(random), ...options.plan };
    this.history.clockJumpMs = this.plan.clockJumpMs;
    const { scheduler, plan, counts, observer } = this;
    this.cluster = new SimulatedCluster({ scheduler, random, plan, counts, observer, bug: options.bug });
  }

  run(): ClusterRunResult {
    const records = this.liveOrFail();
    const { history, observer, counts, scheduler } = this;
    const digest = new Digest();
    digest.addHistory(history);
    digest.add(`${scheduler.executed} ${observer.messages} ${records.length}`);
    const acknowledged = history.entries.filter((entry) => entry.acknowledged !== undefined).length;
    return {
      faults: this.faults,
      plan: describePlan(this.plan),
      acknowledged,
      counts: acknowledged >= ACKNOWLEDGED_MIN && counts.total >= DISTURBANCES_MIN,
      revision: history.revisionSeen,
      disturbances: [...counts],
      terms: observer.leaders.terms,
      hashesCompared: observer.hashes.compared,
      virtualMs: scheduler.nowMs,
      events: scheduler.executed,
      digest: digest.text,
    };
  }

  private liveOrFail(): readonly StoredRecord[] {
    try {
      return this.live();
    } catch (error) {
      if (error instanceof RunFailure) this.faults.push(...error.faults);
      else this.faults.push(`the run ended: ${errorStack(error)}`);
      return [];
    }
  }

  /** Returns the records of one member at the end. All members have the same. */
  private live(): readonly StoredRecord[] {
    const { cluster, scheduler, random, counts, options, plan } = this;
    for (const member of cluster.members) member.boot();
    const isBegun = () => cluster.members.every(({ simulated }) => simulated.member?.isPublished === true);
    this.runUntil(isBegun, FIRST_LEADER_MS_MAX, () => "a new cluster has not begun to serve");
    this.startClients();
    this.requestHashes();
    const operator = new Operator(cluster, scheduler, random, counts);
    operator.start();
    const disturbances = new Disturbances(cluster, operator, scheduler, random, counts);
    disturbances.start();
    const damage = new DatabaseDamage(cluster, scheduler, random, counts, this.observer.acknowledgements);
    if (plan.damages) damage.start();
    const safetyMs = options.safetyMs ?? SAFETY_MS;
    const endMs = scheduler.nowMs + safetyMs;
    if (plan.clockJumpMs > 0)
      scheduler.after(random.below(safetyMs), () => disturbances.jumpClock(plan.clockJumpMs));
    while (scheduler.nowMs < endMs) this.runSlice();
    cluster.network.conditions = CALM;
    damage.end();
    disturbances.end();
    this.history.closed = true;
    if (cluster.failure !== undefined) throw new RunFailure(cluster.failure);
    this.converge();
    if (random.below(3) === 0) this.slowDownSyncs();
    operator.end();
    this.stop();
    return this.verify();
  }

  private startClients(): void {
    const { cluster, scheduler, random, history, plan } = this;
    const endpoint = () => new ClusterEndpoint(cluster, random);
    for (let i = 0; i < plan.clients; i++) {
      const client = new Client(`c${i}`, scheduler, endpoint(), random, history);
      client.timeoutMs = TIMEOUT_MS_MIN + random.below(TIMEOUT_MS_SPREAD);
      client.start();
    }
    for (let i = 1; i <= LEASE_HOLDERS; i++)
      new LeaseHolder(i, scheduler, endpoint(), random, history).start();
    for (let i = 1; i <= LOCK_HOLDERS; i++)
      new LockHolder(LEASE_HOLDERS + i, scheduler, endpoint(), random, history).start();
    const users = Array.from({ length: plan.users }, (_, i) => `user${i + 1}`);
    for (const user of users) new RestrictedUser(user, scheduler, endpoint(), random, history).start();
    if (users.length > 0) new Administrator(users, scheduler, endpoint(), random, history).start();
    startWatchingClients(scheduler, endpoint, random, history);
  }

  private requestHashes(): void {
    const { cluster, scheduler, history, observer, random } = this;
    if (history.closed) return;
    const revision = Math.max(1, history.revisionSeen - random.below(40));
    for (const { name, simulated } of cluster.running)
      simulated.dispatch((member) => observer.requestHash(name, member, revision));
    scheduler.after(HASH_PAUSE_MS, () => this.requestHashes());
  }

  private converge(): void {
    const { cluster, history, random, scheduler, observer } = this;
    const serves = convergence(cluster, scheduler, history, random);
    this.runUntil(
      () => serves() === undefined,
      CONVERGENCE_MS_MAX,
      () => `healed, the cluster does not converge: ${serves()}`,
    );
    for (const { name, simulated } of cluster.members)
      simulated.dispatch((member) => observer.requestHash(name, member, 0));
    const hashes = observer.hashes.compared + cluster.members.length - 1;
    this.runUntil(
      () => observer.hashes.compared >= hashes,
      CONVERGENCE_MS_MAX,
      () => "a HashKV got no response",
    );
  }

  /** Slows down the syncs of one member or of all, to between 0.3 and 0.7 election timeouts. */
  private slowDownSyncs(): void {
    const { cluster, scheduler, history, random, plan } = this;
    const all = cluster.members;
    const members = random.below(2) === 0 ? all : [all[random.below(all.length)]!];
    const delayMs = ((plan.settings.electionMs ?? 1000) * (3 + random.below(5))) / 10;
    const faults = checkSlowSyncs(cluster, scheduler, history, { members, delayMs });
    if (faults.length > 0) throw new RunFailure(...faults, ...this.failures);
    this.converge();
  }

  private stop(): void {
    const { members } = this.cluster;
    for (const member of members) member.stop();
    const isStopped = () => members.every((member) => !member.isStopping);
    this.runUntil(isStopped, STOP_MS_MAX, () => "a member was told to stop, and its stop has not ended");
  }

  private verify(): readonly StoredRecord[] {
    const { history, cluster, observer, faults } = this;
    for (const member of cluster.members) this.verifyDisk(member);
    const records = readRecords(cluster.members[0]!.disk, DIRECTORY.database);
    faults.push(
      ...observer.faults,
      ...checkHistory(history, records, 0),
      ...checkLocks(history, records),
      ...checkPermissions(history, observer.commits.entries),
      ...checkSameUsers(
        cluster.members.map(({ name, disk }) => ({
          member: name,
          users: readUsers(disk, DIRECTORY.database),
        })),
      ),
    );
    return records;
  }

  private verifyDisk({ name, disk }: ClusterMember): void {
    for (const { page, text } of checkDatabase(disk, DIRECTORY.database).problems)
      this.faults.push(`${name}: page ${page}: ${text}`);
    const snapshot = newestWalSnapshot(disk, DIRECTORY.wal);
    if (snapshot === undefined) this.faults.push(`${name}: the log has no snapshot record`);
    else this.observer.logs.add(readWal(disk, DIRECTORY.wal, snapshot).entries, snapshot.term);
  }

  /** What the checkers that observe the run have found, and the failure of a member. */
  private get failures(): readonly string[] {
    return this.observer.faults.concat(this.cluster.failure ?? []);
  }

  /** Throws if a fault is found meanwhile, or with `describeTimeout` if the time runs out. */
  private runUntil(isReached: () => boolean, timeMsMax: number, describeTimeout: () => string): void {
    const { scheduler } = this;
    const endMs = scheduler.nowMs + timeMsMax;
    while (!isReached()) {
      if (scheduler.nowMs >= endMs) throw new RunFailure(describeTimeout());
      this.runSlice();
    }
  }

  private runSlice(): void {
    this.scheduler.runUntil(this.scheduler.nowMs + SLICE_MS);
    const { failures } = this;
    if (failures.length > 0) throw new RunFailure(...failures);
  }
}

/**
 * A short text that is equal for equal runs. It covers the requests, their times and the responses.
 */
export class Digest {
  private readonly hash = createHash("sha256");

  add(text: string): void {
    this.hash.update(text);
  }

  addHistory({ entries, watches }: History): void {
    for (const { operation, invokedAtMs, acknowledged } of entries) {
      this.add(`${operation.kind} ${invokedAtMs} ${acknowledged?.atMs} ${acknowledged?.revision};`);
    }
    for (const { responses } of watches) {
      for (const { atMs, revision, events } of responses) this.add(`${atMs} ${revision} ${events.length};`);
    }
  }

  get text(): string {
    return this.hash.digest("hex").slice(0, 16);
  }
}

/**
 * A client's connection to one member of a cluster. If that member is down or does not respond, the
 * client connects to another one.
 */
export class ClusterEndpoint implements Endpoint {
  private at: ClusterMember;

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly random: Random,
  ) {
    this.at = this.choose();
  }

  get member(): Member | undefined {
    const member = this.served;
    if (member === undefined) this.giveUp();
    return member;
  }

  dispatch(step: (member: Member, router: Router) => void): void {
    this.at.simulated.dispatch(step);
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
