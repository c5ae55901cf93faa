/**
 * The search for costly cases. A sweep first sends every method over every route. Then the niches,
 * each a method with a caller and a way to grow, share the time by their weights. A niche tries a
 * small case, and amplifies it for as long as its longest turn grows. Each niche keeps its own
 * worst cases, so that one expensive request does not hide the others.
 */

import { SeededRandom } from "@etcd-ts/base";
import { CALLERS, type Caller, type Case, METHODS, routesOf } from "./case.ts";
import type { Cost, Deployment } from "./deployment.ts";
import { fieldsOf, Generator, type Growth, growthsOf } from "./generator.ts";

export interface Finding {
  readonly case: Case;
  readonly cost: Cost;
}

interface Niche {
  readonly path: string;
  readonly caller: Caller;
  readonly growth: Growth;
  readonly weight: number;
  /** Elapsed time, including that for restoring the store. It only schedules the niches. */
  spentMs: number;
  longestTurn?: Finding;
  mostMemory?: Finding;
}

type Attempt = Pick<Case, "path" | "route" | "caller">;

/** The rule: no request, and no burst on one connection, causes a longer turn. */
export const TURN_MS_MAX = 100;
/** A longer turn counts only if it repeats, because a garbage collection can hit any case. */
const SUSPECT_MS = 50;
/** A case with a shorter turn is not worth amplifying. */
const NOISE_MS = 5;
/** Amplification aims well beyond the rule, but not at stalls that would use up the time. */
const AIM_MS = 4 * TURN_MS_MAX;
const FACTOR_MAX = 12;
/** About the time of a cheap step. */
const STEP_MS = 50;
/** Less growth is indistinguishable from the garbage of the young generation. */
const GROWTH_BYTES_MIN = 32_000_000;
/** A stall matters most if it needs few permissions. */
const CALLER_WEIGHTS = { anonymous: 4, restricted: 4, forged: 1, root: 1 };
/** More requests or operations multiply all of the work, but more bytes mostly the decoding. */
const GROWTH_WEIGHTS = { burst: 3, nesting: 3, list: 1, length: 1, duplicates: 1 };

export function memoryPerByte({ growthBytes, requestBytes }: Cost): number {
  return growthBytes < GROWTH_BYTES_MIN ? 0 : growthBytes / Math.max(requestBytes, 1);
}

export class Search {
  readonly niches = [...METHODS.keys()].flatMap(nichesOf);
  readonly sent: Attempt[] = [];
  readonly succeeded: Attempt[] = [];
  measurements = 0;
  private readonly deployment: Deployment;
  private readonly random: SeededRandom;
  private readonly generator: Generator;
  private readonly onLongTurn: (finding: Finding) => void;

  /** `onLongTurn` gets each confirmed record of a niche that breaks the rule. */
  constructor(deployment: Deployment, seed: number, onLongTurn: (finding: Finding) => void) {
    this.deployment = deployment;
    this.random = new SeededRandom(seed);
    this.generator = new Generator(this.random);
    this.onLongTurn = onLongTurn;
  }

  /**
   * Sends a plain request of each method over all routes at once, anonymous and logged in. Only
   * if that ends a process are the routes tried one by one.
   */
  async sweep(isOver: () => boolean): Promise<void> {
    for (const path of METHODS.keys()) {
      if (isOver()) return;
      const plain = this.generator.plain(path, "anonymous");
      const cases = routesOf(path).flatMap((route) =>
        (["anonymous", "restricted"] as const).map((caller) => ({ ...plain, route, caller })),
      );
      if ((await this.measure(cases, false)).longestTurnMs < Infinity) continue;
      for (const it of cases) {
        const niche = this.niches.find((niche) => niche.path === path && niche.caller === it.caller)!;
        if (isOver() || (await this.evaluate(niche, it)) === Infinity) break;
      }
    }
    await this.deployment.stopIfDamaged();
    await this.deployment.ready();
  }

  /** Tries one new or mutated case in the niche that is furthest behind its share of the time. */
  async step(isOver: () => boolean): Promise<void> {
    const used = this.niches.map((it) => (it.spentMs + STEP_MS + this.random.below(STEP_MS)) / shareOf(it));
    const niche = this.niches[used.indexOf(Math.min(...used))]!;
    const { path, caller, growth, longestTurn, mostMemory } = niche;
    const startedAtMs = performance.now();
    const parent = this.generator.pick([longestTurn, mostMemory, undefined]);
    let it = parent ? this.generator.mutate(parent.case) : this.generator.create(path, caller, growth);
    for (let neededMs = NOISE_MS; !isOver(); ) {
      const turnMs = await this.evaluate(niche, it);
      if (turnMs < neededMs || turnMs > AIM_MS / 2) break;
      it = this.generator.amplify(it, growth, Math.min(AIM_MS / turnMs, FACTOR_MAX));
      neededMs = 1.5 * turnMs;
    }
    if (!isOver()) await this.deployment.ready();
    niche.spentMs += performance.now() - startedAtMs;
  }

  /** Updates the records of the niche, and returns the case's longest turn. */
  private async evaluate(niche: Niche, it: Case): Promise<number> {
    const recordMs = niche.longestTurn?.cost.longestTurnMs ?? 0;
    const recordPerByte = niche.mostMemory ? memoryPerByte(niche.mostMemory.cost) : 0;
    let cost = await this.measure([it], false);
    if (cost.longestTurnMs > Math.max(recordMs, SUSPECT_MS) || memoryPerByte(cost) > recordPerByte) {
      const again = await this.measure([it], true);
      const growthBytes = Math.min(cost.growthBytes, again.growthBytes);
      cost = { ...(again.longestTurnMs < cost.longestTurnMs ? again : cost), growthBytes };
    }
    const finding = { case: it, cost };
    if (memoryPerByte(cost) > recordPerByte) niche.mostMemory = finding;
    if (cost.longestTurnMs > recordMs) niche.longestTurn = finding;
    if (cost.longestTurnMs > Math.max(recordMs, TURN_MS_MAX)) this.onLongTurn(finding);
    return cost.longestTurnMs;
  }

  private async measure(cases: readonly Case[], isThorough: boolean): Promise<Cost> {
    const attemptOf = ({ path, route, caller }: Case) => ({ path, route, caller });
    const cost = await this.deployment.measure(cases, isThorough);
    this.measurements++;
    this.sent.push(...cases.map(attemptOf));
    this.succeeded.push(...cost.succeeded.map(attemptOf));
    return cost;
  }
}

/** Methods with more fields, or with a stream of requests, have more to explore. */
function nichesOf(path: string): Niche[] {
  const size = Math.sqrt(1 + fieldsOf(path).length) + (METHODS.get(path)!.kind === "bidi" ? 6 : 0);
  return CALLERS.flatMap((caller) =>
    growthsOf(path).map((growth) => {
      const weight = size * CALLER_WEIGHTS[caller] * GROWTH_WEIGHTS[growth];
      return { path, caller, growth, weight, spentMs: 0 };
    }),
  );
}

/** A niche gets more time as it nears the rule, and little once it has clearly broken it. */
function shareOf({ weight, longestTurn }: Niche): number {
  const turnMs = longestTurn?.cost.longestTurnMs ?? 0;
  return weight * (turnMs > AIM_MS / 2 ? 0.1 : 1 + (2 * turnMs) / TURN_MS_MAX);
}
