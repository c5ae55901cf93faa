/**
 * A chaos run with applications on our client. A member that is sick stays so for longer than the
 * recovery bound, so the applications cannot pass by waiting for the fault to end.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import { type Random, SeededRandom } from "@etcd-ts/base";
import { until } from "@etcd-ts/harness";
import { ChaosCluster } from "../cluster.ts";
import { FAULTS } from "../faults.ts";
import type { Machine } from "../machine.ts";
import { Network, type Undo } from "../network.ts";
import { type ChaosOptions, seconds } from "../run.ts";
import { Applications, MIRROR_AGE_MS_MAX } from "./applications.ts";
import {
  checkFencing,
  checkMirrorAge,
  checkMirrorContents,
  checkMutualExclusion,
  checkProgress,
  checkWatch,
  oldestFreshSample,
  waitsOf,
} from "./checks.ts";
import { ACTIVITIES, ApplicationHistory, type Period, type Progress } from "./history.ts";
import { Observer } from "./observer.ts";
import { PATHS } from "./paths.ts";

export interface ApplicationOptions extends Omit<ChaosOptions, "restores" | "leader"> {
  /** Keys of `PATHS`. */
  readonly paths: readonly string[];
}

/** While a quorum is reachable, no activity may stop for longer. */
const RECOVERY_MS_MAX = 25_000;
const SICKNESS_MS = RECOVERY_MS_MAX + 3000;

/** Returns the violations. Processes are left running: they end with the PID namespace. */
export async function runApplications(options: ApplicationOptions): Promise<string[]> {
  const { seed, faults, paths, directory, print } = options;
  const violations: string[] = [];
  const onCrash = (description: string) => violations.push(description);
  const network = new Network(options.programs.length, directory);
  const cluster = await ChaosCluster.create(network, { ...options, env: {}, onCrash });
  await cluster.start();
  const history = new ApplicationHistory();
  const observer = new Observer(cluster.machines, history, new SeededRandom(seed + 1));
  const applications = new Applications(history, observer, onCrash);
  const random = new SeededRandom(seed);
  const programs = [...new Set(options.programs)].reverse();

  async function inject(name: string, holdMs: number, offset: number, random: Random): Promise<void> {
    const [leader, ...followers] = await cluster.byRole();
    // The members take turns, because the clients have left the victim of the previous round.
    const { machines } = cluster;
    const first = (seed + history.rounds.length + offset) % machines.length;
    const minority = [...machines, ...machines].slice(first, first + followers.length / 2) as [Machine];
    const hold = async (...undos: Undo[]) => {
      await sleep(holdMs);
      for (const undo of undos) undo();
    };
    await FAULTS[name]!.inject({ cluster, random, leader, followers, minority, programs, hold });
  }

  /** Keeps the effects of one round from adding to those of the next. */
  function awaitProgress(): Promise<void> {
    const sinceMs = performance.now();
    const hasProgressed = ({ steps }: Progress) => (steps.at(-1)?.asOfMs ?? 0) > sinceMs;
    const failure = "liveness: not all applications work, although all members are healthy";
    return until(() => history.progress.every(hasProgressed), { failure, timeoutMs: SICKNESS_MS });
  }

  const factories = await Promise.all(
    paths.map((path) => PATHS[path]!.open({ cluster, directory, onCrash })),
  );
  observer.start();
  await Promise.all(paths.map((path, i) => applications.start(path, cluster.machines.length, factories[i]!)));
  const fromMs = performance.now();
  try {
    await awaitProgress();
    for (const names of schedule(faults, random)) {
      if (performance.now() > fromMs + options.durationMs && history.rounds.length >= faults.length) break;
      if (violations.length > 0) break;
      if (history.rounds.length > 0) {
        await observer.revokeRegistration();
        await awaitProgress();
      }
      const startMs = performance.now();
      const leader = (await cluster.byRole())[0].host.name;
      print(`${new Date().toISOString()} (${seconds(startMs)}) ${names.join(" + ")}; ${leader} leads`);
      const keepsQuorum = names.length === 1 && FAULTS[names[0]!]!.keepsQuorum === true;
      const leavesMemberSick = names.some((name) => FAULTS[name]!.leavesMemberSick);
      const holdMs = keepsQuorum && leavesMemberSick ? SICKNESS_MS : 2000 + random.below(6000);
      await Promise.all(names.map((name, i) => inject(name, holdMs, i, new SeededRandom(random.uint32()))));
      await cluster.recover();
      const round = {
        faults: names,
        keepsQuorum,
        leavesMemberSick,
        fromMs: startMs,
        toMs: performance.now(),
      };
      history.rounds.push(round);
      await awaitProgress();
      const period = { fromMs: startMs, toMs: performance.now() };
      const waits = paths.map((path) => {
        const progress = history.progress.filter((each) => each.path === path);
        return `${path} ${seconds(longestWaitMs(history, progress, period))}`;
      });
      print(`  longest wait: ${waits.join(", ")}`);
    }
  } catch (error) {
    violations.push(inspect(error, { depth: 1 }));
  }
  // The applications go on, and could get ahead of the writes that the observer returns.
  const { watches, mirrorSamples } = structuredClone(history);
  const run = { fromMs, toMs: performance.now() };
  report(history, paths, run, print);
  violations.unshift(
    ...checkMutualExclusion(history.sections),
    ...checkMirrorAge(mirrorSamples, history.acknowledgments, MIRROR_AGE_MS_MAX),
  );
  violations.push(
    ...history.progress.flatMap((each) =>
      checkProgress(each, run, excusesOf(history, each), RECOVERY_MS_MAX),
    ),
  );
  try {
    const writes = await observer.writes();
    violations.unshift(
      ...checkFencing(writes),
      ...watches.flatMap((watch) => checkWatch(watch, writes, history.compactedTo)),
      ...checkMirrorContents(mirrorSamples, writes),
    );
  } catch (error) {
    violations.push(inspect(error, { depth: 1 }));
  }
  return violations;
}

/** Each fault alone, and then in turn one that leaves a member sick and a pair, without end. */
function* schedule(faults: readonly string[], random: Random): Generator<string[]> {
  for (const name of faults) yield [name];
  const pick = (names: readonly string[]) => names[random.below(names.length)]!;
  const sicknesses = faults.filter((name) => FAULTS[name]!.leavesMemberSick);
  for (;;) {
    if (sicknesses.length > 0) yield [pick(sicknesses)];
    const names = [...new Set([pick(faults), pick(faults)])];
    yield names.some((name) => FAULTS[name]!.exclusive) ? names.slice(0, 1) : names;
  }
}

function excusesOf({ rounds }: ApplicationHistory, { path, activity }: Progress): Period[] {
  return rounds.filter((round) => !round.keepsQuorum || PATHS[path]!.excuses?.(activity, round));
}

function longestWaitMs(history: ApplicationHistory, progress: readonly Progress[], period: Period): number {
  return progress
    .flatMap((each) => waitsOf(each, period, excusesOf(history, each)))
    .reduce((longestMs, { fromMs, toMs }) => Math.max(longestMs, toMs - fromMs), 0);
}

function report(
  history: ApplicationHistory,
  paths: readonly string[],
  run: Period,
  print: (line: string) => void,
): void {
  const { rounds, sections, watches, mirrorSamples, acknowledgments } = history;
  const printRow = (cells: readonly string[]) =>
    print(
      cells
        .map((cell) => cell.padEnd(15))
        .join("")
        .trimEnd(),
    );
  print(`\nSuccesses, and the longest wait that is not excused (bound: ${seconds(RECOVERY_MS_MAX)})`);
  printRow(["", ...ACTIVITIES, "locks lost"]);
  for (const path of paths) {
    const cells = ACTIVITIES.map((activity) => {
      const progress = history.progress.filter((each) => each.path === path && each.activity === activity);
      const count = progress.reduce((sum, { steps }) => sum + steps.length, 0);
      return `${count}, ${seconds(longestWaitMs(history, progress, run))}`;
    });
    const lost = sections.filter(({ name, isLost }) => isLost && name.startsWith(`${path}/`));
    printRow([path, ...cells, String(lost.length)]);
  }
  const gaps = watches.filter(({ compactedTo }) => compactedTo !== undefined).length;
  const stale = mirrorSamples.filter(({ isStale }) => isStale).length;
  const { ageMs } = oldestFreshSample(mirrorSamples, acknowledgments);
  print(`${sections.length} locks and leaderships held; ${gaps} gaps reported by watches`);
  print(
    `${stale} of ${mirrorSamples.length} samples of mirrors were stale; ` +
      `the others were at most ${seconds(ageMs)} old (bound: ${seconds(MIRROR_AGE_MS_MAX)})`,
  );
  print(`${rounds.flatMap(({ faults }) => faults).length} faults in ${rounds.length} rounds`);
}
