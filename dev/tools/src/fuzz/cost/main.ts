/** The command `npm run fuzz -- --cost`: runs the search or replays one case, and reports. */

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { ours, ROOT } from "@etcd-ts/harness";
import { log } from "../../command.ts";
import { CALLERS, type Case, describe, METHODS, ROUTES, routesOf } from "./case.ts";
import { Deployment } from "./deployment.ts";
import { type Finding, memoryPerByte, Search, TURN_MS_MAX } from "./search.ts";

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
const CASES_SHOWN = 5;
const LINE_LENGTH_MAX = 240;

/** Returns whether the rule held. For a replay, the median decides. */
export async function searchCost({ seed, runs, minutes, program, input }: CostOptions): Promise<boolean> {
  const deployment = new Deployment(resolve(program ?? ours("etcd")));
  for (const signal of ["SIGINT", "SIGTERM"])
    process.once(signal, () => deployment.stop().then(() => process.exit(1)));
  try {
    await deployment.fill();
    if (input !== undefined) return await replay(deployment, input);
    await deployment.ready();
    log("the store is filled");
    const startedAtMs = performance.now();
    const seconds = () => (performance.now() - startedAtMs) / 1000;
    const search = new Search(deployment, seed, (it) =>
      log(`after ${seconds().toFixed(0)} s: ${lineOf(it)}`),
    );
    const isOver = () => search.measurements >= runs || seconds() >= 60 * minutes;
    await search.sweep(isOver);
    log(`after ${seconds().toFixed(0)} s: the sweep has ended`);
    while (!isOver()) await search.step(isOver);
    const { niches } = search;
    printCoverage(search, deployment.restores);
    const turns = niches.flatMap(({ longestTurn }) => longestTurn ?? []);
    const memory = niches.flatMap(({ mostMemory }) => mostMemory ?? []);
    printWorst("Longest turns", `${seed}-turn`, turns, ({ cost }) => cost.longestTurnMs);
    printWorst("Most memory per request byte", `${seed}-memory`, memory, ({ cost }) => memoryPerByte(cost));
    return turns.every(({ cost }) => cost.longestTurnMs <= TURN_MS_MAX);
  } finally {
    await deployment.stop();
  }
}

async function replay(deployment: Deployment, path: string): Promise<boolean> {
  const it = JSON.parse(readFileSync(path, "utf8"));
  let longTurns = 0;
  for (let i = 0; i < REPLAYS; i++) {
    const cost = await deployment.measure([it], true);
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

function printCoverage({ niches, sent, succeeded, measurements }: Search, restores: number): void {
  const paths = [...METHODS.keys()];
  const row = (title: string, cells: readonly (string | number)[]) =>
    console.log(`  ${title.padEnd(18)}${cells.map((cell) => String(cell).padStart(11)).join("")}`);
  console.log(
    `\n${measurements} measurements on ${restores} copies of the store. Methods by route and caller:`,
  );
  row("", ["available", ...CALLERS, "succeeded"]);
  for (const route of Object.keys(ROUTES)) {
    const count = (cases: readonly Pick<Case, "path" | "route">[]) =>
      new Set(cases.filter((it) => it.route === route).map(({ path }) => path)).size;
    const available = paths.filter((path) => routesOf(path).some((it) => it === route));
    const byCaller = CALLERS.map((caller) => count(sent.filter((it) => it.caller === caller)));
    row(route, [available.length, ...byCaller, count(succeeded)]);
  }
  const tried = niches.filter(({ spentMs }) => spentMs > 0);
  const methods = `${new Set(tried.map(({ path }) => path)).size} of ${paths.length} methods`;
  console.log(`Grown: ${methods}, in ${tried.length} of ${niches.length} niches (method, caller, growth)`);
  const failing = paths.filter((path) => !succeeded.some((it) => it.path === path));
  console.log(`No successful response: ${failing.map((path) => path.split(".").at(-1)).join(" ") || "none"}`);
}

function lineOf({ case: it, cost }: Finding): string {
  const { longestTurnMs, process, growthBytes, requestBytes } = cost;
  const turn =
    longestTurnMs === Infinity ? `${process} ended` : `${longestTurnMs.toFixed(0)} ms (${process})`;
  const memory = `${(growthBytes / 1e6).toFixed(0)} MB for ${requestBytes} bytes`;
  return `${turn}, ${memory}: ${describe(it)}`.slice(0, LINE_LENGTH_MAX);
}
