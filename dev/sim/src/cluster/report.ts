/** Formats the result of a run for people. */

import { FaultCounts } from "./fault-counts.ts";
import type { ClusterRunResult } from "./run-cluster.ts";

const FAULTS_SHOWN = 10;

export function reproducingLine(seed: number): string {
  return `npm run sim -- --seed ${seed}`;
}

export function reportOf(seed: number, result: ClusterRunResult): string {
  const { faults, plan, acknowledged, revision, terms, hashesCompared, virtualMs, events, digest } = result;
  const disturbances = new FaultCounts();
  disturbances.addAll(result.disturbances);
  const lines = [
    `seed ${seed}: ${plan}`,
    `  went wrong: ${disturbances.describe()}`,
    `  ${acknowledged} operations acknowledged, revision ${revision}, ${terms} terms, ${hashesCompared} hashes compared, ` +
      `${(virtualMs / 1000).toFixed(0)} s of virtual time, ${events} events`,
    ...faults.slice(0, FAULTS_SHOWN).map((fault) => `  FAULT ${fault}`),
    `  digest ${digest}`,
  ];
  return `${lines.join("\n")}\n`;
}
