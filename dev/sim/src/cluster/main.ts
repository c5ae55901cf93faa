/**
 * `npm run sim -- [--seed N] [--seconds S] [--members M] [--bug NAME] [--damage]` runs one
 * simulated cluster. The same seed repeats the same run, and the output ends with its digest.
 *
 * `npm run sim -- --minutes M [--seed N] [--damage]` runs many seeds, starting at N or at a random
 * one. With `--damage`, databases are also damaged and repaired.
 *
 * `npm run sim -- --failovers COUNT [--seed N] [--bug NAME]` runs the short scenes of
 * `run-failover.ts` instead.
 *
 * `npm run sim -- --recoveries COUNT [--seed N] [--bug NAME]` runs `recovery/run-recovery.ts`.
 *
 * The exit code is 1 if a checker found a fault.
 */

import { parseArgs } from "node:util";
import { CLUSTER_BUGS, PLANTED_BUGS } from "../planted-bugs.ts";
import { RECOVERY_BUGS } from "../recovery/recovery-bugs.ts";
import { runRecovery } from "../recovery/run-recovery.ts";
import { FaultCounts } from "./fault-counts.ts";
import { reportOf } from "./report.ts";
import { runCluster } from "./run-cluster.ts";
import { runFailover } from "./run-failover.ts";
import { SeedSearch } from "./seed-search.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string" },
    seconds: { type: "string" },
    members: { type: "string" },
    bug: { type: "string" },
    minutes: { type: "string" },
    failovers: { type: "string" },
    recoveries: { type: "string" },
    damage: { type: "boolean", default: false },
  },
});
const seed = values.seed === undefined ? undefined : Number(values.seed);
const bugs = [...PLANTED_BUGS, ...CLUSTER_BUGS];
const bug = bugs.find((name) => name === values.bug);
const recoveryBug = RECOVERY_BUGS.find((name) => name === values.bug);
const isRecovery = values.recoveries !== undefined;
if (values.bug !== undefined && (isRecovery ? recoveryBug : bug) === undefined)
  fail(`no such bug; there are: ${(isRecovery ? RECOVERY_BUGS : bugs).join(", ")}`);

if (isRecovery) await runRecoveries(seed ?? 1, Number(values.recoveries));
else if (values.failovers !== undefined) runFailovers(seed ?? 1, Number(values.failovers));
else if (values.minutes === undefined) runSeed(seed ?? 1);
else if (values.seconds ?? values.members ?? values.bug)
  fail("--minutes can be combined only with --seed and --damage");
else await new SeedSearch(Number(values.minutes), values.damage, seed).run();

function runSeed(seed: number): void {
  const result = runCluster({
    seed,
    ...(values.seconds === undefined ? {} : { safetyMs: Number(values.seconds) * 1000 }),
    plan: { damages: values.damage, ...(values.members && { members: Number(values.members) }) },
    ...(bug === undefined ? {} : { bug }),
  });
  process.stdout.write(reportOf(seed, result));
  process.exitCode = result.faults.length > 0 ? 1 : 0;
}

function runFailovers(firstSeed: number, count: number): void {
  if (values.seconds ?? values.members ?? values.minutes ?? values.damage)
    fail("--failovers can be combined only with --seed and --bug");
  const kinds = new FaultCounts();
  let failed = 0;
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    const { kind, faults } = runFailover(seed, bug);
    kinds.add(kind);
    if (faults.length > 0) failed++;
    for (const fault of faults) process.stdout.write(`seed ${seed} (${kind}): FAULT ${fault}\n`);
  }
  process.stdout.write(`${kinds.describe()}\nsim: ${count - failed} passed, ${failed} failed\n`);
  process.exitCode = failed > 0 ? 1 : 0;
}

async function runRecoveries(firstSeed: number, count: number): Promise<void> {
  if (values.seconds ?? values.members ?? values.minutes ?? values.failovers ?? values.damage)
    fail("--recoveries can be combined only with --seed and --bug");
  const reached = new FaultCounts();
  let failed = 0;
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    const { drawn, size, faults, decisions } = await runRecovery(seed, recoveryBug);
    reached.addAll(decisions);
    if (faults.length > 0) failed++;
    for (const fault of faults)
      process.stdout.write(`seed ${seed} (${size} members; ${drawn.join("; ")}): FAULT ${fault}\n`);
  }
  for (const [decision, times] of [...reached].sort())
    process.stdout.write(`${String(times).padStart(7)} ${decision}\n`);
  process.stdout.write(`sim: ${count - failed} passed, ${failed} failed\n`);
  process.exitCode = failed > 0 ? 1 : 0;
}

function fail(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(2);
}
