/**
 * Searches for inputs that break a target. It changes known inputs, and keeps each result that
 * takes a new branch, or takes a branch much more often than before. The same target, seed and
 * number of runs give the same search.
 */

import type { SeededRandom } from "@etcd-ts/base";
import type { FuzzTarget } from "@etcd-ts/base/testing";
import { minimize } from "./minimize.ts";
import { Mutator } from "./mutate.ts";
import { evaluate } from "./oracle.ts";

const BYTES_MAX = 4096;
/** The clock is read once in this many runs. */
const RUNS_PER_POLL = 64;
const NEWEST = 16;

export interface Finding {
  readonly kind: string;
  readonly text: string;
  readonly input: Buffer;
}

interface SearchOptions {
  readonly target: FuzzTarget<unknown>;
  readonly counts: Uint8Array;
  readonly constants: (string | number)[];
  readonly random: SeededRandom;
  readonly planted: boolean;
  onInput(input: Buffer): void;
  onFinding(finding: Finding): void;
}

export class Search {
  executions = 0;
  corpus: Buffer[] = [];
  private accepted: Buffer[] = [];
  private target;
  private planted;
  private random;
  private mutator;
  private counts;
  private words32;
  private seen;
  private signatures = new Set<string>();
  private onInput;
  private onFinding;

  /**
   * `counts` are those of the target's branches. `onInput` is called before each input, and
   * `onFinding` with each new finding.
   */
  constructor({ target, counts, constants, random, planted, onInput, onFinding }: SearchOptions) {
    this.target = target;
    this.planted = planted;
    this.random = random;
    this.mutator = new Mutator(random, constants, target.words ?? [], target.bytesMax ?? BYTES_MAX);
    this.counts = counts;
    this.words32 = new Uint32Array(counts.buffer);
    this.seen = new Uint8Array(counts.length);
    this.onInput = onInput;
    this.onFinding = onFinding;
  }

  get branchesTaken() {
    return this.seen.reduce((count, seen) => count + (seen === 0 ? 0 : 1), 0);
  }

  /** Ends after `runsMax` runs, or when `shouldContinue` returns false. */
  run({ inputs, runsMax, shouldContinue }: { inputs: Buffer[]; runsMax: number; shouldContinue(): boolean }) {
    for (const input of [Buffer.alloc(0), ...inputs]) this.try(input);
    while (this.executions < runsMax && (this.executions % RUNS_PER_POLL !== 0 || shouldContinue())) {
      this.try(this.mutator.mutate(this.pick(), this.pick()));
    }
  }

  /** Picks one of the newest inputs, which reach the newest code, one that was accepted, or any. */
  private pick() {
    const kind = this.random.below(3);
    const from = kind === 0 && this.accepted.length > 0 ? this.accepted : this.corpus;
    const back = this.random.below(kind === 1 ? Math.min(from.length, NEWEST) : from.length);
    return from[from.length - 1 - back]!;
  }

  private try(input: Buffer) {
    this.executions++;
    this.onInput(input);
    this.counts.fill(0);
    const { verdict, isAccepted } = evaluate(this.target, input, { planted: this.planted });
    if (this.learns() || this.corpus.length === 0) {
      this.corpus.push(input);
      if (isAccepted) this.accepted.push(input);
    }
    if (verdict === undefined || this.signatures.has(verdict.signature)) return;
    this.signatures.add(verdict.signature);
    const isSame = (smaller: Buffer) => {
      this.onInput(smaller);
      return (
        evaluate(this.target, smaller, { planted: this.planted }).verdict?.signature === verdict.signature
      );
    };
    this.onFinding({ ...verdict, input: verdict.kind === "exception" ? minimize(input, isSame) : input });
  }

  /** Compares the counts of the last run with those of all earlier ones. */
  private learns() {
    let isNew = false;
    for (let word = 0; word < this.words32.length; word++) {
      if (this.words32[word] === 0) continue;
      for (let i = word * 4; i < word * 4 + 4; i++) {
        const magnitude = MAGNITUDES[this.counts[i]!]!;
        if ((this.seen[i]! | magnitude) === this.seen[i]) continue;
        this.seen[i]! |= magnitude;
        isNew = true;
      }
    }
    return isNew;
  }
}

/** One bit for each range of counts: 1, 2, 3, up to 7, 15, 31, 127, and more. */
const MAGNITUDES = Uint8Array.from({ length: 256 }, (_, count) => {
  if (count === 0) return 0;
  const limits = [1, 2, 3, 7, 15, 31, 127, 255];
  return 1 << limits.findIndex((limit) => count <= limit);
});
