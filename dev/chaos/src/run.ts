/**
 * A chaos run: rounds of faults under load, each followed by a recovery, and then the checks.
 *
 * The first pass injects each fault alone; later passes combine two. The seed determines the faults
 * and their parameters, so runs against different programs can be compared, but not the timing of
 * threads and packets.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import { type Random, SeededRandom } from "@etcd-ts/base";
import { ChaosBackup } from "./backup.ts";
import { checkAgreement, checkHistory, writeMarker } from "./checks.ts";
import { ChaosCluster, type ClusterOptions, eventually } from "./cluster.ts";
import { FAULTS } from "./faults.ts";
import type { Machine } from "./machine.ts";
import { Network } from "./network.ts";
import { Workload } from "./workload.ts";

export interface ChaosOptions extends Omit<ClusterOptions, "env" | "onCrash"> {
  readonly seed: number;
  /** The run ends after this time, but not before each fault was injected once. */
  readonly durationMs: number;
  /** Keys of `FAULTS`. */
  readonly faults: readonly string[];
  /** The executable that leads at the start of each round. Undefined: any. */
  readonly leader: string | undefined;
  /** How many revisions are restored from a continuous backup at the end. 0 runs without one. */
  readonly restores: number;
  readonly print: (line: string) => void;
}

/** Returns the violations. Processes are left running: they end with the PID namespace. */
export async function runChaos(options: ChaosOptions): Promise<string[]> {
  const { seed, faults, restores, directory, print } = options;
  const violations: string[] = [];
  const onViolation = (description: string) => violations.push(description);
  const network = new Network(options.programs.length, directory);
  const backup =
    restores > 0
      ? await ChaosBackup.create({ network, directory, print, random: new SeededRandom(seed + 2) })
      : undefined;
  const env = backup?.env ?? {};
  const cluster = await ChaosCluster.create(network, { ...options, env, onCrash: onViolation });
  await cluster.start();
  const workload = new Workload(cluster.machines, new SeededRandom(seed + 1), onViolation);
  const { history } = workload;
  const random = new SeededRandom(seed);
  const programs = [...new Set(options.programs)].reverse();
  const rounds: Round[] = [];

  function awaitWrite(when: string) {
    const sinceMs = performance.now();
    return eventually(`write ${when}`, () => workload.lastPutSentAtMs > sinceMs);
  }

  async function inject(name: string, isAlone: boolean, random: Random): Promise<void> {
    const fault = FAULTS[name]!;
    await sleep(random.below(isAlone ? 200 : 2000));
    const machines = await cluster.byRole();
    const [leader, ...followers] = machines;
    const minority = machines.slice(random.below(2)).slice(0, followers.length / 2) as [Machine];
    const hold = async (...undos: (() => void)[]) => {
      const written = isAlone && fault.keepsQuorum && awaitWrite(`during ${name}`);
      await Promise.all([sleep(2000 + random.below(6000)), written]);
      for (const undo of undos) undo();
    };
    await fault.inject({ cluster, random, leader, followers, minority, programs, hold });
  }

  try {
    workload.start();
    await awaitWrite("at the start");
    backup?.start(history);
    const endMs = performance.now() + options.durationMs;
    for (const names of schedule(faults, random)) {
      if (performance.now() > endMs && rounds.length >= faults.length) break;
      if (options.leader !== undefined) await cluster.makeLeader(options.leader);
      const failedBefore = workload.failedCalls.failed;
      const markerRevision = await writeMarker(cluster.machines[0]!);
      print(`${new Date().toISOString()} ${names.join(" + ")}`);
      const [termBefore, hintsBefore] = [await cluster.term(), cluster.hintCount()];
      await Promise.all(
        names.map((name) => inject(name, names.length === 1, new SeededRandom(random.uint32()))),
      );
      const healedAtMs = performance.now();
      await cluster.recover();
      const recoveryMs = performance.now() - healedAtMs;
      violations.unshift(...(await checkAgreement(cluster.machines, history, markerRevision)));
      if (violations.length > 0) break;
      await awaitWrite("after the recovery");
      const outageMs = workload.takeLongestOutageMs();
      const terms = (await cluster.term()) - termBefore;
      const hints = cluster.hintCount() - hintsBefore;
      const failed = workload.failedCalls.failed - failedBefore;
      rounds.push({ names, outageMs, recoveryMs, terms });
      print(
        `  outage ${seconds(outageMs)}, all members serve after ${seconds(recoveryMs)}, ${hints} hints, ${terms} new terms, ${failed} failed calls`,
      );
    }
    if (violations.length === 0) {
      await backup?.stop(history.revisionSeen);
      await workload.stop();
      (await checkHistory(cluster.machines, history)).forEach(onViolation);
    }
    if (violations.length === 0 && backup !== undefined) {
      const lastWrites = await destroyUnderLoad(cluster, 5000 + random.below(10_000));
      (await backup.checkRestores(history, restores, lastWrites)).forEach(onViolation);
    }
  } catch (error) {
    violations.push(inspect(error, { depth: 1 }));
  }
  const acknowledged = history.entries.filter((entry) => entry.acknowledged !== undefined).length;
  print(
    `\n${history.entries.length} operations, ${acknowledged} acknowledged; ${history.leases.length} leases`,
  );
  print(`${rounds.flatMap(({ names }) => names).length} faults in ${rounds.length} rounds`);
  print(`${rounds.reduce((sum, { terms }) => sum + terms, 0)} new terms`);
  print(workload.failedCalls.describe());
  print(`outage per round: ${distribution(rounds.map(({ outageMs }) => outageMs))}`);
  print(`recovery per round: ${distribution(rounds.map(({ recoveryMs }) => recoveryMs))}`);
  return violations;
}

/** Writes for a while, and then kills all members and erases their disks. Returns the writes. */
async function destroyUnderLoad({ machines }: ChaosCluster, durationMs: number) {
  const writes = [];
  for (const endMs = performance.now() + durationMs; performance.now() < endMs; await sleep(20))
    writes.push({ revision: await writeMarker(machines[0]!), atMs: performance.now() });
  await Promise.all(machines.map((machine) => machine.wipe("")));
  return writes;
}

interface Round {
  readonly names: readonly string[];
  /** The longest time in which no member acknowledged a put. */
  readonly outageMs: number;
  /** From the end of the faults until every member served reads again. */
  readonly recoveryMs: number;
  /** By how much the term has risen. */
  readonly terms: number;
}

/** The faults of each round, without end. */
function* schedule(faults: readonly string[], random: Random): Generator<string[]> {
  for (const name of faults) yield [name];
  const pick = () => faults[random.below(faults.length)]!;
  for (;;) {
    const names = [...new Set([pick(), pick()])];
    yield names.some((name) => FAULTS[name]!.exclusive) ? names.slice(0, 1) : names;
  }
}

function distribution(timesMs: readonly number[]): string {
  const sorted = timesMs.toSorted((a, b) => a - b);
  const totalMs = sorted.reduce((sum, ms) => sum + ms, 0);
  return `median ${seconds(sorted[sorted.length >> 1])}, longest ${seconds(sorted.at(-1))}, total ${seconds(totalMs)}`;
}

export function seconds(ms = 0): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
