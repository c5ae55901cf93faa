/** Starts members with damaged files, and prints a table of the results. */

import { FaultCounts } from "../cluster/fault-counts.ts";
import { DAMAGE_KINDS } from "./damage.ts";
import { DamageRun, type DamageVerdict } from "./run-damage.ts";

const VARIANTS_PER_DIRECTORY = 1000;
const REASONS_SHOWN = 25;
const OUTCOMES: readonly DamageVerdict[] = ["rejected", "started", "stopped", "wrong"];
const FILES = ["db", ".wal", ".snap", "0.tmp", "index-checkpoint"] as const;

/** A wrong outcome sets the exit code. */
export function printDamageTable(firstSeed: number, variants: number, isDatabaseOnly: boolean): void {
  const outcomes = new FaultCounts();
  const reasons = new FaultCounts();
  for (let done = 0, seed = firstSeed; done < variants; seed++) {
    const run = new DamageRun(seed);
    for (let i = 0; i < VARIANTS_PER_DIRECTORY && done < variants; i++, done++) {
      const { damage, outcome, text } = run.next(isDatabaseOnly);
      const { kind, path, start, end } = damage;
      outcomes.add(`${FILES.find((file) => path.endsWith(file))} ${kind} ${outcome}`);
      if (outcome === "rejected" || outcome === "stopped") reasons.add(withoutDetails(text));
      if (outcome !== "wrong") continue;
      process.exitCode = 1;
      console.log(`WRONG seed ${seed}, ${path} ${kind} at ${start} to ${end}: ${text}`);
    }
  }
  const counts = new Map(outcomes);
  for (const file of FILES) for (const kind of DAMAGE_KINDS) printRow(counts, file, kind);
  for (const [text, times] of [...reasons].sort((a, b) => b[1] - a[1]).slice(0, REASONS_SHOWN))
    console.log(`${String(times).padStart(6)}  ${text}`);
}

function withoutDetails(text: string): string {
  return text
    .replace(/\/[^ ,:)]*\//g, "")
    .replace(/[0-9a-f]{16}(-[0-9a-f]{16})?/g, "…")
    .replace(/\d+/g, "N");
}

function printRow(counts: ReadonlyMap<string, number>, file: string, kind: string): void {
  const cells = OUTCOMES.map((outcome) => counts.get(`${file} ${kind} ${outcome}`) ?? 0);
  if (cells.every((cell) => cell === 0)) return;
  const row = OUTCOMES.map((outcome, i) => `${outcome} ${cells[i]}`).join(", ");
  console.log(`${file.padEnd(16)} ${kind.padEnd(14)} ${row}`);
}
