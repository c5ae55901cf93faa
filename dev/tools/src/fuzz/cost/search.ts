/**
 * Hill climbing on cost. Each pair of a method and a caller keeps its worst cases, so that one
 * expensive method does not hide the others. Half of the time goes to all pairs in turn, and half
 * to those whose cases are the most expensive for the time that they have had.
 */

import { SeededRandom } from "@etcd-ts/base";
import { CALLERS, type Caller, type Case, METHODS } from "./case.ts";
import type { Cost, Deployment } from "./deployment.ts";
import { Generator } from "./generator.ts";

export interface Finding {
  readonly case: Case;
  readonly cost: Cost;
}

export interface Niche {
  readonly path: string;
  readonly caller: Caller;
  /** The routes that were tried. */
  readonly routes: Set<string>;
  cases: number;
  spentMs: number;
  hasSucceeded: boolean;
  longestTurn?: Finding;
  mostMemory?: Finding;
}

/** The rule: no request, and no burst on one connection, causes a longer turn. */
export const TURN_MS_MAX = 100;
/** A longer turn counts only if it repeats, because a garbage collection can hit any case. */
const SUSPECT_MS = 60;
/** Less growth is indistinguishable from the garbage of the young generation. */
const GROWTH_BYTES_MIN = 32_000_000;

export function memoryPerByte({ growthBytes, requestBytes }: Cost): number {
  return growthBytes < GROWTH_BYTES_MIN ? 0 : growthBytes / Math.max(requestBytes, 1);
}

/** Runs until `isOver`, which gets the number of cases so far. */
export async function search(
  deployment: Deployment,
  seed: number,
  isOver: (cases: number) => boolean,
  onLongTurn: (finding: Finding) => void,
): Promise<Niche[]> {
  const random = new SeededRandom(seed);
  const generator = new Generator(random);
  const niches = [...METHODS.keys()].flatMap((path) =>
    CALLERS.map(
      (caller): Niche => ({ path, caller, routes: new Set(), cases: 0, spentMs: 0, hasSucceeded: false }),
    ),
  );
  // Exploring comes first, because there is nothing to climb from yet.
  let exploringLeadMs = -15_000;
  for (let cases = 0; !isOver(cases); cases++) {
    const explores = exploringLeadMs <= 0;
    const niche = explores
      ? best(niches, (it) => random.below(100) / 100 - it.cases - it.spentMs / 500)
      : best(niches, promiseOf);
    const { longestTurn, mostMemory = longestTurn } = niche;
    const parent = generator.pick([longestTurn, longestTurn, mostMemory, undefined]);
    const isNew = parent === undefined || (explores && random.below(2) === 0);
    const it = isNew ? generator.create(niche.path, niche.caller) : generator.mutate(parent.case);
    const startedAtMs = performance.now();
    await evaluate(deployment, niche, it, onLongTurn);
    const spentMs = performance.now() - startedAtMs;
    niche.spentMs += spentMs;
    exploringLeadMs += explores ? spentMs : -spentMs;
  }
  return niches;
}

/** A niche that has broken the rule has nothing more to show. */
function promiseOf({ longestTurn, spentMs }: Niche): number {
  const turnMs = longestTurn?.cost.longestTurnMs ?? 0;
  return turnMs > 2 * TURN_MS_MAX ? 0 : turnMs / (spentMs + 500);
}

async function evaluate(
  deployment: Deployment,
  niche: Niche,
  it: Case,
  onLongTurn: (finding: Finding) => void,
) {
  const recordMs = niche.longestTurn?.cost.longestTurnMs ?? 0;
  let cost = await deployment.measure(it, false);
  if (cost.longestTurnMs > Math.max(recordMs, SUSPECT_MS))
    cost = best([cost, await deployment.measure(it, true)], ({ longestTurnMs }) => -longestTurnMs);
  niche.cases++;
  niche.routes.add(it.route);
  niche.hasSucceeded ||= cost.hasSucceeded;
  const finding = { case: it, cost };
  if (memoryPerByte(cost) > (niche.mostMemory ? memoryPerByte(niche.mostMemory.cost) : 0))
    niche.mostMemory = finding;
  if (cost.longestTurnMs <= recordMs) return;
  niche.longestTurn = finding;
  if (cost.longestTurnMs > TURN_MS_MAX) onLongTurn(finding);
}

function best<T>(items: readonly T[], scoreOf: (item: T) => number): T {
  const scores = items.map(scoreOf);
  return items[Math.max(scores.indexOf(Math.max(...scores)), 0)]!;
}
