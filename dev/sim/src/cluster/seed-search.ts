/**
 * Runs the seeds that once failed, and then new ones, on all cores until the time is over. For each
 * failure it prints the command that repeats it. The last line is `sim: N passed, M failed`.
 */

import { randomInt } from "node:crypto";
import { availableParallelism } from "node:os";
import { Worker } from "node:worker_threads";
import { FaultCounts } from "./fault-counts.ts";
import { REGRESSION_SEEDS } from "./regression-seeds.ts";
import { reportOf, reproducingLine } from "./report.ts";
import type { ClusterRunResult } from "./run-cluster.ts";

interface Ended {
  readonly seed: number;
  readonly result: ClusterRunResult;
}

const FIRST_SEED_MAX = 2 ** 40;

export class SeedSearch {
  private readonly endAtMs: number;
  private readonly damages: boolean;
  private readonly seeds = REGRESSION_SEEDS.map(({ seed }) => seed);
  private nextSeed: number;
  private readonly disturbances = new FaultCounts();
  private passed = 0;
  private failed = 0;
  /** Number of runs that do not count, because they had too few successful operations or faults. */
  private empty = 0;
  private events = 0;
  private virtualMs = 0;

  constructor(minutes: number, damages: boolean, firstSeed = randomInt(FIRST_SEED_MAX)) {
    this.damages = damages;
    this.endAtMs = Date.now() + minutes * 60_000;
    this.nextSeed = firstSeed;
  }

  async run(): Promise<void> {
    const beganAtMs = Date.now();
    process.stdout.write(`first seed ${this.nextSeed}\n`);
    await Promise.all(Array.from({ length: availableParallelism() }, () => this.runLane()));
    const seconds = (Date.now() - beganAtMs) / 1000;
    const hours = (this.virtualMs / 3_600_000).toFixed(2);
    process.stdout.write(`faults injected: ${this.disturbances.describe()}\n`);
    process.stdout.write(`${hours} virtual hours, ${(this.events / seconds).toFixed(0)} events a second, `);
    process.stdout.write(`${this.empty} seeds did too little to count\n`);
    process.stdout.write(`sim: ${this.passed} passed, ${this.failed} failed\n`);
    process.exitCode = this.failed > 0 ? 1 : 0;
  }

  /** The seeds that once failed are run even if the time is over. */
  private takeSeed(): number | undefined {
    return this.seeds.shift() ?? (Date.now() < this.endAtMs ? this.nextSeed++ : undefined);
  }

  private runLane(): Promise<void> {
    const worker = new Worker(new URL("run-worker.ts", import.meta.url), {
      workerData: { damages: this.damages },
    });
    return new Promise((resolve, reject) => {
      const next = () => {
        const seed = this.takeSeed();
        if (seed !== undefined) return worker.postMessage(seed);
        void worker.terminate().then(() => resolve());
      };
      worker.on("error", reject);
      worker.on("message", (ended: Ended) => {
        this.onEnd(ended);
        next();
      });
      next();
    });
  }

  private onEnd({ seed, result }: Ended): void {
    this.events += result.events;
    this.virtualMs += result.virtualMs;
    this.disturbances.addAll(result.disturbances);
    if (result.faults.length > 0) {
      this.failed++;
      process.stdout.write(
        `${reportOf(seed, result)}  repeat: ${reproducingLine(seed)}${this.damages ? " --damage" : ""}\n`,
      );
    } else if (result.counts) this.passed++;
    else this.empty++;
  }
}
