/**
 * Usage: npm run sim -- [COMMAND] [--seed N] [FLAGS]
 *
 * The same seed repeats the same run. The exit code is 1 if a checker found a fault.
 *
 *   cluster [--runs N] [--seconds S] [--members M] [--damage] [--bug NAME]
 *       Runs a cluster under random faults; this is the default. With `--damage`, databases are
 *       also damaged and repaired.
 *   search --minutes M [--damage]
 *       Runs clusters on all cores: the seeds that once failed, and then random ones.
 *   crashes [--runs N] [--crashes N] [--clients N] [--bug NAME]
 *       Crashes a single member under load, again and again.
 *   failovers [--runs N] [--bug NAME]
 *       Runs short scenes of an early election.
 *   leader-changes [--runs N] [--bug NAME]
 *       Changes the leader under calls that are not retried, and checks why any of them fails.
 *   catch-ups [--runs N] [--bug NAME]
 *       Lets followers catch up from WALs that have overwritten entries and damage, while leaders change.
 *   recoveries [--runs N] [--bug NAME]
 *       Runs repair, upload and restore under pairs of faults.
 *   crash-images [--minutes M] [--load NAME] [--stride N] [--part I/N] [--subsets N]
 *                [--recoveries N] [--bug NAME]
 *       Starts a member from every disk that a power failure could leave, or from those of every
 *       Nth point, beginning with the Ith (0 to N - 1). For random subsets, up to `--recoveries`
 *       starts fail too. With `--minutes`, it continues with new seeds.
 *   damage [--runs N] [--database]
 *       Damages one file of a directory at a time, and starts a member with it.
 *   record-log
 *       Records a log for the present release. The tests of all later releases replay it.
 */

import { readFileSync, writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { FaultCounts } from "./cluster/fault-counts.ts";
import { reportOf } from "./cluster/report.ts";
import { runCatchUps } from "./cluster/run-catch-ups.ts";
import { runCluster } from "./cluster/run-cluster.ts";
import { runFailover } from "./cluster/run-failover.ts";
import { runLeaderChanges } from "./cluster/run-leader-changes.ts";
import { SeedSearch } from "./cluster/seed-search.ts";
import { searchImages } from "./crash-images/image-search.ts";
import { LOADS } from "./crash-images/loads.ts";
import { printDamageTable } from "./damage/damage-table.ts";
import { CLUSTER_BUGS, PLANTED_BUGS, READER_BUGS } from "./planted-bugs.ts";
import { record } from "./recorded-log/recorded-log.ts";
import { RECOVERY_BUGS } from "./recovery/recovery-bugs.ts";
import { runRecovery } from "./recovery/run-recovery.ts";
import { runSimulation } from "./run-simulation.ts";

const FLAGS_BY_COMMAND: Readonly<Record<string, readonly string[]>> = {
  cluster: ["seed", "runs", "seconds", "members", "damage", "bug"],
  search: ["seed", "minutes", "damage"],
  crashes: ["seed", "runs", "crashes", "clients", "bug"],
  failovers: ["seed", "runs", "bug"],
  "leader-changes": ["seed", "runs", "bug"],
  "catch-ups": ["seed", "runs", "bug"],
  recoveries: ["seed", "runs", "bug"],
  "crash-images": ["seed", "minutes", "load", "stride", "part", "subsets", "recoveries", "bug"],
  damage: ["seed", "runs", "database"],
  "record-log": [],
};
const RECORDED_SEED = 2;
const FAULTS_SHOWN = 10;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: Object.fromEntries(
    Object.values(FLAGS_BY_COMMAND)
      .flat()
      .map((flag) => [
        flag,
        { type: flag === "damage" || flag === "database" ? "boolean" : "string" } as const,
      ]),
  ),
});
const command = oneOf("command", positionals.join(" ") || "cluster", Object.keys(FLAGS_BY_COMMAND))!;
for (const flag of Object.keys(values)) oneOf(`flag of ${command}`, flag, FLAGS_BY_COMMAND[command]!);
const firstSeed = numberOf("seed") ?? 1;
const damages = values.damage === true;

switch (command) {
  case "cluster":
    await runClusters();
    break;
  case "search":
    await new SeedSearch(
      numberOf("minutes") ?? fail("search needs --minutes"),
      damages,
      numberOf("seed"),
    ).run();
    break;
  case "crashes":
    await runCrashes();
    break;
  case "failovers":
    await runFailovers();
    break;
  case "leader-changes":
    await runScenes(runLeaderChanges);
    break;
  case "catch-ups":
    await runScenes(runCatchUps);
    break;
  case "recoveries":
    await runRecoveries();
    break;
  case "crash-images":
    runImages();
    break;
  case "damage":
    printDamageTable(firstSeed, numberOf("runs") ?? 1000, values.database === true);
    break;
  case "record-log":
    recordLog();
}

function runClusters(): Promise<void> {
  const bug = oneOf("bug", values.bug, [...PLANTED_BUGS, ...CLUSTER_BUGS]);
  const [seconds, members] = [numberOf("seconds"), numberOf("members")];
  const plan = { damages, ...(members && { members }) };
  return runSeeds((seed) => {
    const result = runCluster({
      seed,
      plan,
      ...(seconds && { safetyMs: seconds * 1000 }),
      ...(bug && { bug }),
    });
    process.stdout.write(reportOf(seed, result));
    return result.faults;
  });
}

function runCrashes(): Promise<void> {
  const bug = oneOf("bug", values.bug, PLANTED_BUGS);
  const options = {
    crashes: numberOf("crashes") ?? 5,
    clients: numberOf("clients") ?? 5,
    ...(bug && { bug }),
  };
  return runSeeds((seed, reached) => {
    const { faults, acknowledged, startsFromCheckpoint } = runSimulation({ ...options, seed });
    reached.add("operations acknowledged", acknowledged);
    reached.add("starts from a checkpoint", startsFromCheckpoint);
    for (const fault of faults.slice(0, FAULTS_SHOWN)) console.log(`seed ${seed}: FAULT ${fault}`);
    return faults;
  });
}

function runFailovers(): Promise<void> {
  const bug = oneOf("bug", values.bug, [...PLANTED_BUGS, ...CLUSTER_BUGS]);
  return runSeeds((seed, reached) => {
    const { kind, faults } = runFailover(seed, bug);
    reached.add(kind);
    for (const fault of faults) console.log(`seed ${seed} (${kind}): FAULT ${fault}`);
    return faults;
  });
}

function runScenes(runScene: typeof runLeaderChanges): Promise<void> {
  const bug = oneOf("bug", values.bug, [...PLANTED_BUGS, ...CLUSTER_BUGS]);
  return runSeeds((seed, reached) => {
    const { faults, counts } = runScene(seed, bug);
    reached.addAll(counts);
    for (const fault of new Set(faults)) console.log(`seed ${seed}: FAULT ${fault}`);
    return faults;
  });
}

function runRecoveries(): Promise<void> {
  const bug = oneOf("bug", values.bug, RECOVERY_BUGS);
  return runSeeds(async (seed, reached) => {
    const { drawn, size, faults, decisions } = await runRecovery(seed, bug);
    reached.addAll(decisions);
    for (const fault of faults)
      console.log(`seed ${seed} (${size} members; ${drawn.join("; ")}): FAULT ${fault}`);
    return faults;
  });
}

/** Runs `--runs` seeds, and prints what they reached and how many of them returned faults. */
async function runSeeds(
  run: (seed: number, reached: FaultCounts) => readonly string[] | Promise<readonly string[]>,
): Promise<void> {
  const runs = numberOf("runs") ?? 1;
  const reached = new FaultCounts();
  let failed = 0;
  for (let seed = firstSeed; seed < firstSeed + runs; seed++) {
    const faults = await run(seed, reached);
    if (faults.length > 0) failed++;
  }
  for (const [what, times] of [...reached].sort()) console.log(`${String(times).padStart(7)} ${what}`);
  console.log(`sim: ${runs - failed} passed, ${failed} failed`);
  process.exitCode = failed > 0 ? 1 : 0;
}

function runImages(): void {
  const bug = oneOf("bug", values.bug, [...PLANTED_BUGS, ...READER_BUGS]);
  const load = oneOf(
    "load",
    values.load,
    LOADS.map(({ name }) => name),
  );
  const [index, of] = String(values.part ?? "0/1")
    .split("/")
    .map(Number) as [number, number];
  const options = {
    loads: LOADS.filter(({ name }) => load === undefined || name === load),
    seed: firstSeed,
    stride: numberOf("stride") ?? 1,
    part: { index, of },
    subsets: numberOf("subsets") ?? 2,
    recoveryFailures: numberOf("recoveries") ?? 2,
    ...(bug && { bug }),
  };
  searchImages(options, numberOf("minutes"));
}

function recordLog(): void {
  const root = new URL("../", import.meta.url);
  const { version } = JSON.parse(readFileSync(new URL("package.json", root), "utf8")) as { version: string };
  const recorded = record(version, RECORDED_SEED);
  writeFileSync(new URL(`testdata/log-${version}.json`, root), `${JSON.stringify(recorded, undefined, 2)}\n`);
  console.log(`${recorded.entries} entries, revision ${recorded.expected.revision}`);
}

function numberOf(flag: string): number | undefined {
  if (values[flag] === undefined) return undefined;
  const value = Number(values[flag]);
  return value >= 0 ? value : fail(`--${flag} must be a number`);
}

/** Exits if a name is given that is not among `names`. */
function oneOf<Name extends string>(what: string, given: unknown, names: readonly Name[]): Name | undefined {
  if (given === undefined) return undefined;
  return (
    names.find((name) => name === given) ?? fail(`${given} is no ${what}; there are: ${names.join(", ")}`)
  );
}

function fail(message: string): never {
  console.error(message);
  process.exit(2);
}
