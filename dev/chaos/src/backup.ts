/**
 * The continuous backup of a chaos run (`--restores`): an S3 server with outages of its own, a
 * measurement of what a disaster would lose at each moment, and the restores after the real one.
 */
import { randomBytes } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { Random } from "@etcd-ts/base";
import { etcdctl, Member, mustRun, ours, S3_ENV, startS3, upstream } from "@etcd-ts/harness";
import { Archive, chainsOf, initialize } from "@etcd-ts/recovery";
import type { History } from "@etcd-ts/sim";
import { keysAt, recordsOf } from "./checks.ts";
import { eventually, LOGIN } from "./cluster.ts";
import { type Network, ROUTER_ADDRESS } from "./network.ts";

const SAMPLE_INTERVAL_MS = 500;

/** Consecutive revisions that can be restored. */
interface Range {
  readonly timeline: string;
  readonly from: number;
  readonly to: number;
}

interface BackupOptions {
  readonly network: Network;
  readonly directory: string;
  readonly random: Random;
  readonly print: (line: string) => void;
}

export class ChaosBackup {
  /** The members' settings. Upstream ignores them. */
  readonly env: Readonly<Record<string, string>>;
  /** The highest revision that clients had seen at each time. */
  private readonly samples: { readonly atMs: number; readonly revision: number }[] = [];
  private readonly ending = new AbortController();
  private running: Promise<unknown> | undefined;
  /** Infinity during an outage. */
  private reachableSinceMs = 0;
  private longestLossMs = 0;
  private longestCatchUpMs = 0;

  private constructor(
    private readonly options: BackupOptions,
    private readonly url: string,
    private readonly archive: Archive,
    recipient: string,
  ) {
    const settings = { ETCD_BACKUP_RECIPIENTS: recipient, ETCD_BACKUP_SNAPSHOT_INTERVAL: "1m" };
    this.env = {
      ...S3_ENV,
      ...settings,
      ETCD_BACKUP_URL: url,
      ETCD_BACKUP_SECRET_FILE: secretFileOf(options),
    };
  }

  static async create(options: BackupOptions): Promise<ChaosBackup> {
    const url = `s3://backup?endpoint=${(await startS3(ROUTER_ADDRESS, options.directory)).url}`;
    const key = join(options.directory, "backup.key");
    await mustRun("age-keygen", ["-o", key]);
    const recipient = (await mustRun("age-keygen", ["-y", key])).trim();
    Object.assign(process.env, S3_ENV);
    writeFileSync(secretFileOf(options), randomBytes(16).toString("hex"));
    const archive = await Archive.openWithKeyFiles(url, secretFileOf(options));
    await initialize(archive);
    return new ChaosBackup(options, url, archive, recipient);
  }

  /** Begins the outages and the measurement. */
  start(history: History): void {
    this.running = Promise.all([this.injectOutages(), this.measure(history)]);
    this.running.catch(() => {}); // `stop` throws it.
  }

  /** @throws If the backup does not reach `revision` within the liveness bound. */
  async stop(revision: number): Promise<void> {
    this.ending.abort();
    await this.running;
    await eventually("see the backup catch up", async () => (await this.lastRevision()) >= revision);
    this.options.print(
      `backup: at most ${seconds(this.longestLossMs)} behind while S3 was reachable, and ${seconds(this.longestCatchUpMs)} to catch up after an outage`,
    );
  }

  /**
   * Has upstream serve random revisions and the latest one, and compares them with the history.
   * `last` are the final writes before the disaster. Returns the violations.
   */
  async checkRestores(history: History, count: number, last: ChaosBackup["samples"]): Promise<string[]> {
    const { random, print } = this.options;
    const records = recordsOf(history);
    const ranges = await this.ranges();
    const end = await this.lastRevision();
    const lost = last.filter(({ revision }) => revision > end);
    print(`backup: ${ranges.map(({ timeline, from, to }) => `${timeline} ${from}-${to}`).join(", ")}`);
    print(`backup: the disaster lost ${seconds(lost[0] ? lost.at(-1)!.atMs - lost[0].atMs : 0)} of writes`);
    const rangeOf = (revision: number) =>
      ranges.findLast(({ from, to }) => from <= revision && revision <= to);
    const revisions = [...new Set(records.map(({ main }) => main))].filter(rangeOf);
    const chosen = Array.from({ length: count }, () => revisions[random.below(revisions.length)]!);
    const violations = [];
    for (const revision of [...chosen, revisions.at(-1)!]) {
      const restored = await this.restore(rangeOf(revision)!.timeline, revision);
      if (!isDeepStrictEqual(restored, { revision, keys: keysAt(records, revision) }))
        violations.push(`the restored revision ${revision} differs from the history`);
    }
    print(`backup: restored ${count} of ${revisions.length} revisions at random, and the latest`);
    await this.read("check", ranges.at(-1)!.timeline, "--depth=all");
    return violations;
  }

  private async injectOutages(): Promise<void> {
    const { network, random, print } = this.options;
    const { signal } = this.ending;
    const pause = (ms: number) => sleep(ms, undefined, { signal }).catch(() => {});
    const port = Number(new URL(new URL(this.url).searchParams.get("endpoint")!).port);
    for (await pause(random.below(10_000)); !signal.aborted; await pause(15_000 + random.below(45_000))) {
      const verdict = random.below(2) === 0 ? "drop" : "reject";
      const durationMs = 3000 + random.below(30_000);
      print(`  S3 outage (${verdict}) for ${seconds(durationMs)}`);
      const undo = network.blockRouterPort(port, verdict);
      this.reachableSinceMs = Number.POSITIVE_INFINITY;
      await pause(durationMs);
      undo();
      this.reachableSinceMs = performance.now();
    }
  }

  private async measure(history: History): Promise<void> {
    const { samples } = this;
    for (; !this.ending.signal.aborted; await sleep(SAMPLE_INTERVAL_MS)) {
      const atMs = performance.now();
      samples.push({ atMs, revision: history.revisionSeen });
      const end = await this.lastRevision();
      const sinceMs = (samples.findLast(({ revision }) => revision <= end) ?? samples[0]!).atMs;
      if (sinceMs >= this.reachableSinceMs) this.longestLossMs = Math.max(this.longestLossMs, atMs - sinceMs);
      else this.longestCatchUpMs = Math.max(this.longestCatchUpMs, atMs - this.reachableSinceMs);
    }
  }

  private async ranges(): Promise<Range[]> {
    return (await this.archive.catalogs()).flatMap((catalog) =>
      chainsOf(catalog).flatMap(({ snapshots: [first], end }) =>
        first ? { timeline: catalog.timeline, from: first.revision, to: end.revision } : [],
      ),
    );
  }

  private async lastRevision(): Promise<number> {
    return Math.max(0, ...(await this.ranges()).map(({ to }) => to));
  }

  /** Returns the revision of the snapshot, and its keys in the form of `keysAt`. */
  private async restore(timeline: string, revision: number) {
    const path = join(this.options.directory, "restored.db");
    await this.read("restore", timeline, path, `--revision=${revision}`, "--bump-revision=0");
    const status = JSON.parse(await mustRun(upstream("etcdutl"), ["snapshot", "status", path, "-w=json"]));
    const flags = ["--heartbeat-interval=10", "--election-timeout=100"];
    const member = await Member.create({ program: upstream("etcd"), flags });
    try {
      const identity = member.args.filter((flag) => /^--(name|data-dir|initial-)/.test(flag));
      await mustRun(upstream("etcdutl"), ["snapshot", "restore", path, ...identity]);
      await member.start();
      // Leases expire meanwhile, so the revision is explicit.
      const get = ["get", "", "--prefix", `--rev=${revision}`, `--user=root:${LOGIN.password}`, "-w=json"];
      const { kvs = [] } = JSON.parse(
        await eventually("read the restored keys", () => etcdctl(member, ...get)),
      );
      const keys = new Map<string, string>();
      for (const { key, mod_revision, value = "" } of kvs)
        keys.set(atob(key), `${mod_revision} ${atob(value)}`);
      return { revision: status.revision, keys };
    } finally {
      await member.dispose();
      rmSync(path);
    }
  }

  private read(command: string, timeline: string, ...words: string[]): Promise<string> {
    const flags = [
      `--timeline=${timeline}`,
      `--secret-file=${secretFileOf(this.options)}`,
      `--identity-file=${join(this.options.directory, "backup.key")}`,
    ];
    return mustRun(ours("etcdutl"), ["backup", command, this.url, ...words, ...flags], { env: S3_ENV });
  }
}

function secretFileOf({ directory }: BackupOptions): string {
  return join(directory, "backup.secret");
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
