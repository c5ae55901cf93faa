/**
 * Hill climbing on cost. Each niche, a method with a kind of caller, keeps its worst cases, so that
 * one expensive request does not hide the others. Half of the cases go to all niches by their
 * weights, and half to those that have the longest turns for the time that they have had.
 */

import { SeededRandom } from "@etcd-ts/base";
import { messageDescriptors } from "@etcd-ts/proto";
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
  readonly isCanonical: boolean;
  readonly weight: number;
  /** The routes that were tried. */
  readonly routes: Set<string>;
  cases: number;
  /** CPU time of the measured processes. */
  spentMs: number;
  hasSucceeded: boolean;
  longestTurn?: Finding;
  mostMemory?: Finding;
}

/** The rule: no request, and no burst on one connection, causes a longer turn. */
export const TURN_MS_MAX = 100;
/** These only explore, because there is nothing to climb from yet. */
const FIRST_CASES = 40;
/** A longer turn counts only if it repeats, because a garbage collection can hit any case. */
const SUSPECT_MS = 80;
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
  const niches = [...METHODS.keys()].flatMap(nichesOf);
  for (let cases = 0; !isOver(cases); cases++) {
    const explores = cases < FIRST_CASES || cases % 2 === 0;
    const niche = best(
      niches,
      explores ? (it) => -(it.cases + random.below(100) / 100 + 0.5) / it.weight : promiseOf,
    );
    const { longestTurn, mostMemory = longestTurn } = niche;
    const parent = generator.pick([longestTurn, longestTurn, mostMemory, undefined]);
    const isNew = parent === undefined || (explores && random.below(2) === 0);
    await evaluate(
      deployment,
      niche,
      isNew ? generator.create(niche) : generator.mutate(parent.case),
      onLongTurn,
    );
  }
  return niches;
}

/** Methods with more fields, or with a stream of requests, have more to explore. */
function nichesOf(path: string): Niche[] {
  const { kind, request } = METHODS.get(path)!;
  const types = new Set([request.typeName]);
  let fields = 0;
  for (const type of types)
    for (const field of messageDescriptors.get(type)!.fields) {
      fields++;
      if (field.type === "message") types.add(field.typeName!);
    }
  const niche = (caller: Caller, isCanonical: boolean): Niche => {
    const weight = (1 + fields / 4 + (kind === "bidi" ? 6 : 0)) * (caller === "forged" ? 0.5 : 1);
    return {
      path,
      caller,
      isCanonical,
      weight,
      routes: new Set(),
      cases: 0,
      spentMs: 0,
      hasSucceeded: false,
    };
  };
  return [...CALLERS.map((caller) => niche(caller, true)), niche("root", false)];
}

/** A niche that is far beyond the rule has nothing more to show. */
function promiseOf({ longestTurn, spentMs }: Niche): number {
  const turnMs = longestTurn?.cost.longestTurnMs ?? 0;
  return turnMs > 3 * TURN_MS_MAX ? 0 : turnMs ** 2 / (spentMs + 1000);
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
  niche.spentMs += cost.cpuMs;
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
