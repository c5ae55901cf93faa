/**
 * One run of the large-cluster benchmark: a cluster under the load of `kubernetes-load.ts`, through
 * phases of maintenance. A phase holds if its operation succeeds, no write or periodic list fails,
 * and the p99 of writes and of events is within the limit. The run holds if all phases do, and the
 * watches delivered every write.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type Member, type ServerProcess, until } from "@etcd-ts/harness";
import { Channel } from "./channel.ts";
import { KubernetesLoad, LOST_WRITE, type LoadOptions } from "./kubernetes-load.ts";
import {
  anonymousMbOf,
  type Counters,
  countersOf,
  describeExit,
  fileBytesOf,
  Members,
  type MembersOptions,
  type Traffic,
} from "./members.ts";
import { Tally } from "./tally.ts";

export const PHASES = [
  "steady",
  "compact",
  "list",
  "stream",
  "hash",
  "snapshot",
  "defrag",
  "restart",
] as const;
/** These need three members, and run only if they are named. */
export const CLUSTER_PHASES = ["absence", "rolling"] as const;
export type Phase = (typeof PHASES | typeof CLUSTER_PHASES)[number];

export interface RunOptions extends LoadOptions, MembersOptions {
  readonly members: number;
  readonly phases: readonly Phase[];
  readonly absenceSeconds: number;
  /** The period of the compactions, and so the history that each removes. */
  readonly historySeconds: number;
  /** The history that a compaction leaves. Kubernetes leaves one period. */
  readonly retainSeconds: number;
  readonly compactions: number;
  /** The highest p99 that holds. */
  readonly limitMs: number;
  /** The run stops if an operation takes longer. */
  readonly timeoutSeconds: number;
}

/** Null is unknown. A megabyte has 2^20 bytes. */
export interface MemberResult {
  readonly cores: number | null;
  readonly mainThreadCores: number | null;
  /** The peak. */
  readonly anonymousMb: number | null;
  readonly fileMb: number | null;
  readonly readMb: number | null;
  readonly diskReadMb: number | null;
}

export interface PhaseResult {
  readonly phase: Phase | "load" | "catch-up" | "watches";
  readonly seconds: number;
  readonly writesPerSecond: number;
  readonly writeP99Ms: number | null;
  readonly eventP99Ms: number | null;
  readonly failedWrites: number;
  readonly generatorCores: number;
  /** The durations of the periodic lists that ended in this phase. */
  readonly listSeconds: number[];
  /** The first is the member that was the leader at the start. It does the maintenance. */
  readonly members: MemberResult[];
  /** From the follower's stop to the end of its catch-up. */
  readonly traffic?: Traffic | undefined;
  readonly errors: string[];
  readonly holds: boolean;
}

export interface RunResult {
  readonly contender: string;
  readonly date: string;
  readonly node: string;
  readonly options: RunOptions;
  readonly hasRangeStream: boolean;
  readonly phases: PhaseResult[];
  /** The run ended early, so the latencies of its last phase are lower bounds. */
  readonly isStopped: boolean;
  readonly holds: boolean;
}

/** The run stops when writes or events are this many times the limit behind. */
const HOPELESS_FACTOR = 30;
const POLL_MS = 100;
/** The least time after an operation whose writes still count for it. */
const AFTERMATH_MS = 1000;
/** A shorter phase could have no writes to judge. */
const STEADY_MS_MIN = 1000;
const CPU_SECONDS_MIN = 0.1;
const MEGABYTE = 2 ** 20;

export async function measureRun(
  contender: string,
  options: RunOptions,
  onPhase: (result: PhaseResult) => void,
): Promise<RunResult> {
  const members = await Members.create(programsOf(contender, options.members), options);
  let run: Run | undefined;
  try {
    await members.start();
    run = new Run(members, options, onPhase);
    await run.measureAll();
    return {
      contender,
      date: new Date().toISOString(),
      node: process.version,
      options,
      hasRangeStream: run.load.streamedListMethod === "RangeStream",
      phases: run.results,
      isStopped: run.isStopped,
      holds: run.results.every(({ holds }) => holds),
    };
  } finally {
    run?.close();
    await members.dispose();
  }
}

/** A contender `A+B` has A on all members but the last. */
export function programsOf(contender: string, members: number): string[] {
  const [first, last = first] = contender.split("+");
  return Array.from({ length: members }, (_, i) => (i < members - 1 ? first! : last!));
}

class Run {
  readonly load: KubernetesLoad;
  readonly results: PhaseResult[] = [];
  isStopped = false;
  private readonly target: Member;
  private readonly admin: Channel;
  private readonly closing = new AbortController();
  private nextCompactionMs = 0;
  /** The member that a phase has stopped. */
  private stopped: Member | undefined;
  private traffic: Traffic | undefined;

  constructor(
    private readonly members: Members,
    private readonly options: RunOptions,
    private readonly onPhase: (result: PhaseResult) => void,
  ) {
    const urls = members.all.map(({ clientUrl }) => clientUrl);
    this.load = new KubernetesLoad(urls, options);
    this.target = members.all[0]!;
    this.admin = new Channel([this.target.clientUrl]);
  }

  async measureAll() {
    const { load, options } = this;
    await this.measure("load", () => load.fill());
    load.start();
    this.nextCompactionMs = performance.now() + (options.historySeconds + options.retainSeconds) * 1000;
    for (const phase of options.phases) {
      if (phase === "compact") await this.measureCompactions();
      else if (phase === "absence") await this.measureAbsence();
      else await this.measure(phase, () => this.operate(phase));
    }
    await this.measure("watches", () => this.checkWatches());
  }

  close() {
    this.closing.abort();
    this.load.close();
    this.admin.close();
  }

  /** The waits between the compactions are steady phases. */
  private async measureCompactions() {
    const { compactions, historySeconds, retainSeconds } = this.options;
    for (let i = 0; i < compactions; i++) {
      if (performance.now() < this.nextCompactionMs)
        await this.measure("steady", () => this.operate("steady"));
      this.nextCompactionMs = performance.now() + historySeconds * 1000;
      await this.measure("compact", () => this.load.compact(retainSeconds));
    }
  }

  /** The last member is killed, and has caught up when it serves a linearizable read. */
  private async measureAbsence() {
    const { members, options, closing } = this;
    const follower = members.all.at(-1)!;
    const before = await members.trafficTo(follower);
    await this.measure("absence", async () => {
      await this.stop(follower, "SIGKILL");
      await sleep(options.absenceSeconds * 1000, undefined, { signal: closing.signal });
    });
    await this.measure("catch-up", async () => {
      await this.launch(follower);
      const after = await members.trafficTo(follower);
      this.traffic = {
        walBytes: after.walBytes - before.walBytes,
        sentBytes: after.sentBytes - before.sentBytes,
        snapshots: after.snapshots - before.snapshots,
      };
    });
  }

  private async operate(phase: Exclude<Phase, "compact" | "absence">) {
    const { load, admin } = this;
    switch (phase) {
      case "steady": {
        const restMs = this.nextCompactionMs - performance.now();
        const durationMs =
          restMs > 0 ? Math.max(restMs + POLL_MS, STEADY_MS_MIN) : this.options.historySeconds * 1000;
        return sleep(durationMs, undefined, { signal: this.closing.signal });
      }
      case "list":
        return load.listAll(0, "Range");
      case "stream":
        return load.listAll(0, load.streamedListMethod);
      case "hash":
        return admin.stream("Maintenance/HashKV");
      case "snapshot":
        return admin.stream("Maintenance/Snapshot");
      case "defrag":
        return admin.stream("Maintenance/Defragment");
      case "restart":
        return this.restart();
      case "rolling":
        for (const member of this.members.all.toReversed()) {
          await this.stop(member, "SIGTERM");
          await this.launch(member);
        }
    }
  }

  private async stop(member: Member, signal: NodeJS.Signals) {
    this.stopped = member;
    await member.stop(signal);
  }

  private async launch(member: Member) {
    await this.members.launch(member);
    this.stopped = undefined;
  }

  /** Without a quorum of other members the load pauses, since it could only build up a backlog. */
  private async restart() {
    const losesQuorum = this.options.members < 3;
    if (losesQuorum) await this.drain();
    await this.stop(this.target, "SIGKILL");
    await this.launch(this.target);
    await this.waitUntil(() => this.admin.isReady);
    if (losesQuorum) this.load.resume();
  }

  private async checkWatches() {
    await this.drain();
    const faults = this.load.watchFaults();
    if (faults.length > 0) throw new Error(faults.join("; "));
  }

  private async drain() {
    this.load.pause();
    await this.waitUntil(() => this.lagMs === 0);
  }

  private get lagMs() {
    return Math.max(this.load.writeLagMs, this.load.eventLagMs);
  }

  private waitUntil(condition: () => boolean) {
    return until(() => this.closing.signal.aborted || condition(), { intervalMs: 20, timeoutMs: Infinity });
  }

  /**
   * The seconds and the counters cover the operation. Latencies and failures also cover its
   * aftermath, until the writes that it delayed have ended.
   */
  private async measure(phase: PhaseResult["phase"], operation: () => Promise<unknown>) {
    if (this.isStopped) return;
    const { all } = this.members;
    const { limitMs } = this.options;
    const isLoaded = phase !== "load" && phase !== "watches";
    const errors: string[] = [];
    const peaksMb = new Map<ServerProcess, number>();
    const before = this.sample();
    let after: Sample | undefined;

    const operateAndSettle = async () => {
      await operation().catch((error) => errors.push(error.message));
      after = this.sample();
      const endMs = after.atMs;
      const hasSettled = () => {
        const sinceMs = performance.now() - endMs;
        const lagMs = this.lagMs;
        if (phase === "steady") return lagMs < sinceMs;
        return (
          sinceMs > AFTERMATH_MS && lagMs < (sinceMs > HOPELESS_FACTOR * limitMs ? sinceMs : limitMs / 4)
        );
      };
      if (isLoaded) await this.waitUntil(hasSettled);
      return true;
    };
    const ended = operateAndSettle();
    for (let hasEnded = false; !hasEnded && !this.isStopped; ) {
      hasEnded = await Promise.race([ended, sleep(POLL_MS, false)]);
      for (const member of all) {
        const mb = anonymousMbOf(member);
        if (mb !== undefined) peaksMb.set(member.process, Math.max(peaksMb.get(member.process) ?? 0, mb));
      }
      const reason = this.reasonToStop(phase, after === undefined ? performance.now() - before.atMs : 0);
      if (reason !== undefined) errors.push(`stopped: ${reason}`, ...this.load.watchFaults());
      this.isStopped = reason !== undefined;
    }

    const end = after ?? this.sample();
    const seconds = (end.atMs - before.atMs) / 1000;
    const { tally } = this.load;
    this.load.tally = new Tally();
    const [writeP99Ms, eventP99Ms] = [tally.writes.p99(), tally.events.p99()];
    const isFast = [writeP99Ms, eventP99Ms].every((ms) => ms !== null && ms <= limitMs);
    // A kill fails the calls in flight and may need an election, so only the return is judged.
    const isJudgedOk = phase === "restart" || (tally.errors.size === 0 && (isFast || !isLoaded));
    const result: PhaseResult = {
      phase,
      seconds,
      writesPerSecond: tally.writes.count / ((performance.now() - before.atMs) / 1000),
      writeP99Ms,
      eventP99Ms,
      failedWrites: tally.failedWrites,
      generatorCores: (end.generatorSeconds - before.generatorSeconds) / seconds,
      listSeconds: tally.listSeconds,
      members: all.map((member, i) => ({
        ...usageBetween(before.members[i], end.members[i], seconds),
        anonymousMb: peaksMb.get(member.process) ?? null,
        fileMb: megabytes(fileBytesOf(member)),
      })),
      traffic: phase === "catch-up" ? this.traffic : undefined,
      errors: [...errors, ...[...tally.errors].map(([error, count]) => `${count} times: ${error}`)],
      holds: errors.length === 0 && isJudgedOk && !tally.errors.has(LOST_WRITE),
    };
    this.results.push(result);
    this.onPhase(result);
    if (phase === "load" && !result.holds) this.isStopped = true;
  }

  private reasonToStop(phase: PhaseResult["phase"], operationMs: number) {
    const { limitMs, timeoutSeconds } = this.options;
    const ended = this.members.all.find((member) => !member.isRunning && member !== this.stopped);
    if (ended !== undefined) return describeExit(ended);
    for (const [what, lagMs] of Object.entries({
      writes: this.load.writeLagMs,
      events: this.load.eventLagMs,
    }))
      if (lagMs > HOPELESS_FACTOR * limitMs) return `${what} are ${Math.round(lagMs / 1000)} s behind`;
    if (!["steady", "load", "absence"].includes(phase) && operationMs > timeoutSeconds * 1000)
      return `not ended after ${timeoutSeconds} s`;
    return undefined;
  }

  private sample(): Sample {
    const { user, system } = process.cpuUsage();
    const members = this.members.all.map(countersOf);
    return { atMs: performance.now(), generatorSeconds: (user + system) / 1e6, members };
  }
}

interface Sample {
  readonly atMs: number;
  readonly generatorSeconds: number;
  readonly members: (Counters | undefined)[];
}

/** The counters of a restarted member begin at zero. */
function usageBetween(before: Counters | undefined, after: Counters | undefined, seconds: number) {
  if (after === undefined) return { cores: null, mainThreadCores: null, readMb: null, diskReadMb: null };
  const growth = (name: keyof Counters) => after[name] - (before?.pid === after.pid ? before[name] : 0);
  // The kernel counts CPU time in ticks of 10 ms.
  const cores = (name: keyof Counters) => (seconds < CPU_SECONDS_MIN ? null : growth(name) / seconds);
  return {
    cores: cores("cpuSeconds"),
    mainThreadCores: cores("mainThreadSeconds"),
    readMb: megabytes(growth("readBytes")),
    diskReadMb: megabytes(growth("diskReadBytes")),
  };
}

function megabytes(bytes: number | undefined) {
  return bytes === undefined ? null : Math.round(bytes / MEGABYTE);
}
