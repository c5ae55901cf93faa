/** Runs the large-cluster benchmark at a tiny size, with a limit that makes latencies irrelevant. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { mustRun, ROOT, scratch } from "@etcd-ts/harness";

function runTool(file: string, ...args: string[]) {
  return mustRun(join(ROOT, "scripts/run"), ["--no-build", join(ROOT, "dev/tools/src/bench", file), ...args]);
}

test("the large-cluster benchmark runs every phase, and its result can be drawn", async () => {
  const [results, chart] = [join(scratch(), "results.jsonl"), join(scratch(), "chart.svg")];
  const flags = "--nodes=100 --pod-bytes=1000 --history-seconds=1 --compactions=1 --list-seconds=2";
  const output = await runTool(
    "main.ts",
    ...flags.split(" "),
    "--contenders=ours",
    "--limit-ms=60000",
    `--results=${results}`,
  );
  const run: { holds: boolean; phases: { phase: string }[] } = JSON.parse(readFileSync(results, "utf8"));
  assert.equal(run.holds, true, output);
  assert.equal(
    run.phases.map(({ phase }) => phase).join(),
    "load,steady,compact,list,stream,hash,snapshot,defrag,restart,watches",
  );
  await runTool("large-cluster/chart.ts", results, `--output=${chart}`);
  assert.equal(readFileSync(chart, "utf8").match(/<circle /g)?.length, 1);
});
