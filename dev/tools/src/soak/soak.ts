/**
 * One soak run. The Kubernetes load runs at full speed on a small data set, beside compactions,
 * defragmentations and backups. The load checks every write and every watch event.
 *
 * The first part has kills and restores, and each restore sets the counters just below a limit. The
 * second part has neither, because a restart would hide a leak. The third has no defragmentations
 * either, because they would hide a leak of pages.
 */
import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { copyFileSync, readdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { etcdctl, eventually, type Member, mustRun, ours, scrape, until, upstream } from "@etcd-ts/harness";
import { Channel } from "../bench/large-cluster/channel.ts";
import { KubernetesLoad, LOST_WRITE } from "../bench/large-cluster/kubernetes-load.ts";
import { anonymousMbOf, describeExit, fileBytesOf, type Members } from "../bench/large-cluster/members.ts";
import { Tally } from "../bench/large-cluster/tally.ts";
import { median } from "../bench/statistics.ts";
import { log } from "../command.ts";
import { advanceRaftIndex, advanceTransaction, transactionOf } from "./counters.ts";
import { peak, SAMPLES_PER_QUARTER_MIN, type Summarize, type Trend, trendOf } from "./trend.ts";

const LOAD = { nodes: 2000, podBytes: 1000, apiServers: 1, listSeconds: 60 };
const LIMITS = [2 ** 31, 2 ** 32];
const SHARE_WITH_FAULTS = 0.3;
/** How far below a limit the counters start. */
const [REVISIONS_BELOW, TRANSACTIONS_BELOW, STREAMS_BELOW] = [20_000, 5, 200_000];
/** A step has one compaction. Every nth step has another operation too. */
const STEP_MS = 1000;
const [DEFRAGMENT_STEPS, KILL_STEPS, BACKUP_STEPS] = [7, 11, 31];
assert.ok(BACKUP_STEPS <= SAMPLES_PER_QUARTER_MIN, "each quarter of a trend needs the peak of a backup");
const RETAIN_SECONDS = 3;
/**
 * The file keeps the size of its longest history. Without a bound, that would follow the speed of the
 * machine, and a fast hour would look like a leak.
 */
const HISTORY_REVISIONS_MAX = 150_000;
const ABSENCE_MS_MAX = 3000;
const LOG_INTERVAL_MS = 30_000;

const MEGABYTE = 2 ** 20;
/** Each resource with the growth that is noise. Only the file's peak is at a history of known length. */
const RESOURCES: Record<string, [measure: (member: Member) => number, slack: number, Summarize]> = {
  "anonymous MB": [(member) => anonymousMbOf(member)!, 16, median],
  descriptors: [(member) => readdirSync(`/proc/${member.pid}/fd`).length, 4, median],
  "peak database MB": [(member) => fileBytesOf(member)! / MEGABYTE, 16, peak],
  "WAL segments": [(member) => readdirSync(join(member.dataDir, "member/wal")).length, 1, median],
};

export interface SoakResult {
  /** How often each thing happened. */
  readonly totals: ReadonlyMap<string, number>;
  /** By member and resource. */
  readonly trends: ReadonlyMap<string, Trend>;
}

/** Rejects at the first fault. `restores` is the number for each limit. */
export async function soak(members: Members, revisions: number, restores: number): Promise<SoakResult> {
  const run = new Soak(members);
  try {
    return await run.run(revisions, restores);
  } catch (error) {
    for (const member of members.all) log(`${member.name}'s log ends with:\n${member.log.slice(-2000)}`);
    throw error;
  } finally {
    run.load.close();
  }
}

class Soak {
  readonly load: KubernetesLoad;
  private readonly totals = new Map<string, number>();
  private readonly trends = new Map<string, Trend>();
  private readonly backupPath: string;
  /** The revisions that restores have skipped. */
  private skipped = 0;
  private steps = 0;
  private defragments = true;
  private loggedAtMs = 0;

  constructor(private readonly members: Members) {
    const urls = members.all.map(({ clientUrl }) => clientUrl);
    const fullSpeed = { eventTtlSeconds: 10, firstStreamId: 2 ** 31 - 2 * STREAMS_BELOW + 1 };
    this.load = new KubernetesLoad(urls, { ...LOAD, fullSpeed });
    this.backupPath = join(dirname(members.all[0]!.dataDir), "backup.db");
  }

  async run(revisions: number, restores: number): Promise<SoakResult> {
    const { load } = this;
    await load.fill();
    load.start();
    const limits = LIMITS.flatMap((limit) => Array<number>(restores).fill(limit));
    for (const [i, limit] of limits.entries()) {
      await this.restore(limit);
      await this.cross(limit);
      const end = (revisions * SHARE_WITH_FAULTS * (i + 1)) / limits.length;
      do await this.stepWithKill();
      while (this.revisions < end);
    }
    await this.drain();
    this.checkWrites("near a kill or restore");
    load.resume();
    this.boundHistory();
    await this.measure("with defragmentations", (revisions * (1 + SHARE_WITH_FAULTS)) / 2);
    this.defragments = false;
    await this.measure("without defragmentations", revisions);
    // Each kill ends the connections, so a short run can end before one has used all its stream IDs.
    await until(
      async () => {
        await this.step();
        return load.exhaustedConnections > 0;
      },
      { timeoutMs: 600_000 },
    );
    await this.passCompaction();
    await this.drain();
    this.mustHaveNoErrors();
    this.checkWrites("by overload");
    await this.backUp();
    this.count("revisions", this.revisions);
    this.count("connections that ran out of stream IDs", load.exhaustedConnections);
    return { totals: this.totals, trends: this.trends };
  }

  /** Samples the resources of all members until the revision count is `end`. */
  private async measure(part: string, end: number) {
    const series = this.members.all.flatMap((member) =>
      Object.entries(RESOURCES).map(([resource, [measure, slack, summarize]]) => ({
        name: `${member.name} ${resource}, ${part}`,
        sample: () => measure(member),
        slack,
        summarize,
        samples: [] as number[],
      })),
    );
    while (this.revisions < end) {
      await this.step();
      this.mustHaveNoErrors();
      this.mustRunAll();
      for (const { samples, sample } of series) samples.push(sample());
    }
    for (const { name, samples, slack, summarize } of series)
      this.trends.set(name, trendOf(samples, slack, summarize));
  }

  private get revisions() {
    return this.load.revision - this.skipped;
  }

  private async step() {
    this.steps++;
    const pause = sleep(STEP_MS);
    await this.compact();
    if (this.defragments && this.steps % DEFRAGMENT_STEPS === 0)
      for (const member of this.members.all) await this.defragment(member);
    if (this.steps % BACKUP_STEPS === 0) await this.backUpWithLongHistory();
    await pause;
    if (performance.now() - this.loggedAtMs < LOG_INTERVAL_MS) return;
    this.loggedAtMs = performance.now();
    const megabytes = this.members.all.map(anonymousMbOf).join("/");
    log(`${Math.round(this.loggedAtMs / 1000)} s: ${this.revisions} revisions, ${megabytes} anonymous MB`);
  }

  /** The last step of each series kills a member, often amid a compaction or a defragmentation. */
  private async stepWithKill() {
    do await this.step();
    while (this.steps % KILL_STEPS !== 0);
    const member = this.anyMember();
    const operation = randomInt(2) === 0 ? this.compact() : this.defragment(member);
    const interrupted = operation.catch(() => this.count("operations that a kill interrupted"));
    await sleep(randomInt(200));
    await this.killAndRestart(member, interrupted);
  }

  private async killAndRestart(member: Member, interrupted?: Promise<void>) {
    const { all } = this.members;
    await member.stop("SIGKILL");
    this.count("kills");
    if (all.length > 1) await sleep(randomInt(ABSENCE_MS_MAX));
    await this.members.launch(member);
    await interrupted;
    await until(() => this.load.isConnected);
    await this.compareHashes();
    if (all.length === 1) return;
    // The sample appears with the first snapshot after the member's start.
    const hasSnapshot = /^etcd_network_snapshot_receive_success\{.* [1-9]/m.test(
      await scrape(member.clientUrl),
    );
    this.count(`returns ${hasSnapshot ? "with" : "without"} a snapshot`);
  }

  /** A compaction that overtook a watch would cancel it, which is no fault of the server. */
  private async compact() {
    const { load } = this;
    this.mustRunAll();
    await until(() => load.eventLagMs < (RETAIN_SECONDS * 1000) / 2);
    if (!load.canCompact(RETAIN_SECONDS)) return;
    await load.compact(RETAIN_SECONDS);
    if (this.isHistoryBounded) this.boundHistory();
    this.count("compactions");
  }

  /** The last compaction must be finished. */
  private boundHistory() {
    this.load.revisionMax = this.load.compactedRevision + HISTORY_REVISIONS_MAX;
  }

  private get isHistoryBounded() {
    return this.load.revisionMax < Infinity;
  }

  /** At a compaction's revision, a member returns that compaction's hash, which a backup does not have. */
  private async passCompaction() {
    await until(() => this.load.revision > this.load.compactedRevision);
  }

  private async defragment(member: Member) {
    await call(member, "Maintenance/Defragment");
    this.count("defragmentations");
  }

  /** The history grows to its bound, so that the file's peak does not depend on the backup's duration. */
  private async backUpWithLongHistory() {
    const { load } = this;
    await this.passCompaction();
    await this.backUp();
    if (this.isHistoryBounded) await until(() => load.revision >= load.revisionMax, { timeoutMs: 600_000 });
  }

  /** Upstream's tool hashes the backup, which also gives a single member a second opinion. */
  private async backUp() {
    const { revision, hash } = await this.compareHashes();
    await etcdctl(this.anyMember(), "snapshot", "save", this.backupPath);
    // The tool writes to the file.
    const copy = `${this.backupPath}.copy`;
    copyFileSync(this.backupPath, copy);
    const output = await mustRun(upstream("etcdutl"), ["hashkv", copy, `--rev=${revision}`]);
    assert.equal(Number.parseInt(output, 10), hash, `the hash of a backup at revision ${revision}`);
    this.count("backups with the members' hash");
    return { revision, hash };
  }

  private async compareHashes(revision = this.load.revision) {
    const hashes = new Set<number>();
    for (const member of this.members.all) {
      // A linearizable read waits until the member has applied the revision and the compaction.
      await eventually(() => call(member, "KV/Range", { key: "-" }));
      hashes.add(Number((await call(member, "Maintenance/HashKV", { revision })).hash));
    }
    assert.equal(hashes.size, 1, `the members' hashes differ at revision ${revision}`);
    if (this.members.all.length > 1) this.count("comparisons of the members' hashes");
    return { revision, hash: [...hashes][0]! };
  }

  /** Replaces all members by a backup whose counters are just below `limit`. */
  private async restore(limit: number) {
    const { load, members, backupPath } = this;
    await this.drain();
    const { revision, hash } = await this.backUp();
    await Promise.all(members.all.map((member) => member.stop()));
    const status = await mustRun(ours("etcdutl"), ["snapshot", "status", backupPath, "--write-out=json"]);
    const saved = Number(JSON.parse(status).revision);
    const bump = Math.max(limit - REVISIONS_BELOW - saved, 0);
    for (const { name, dataDir, peerUrl, initialCluster } of members.all) {
      rmSync(dataDir, { recursive: true });
      await mustRun(ours("etcdutl"), [
        ...["snapshot", "restore", backupPath, `--name=${name}`, `--data-dir=${dataDir}`],
        ...[`--initial-cluster=${initialCluster}`, `--initial-advertise-peer-urls=${peerUrl}`],
        ...(bump > 0 ? [`--bump-revision=${bump}`, "--mark-compacted"] : []),
      ]);
      advanceRaftIndex(dataDir, limit - REVISIONS_BELOW);
      advanceTransaction(dataDir, limit - TRANSACTIONS_BELOW);
    }
    if (bump > 0) load.skipTo(saved + bump);
    this.skipped += bump;
    await members.start();
    if (bump === 0) assert.equal((await this.compareHashes(revision)).hash, hash, "the hash after a restore");
    this.count("restores");
    await until(() => load.isConnected);
    load.resume();
  }

  /** A defragmentation would number the transactions anew, so a start beyond the limit precedes it. */
  private async cross(limit: number) {
    for (const member of this.members.all) {
      await until(async () => {
        this.mustRunAll();
        const { raftAppliedIndex, header } = await call(member, "Maintenance/Status");
        const counters = [raftAppliedIndex, header.revision, transactionOf(member.dataDir)];
        return counters.every((counter) => Number(counter) > limit);
      });
    }
    await this.killAndRestart(this.anyMember());
  }

  private async drain() {
    const { load } = this;
    load.pause();
    await until(() => load.writeLagMs === 0 && load.eventLagMs === 0).catch((error) => {
      throw new Error(`the load has not drained: ${load.watchFaults().join("; ")}`, { cause: error });
    });
    assert.deepEqual(load.watchFaults(), []);
  }

  private checkWrites(when: string) {
    const { errors, failedWrites } = this.load.tally;
    assert.ok(!errors.has(LOST_WRITE), LOST_WRITE);
    for (const [error, times] of errors) log(`${when}, ${times} times: ${error}`);
    this.count(`writes that failed ${when}`, failedWrites);
    this.load.tally = new Tally();
  }

  /** At full speed, a member that applies more slowly than the others rejects writes. */
  private mustHaveNoErrors() {
    const errors = [...this.load.tally.errors].filter(([error]) => !error.endsWith("too many requests"));
    assert.deepEqual(errors, [], "a call failed without a fault");
  }

  private mustRunAll() {
    for (const member of this.members.all) if (!member.isRunning) throw new Error(describeExit(member));
  }

  private anyMember() {
    const { all } = this.members;
    return all[randomInt(all.length)]!;
  }

  private count(what: string, times = 1) {
    this.totals.set(what, (this.totals.get(what) ?? 0) + times);
  }
}

async function call({ clientUrl }: Member, method: string, request: object = {}) {
  const channel = new Channel([clientUrl]);
  try {
    await until(() => channel.isReady, { intervalMs: 2 });
    return await channel.unary(method, request);
  } finally {
    channel.close();
  }
}
