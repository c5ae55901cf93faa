/** The command `npm run fuzz -- --cost`: runs the search or replays one case, and reports. */

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { ours, ROOT } from "@etcd-ts/harness";
import { log } from "../../command.ts";
import { describe, METHODS, ROUTES, routesOf } from "./case.ts";
import { Deployment } from "./deployment.ts";
import { type Finding, memoryPerByte, type Niche, search, TURN_MS_MAX } from "./search.ts";

export interface CostOptions {
  readonly seed: number;
  readonly runs: number;
  readonly minutes: number;
  /** The path of an `etcd`. Default: this checkout's. */
  readonly program: string | undefined;
  /** The file of a case to replay. */
  readonly input: string | undefined;
}

const CASES_DIRECTORY = join(ROOT, "dist", "cost");
const REPLAYS = 3;
const CASES_SHOWN = 10;
const LINE_LENGTH_MAX = 240;

/** Returns whether the rule held. For a replay, the median decides. */
export async function searchCost({ seed, runs, minutes, program, input }: CostOptions): Promise<boolean> {
  const deployment = new Deployment(resolve(program ?? ours("etcd")));
  for (const signal of ["SIGINT", "SIGTERM"])
    process.once(signal, () => deployment.stop().then(() => process.exit(1)));
  try {
    await deployment.fill();
    if (input !== undefined) return await replay(deployment, input);
    const startedAtMs = performance.now();
    const seconds = () => (performance.now() - startedAtMs) / 1000;
    const niches = await search(
      deployment,
      seed,
      (cases) => cases >= runs || seconds() >= 60 * minutes,
      (finding) => log(`after ${seconds().toFixed(0)} s: ${lineOf(finding)}`),
    );
    const turns = niches.flatMap(({ longestTurn }) => longestTurn ?? []);
    const memory = niches.flatMap(({ mostMemory }) => mostMemory ?? []);
    printWorst("Longest turns", `${seed}-turn`, turns, ({ cost }) => cost.longestTurnMs);
    printWorst("Most memory per request byte", `${seed}-memory`, memory, ({ cost }) => memoryPerByte(cost));
    printCoverage(niches, deployment.restores);
    return turns.every(({ cost }) => cost.longestTurnMs <= TURN_MS_MAX);
  } finally {
    await deployment.stop();
  }
}

async function replay(deployment: Deployment, path: string): Promise<boolean> {
  const it = JSON.parse(readFileSync(path, "utf8"));
  let longTurns = 0;
  for (let i = 0; i < REPLAYS; i++) {
    const cost = await deployment.measure(it, true);
    console.log(lineOf({ case: it, cost }));
    if (cost.longestTurnMs > TURN_MS_MAX) longTurns++;
  }
  return longTurns < REPLAYS / 2;
}

/** Shows each method once, and saves the cases that it shows. */
function printWorst(
  title: string,
  name: string,
  findings: Finding[],
  scoreOf: (it: Finding) => number,
): void {
  const sorted = findings.toSorted((a, b) => scoreOf(b) - scoreOf(a));
  const distinct = sorted.filter((it) => it === sorted.find((other) => other.case.path === it.case.path));
  mkdirSync(CASES_DIRECTORY, { recursive: true });
  console.log(`\n${title}:`);
  for (const [i, finding] of distinct.slice(0, CASES_SHOWN).entries()) {
    const path = join(CASES_DIRECTORY, `${name}-${i + 1}.json`);
    writeFileSync(path, JSON.stringify(finding.case));
    console.log(`  ${lineOf(finding)}\n    --input ${relative(ROOT, path)}`);
  }
}

function printCoverage(niches: readonly Niche[], restores: number): void {
  const tried = niches.filter(({ cases }) => cases > 0);
  const cases = tried.reduce((sum, niche) => sum + niche.cases, 0);
  const paths = [...METHODS.keys()];
  const pairs = new Set(tried.flatMap(({ path, routes }) => [...routes].map((route) => `${path} ${route}`)));
  const failing = paths.filter((path) => !tried.some((it) => it.path === path && it.hasSucceeded));
  console.log(`\n${cases} cases on ${restores} copies of the store. Tried:`);
  console.log(`  ${new Set(tried.map(({ path }) => path)).size} of ${paths.length} methods`);
  console.log(
    `  ${tried.length} of ${niches.length} niches (method, caller, and whether any field may repeat)`,
  );
  console.log(
    `  ${pairs.size} of ${paths.flatMap(routesOf).length} pairs of method and route (${ROUTES.join(", ")})`,
  );
  console.log(`No successful response: ${failing.map((path) => path.split(".").at(-1)).join(" ") || "none"}`);
}

function lineOf({ case: it, cost }: Finding): string {
  const { longestTurnMs, process, growthBytes, requestBytes } = cost;
  const turn =
    longestTurnMs === Infinity ? `${process} ended` : `${longestTurnMs.toFixed(0)} ms (${process})`;
  const memory = `${(growthBytes / 1e6).toFixed(0)} MB for ${requestBytes} bytes`;
  return `${turn}, ${memory}: ${describe(it)}`.slice(0, LINE_LENGTH_MAX);
}
