/**
 * Runs each target for a short time: earlier findings must stay fixed. In a long run, the search
 * must also find a planted bug in deep code.
 */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { IS_LONG } from "@etcd-ts/base/testing";
import { readCorpus } from "./corpus.ts";
import { countBranches } from "./count-branches.ts";
import { type FuzzOptions, fuzz } from "./fuzz.ts";
import { minimize } from "./minimize.ts";
import { findTargets, prepareTarget } from "./targets.ts";

const RUNS = IS_LONG ? 2000 : 50;
/** Most planted bugs are found within a few thousand runs. */
const RUNS_TO_FIND = 200_000;

for (const [name, source] of findTargets()) {
  describe(`fuzz target ${name}`, async () => {
    const prepared = await prepareTarget(name, source);

    test("the fuzz target survives its corpus and some new inputs", async () => {
      const { findings } = await fuzz(prepared, { runs: RUNS, found: readCorpus(name) });
      assert.deepEqual(
        findings.map(({ text, input }) => `${text}\ninput: ${input.toString("base64")}`),
        [],
      );
    });

    if (!IS_LONG) return;
    test("the fuzzer finds a planted bug that no seed input triggers", async () => {
      const options = { planted: true, findingsMax: 1 };
      const ofSeeds = await fuzz(prepared, { ...options, runs: 0 });
      assert.equal(ofSeeds.findings.length, 0);
      const { findings } = await fuzz(prepared, { ...options, runs: RUNS_TO_FIND });
      assert.match(findings[0]?.text ?? "nothing found", /the planted bug/);
    });
  });
}

test("coverage instrumentation counts branches and preserves behavior", () => {
  const text = `
    const pick = (n) => n > 2 ? "many" : n && "few" || "none";
    function walk(list) { let sum = 0; for (const n of list) if (n === 7) continue; else sum += n; if (sum) sum++; return sum }
    globalThis.outcome = [pick(3), pick(1), pick(0), walk([1, 7, 2])];
    switch (globalThis.outcome.length) { case 4: case "four": globalThis.outcome.push("case"); }`;
  const { code, branches, constants } = countBranches(text);
  const scope = { branchCounts: new Uint8Array(branches), outcome: [] };
  new Function("globalThis", code)(scope);
  assert.deepEqual(scope.outcome, ["many", "few", "none", 4, "case"]);
  assert.deepEqual(constants, [2, 7, 4, "four"]);
  assert.equal(scope.branchCounts[0], 3, "the arrow function was called three times");
});

test("the fuzzer minimizes a failing input", () => {
  const input = Buffer.from(`${"a".repeat(50)}<${"b".repeat(70)}>${"c".repeat(9)}`);
  const small = minimize(input, (bytes) => /<.*>/.test(bytes.toString()));
  assert.equal(small.toString(), "<>");
});

/** A target of a few lines, in the form of a prepared one. */
function targetOf(read: string) {
  const code = `export const target = { seeds: () => [Buffer.from("seed")], isDeep: () => false, read: ${read} }`;
  return { path: `data:text/javascript,${encodeURIComponent(code)}`, branches: 4, constants: [] };
}

test("the fuzzer reports an infinite loop, heap exhaustion and large buffers", async () => {
  const kindsOf = async (read: string, limits?: FuzzOptions) => {
    const { findings } = await fuzz(targetOf(read), { runs: 50, findingsMax: 1, ...limits });
    return findings.map(({ kind }) => kind);
  };
  const endless = "(bytes) => { while (bytes.length > 4); }";
  assert.deepEqual(await kindsOf(endless, { hangCpuMs: 500 }), ["hang"]);
  const greedy = "(bytes) => { for (const all = []; bytes.length > 4; ) all.push([1.5, 2.5]); }";
  assert.deepEqual(await kindsOf(greedy, { heapMegabytes: 32 }), ["memory"]);
  const large = "(bytes) => { if (bytes.length > 4) return Buffer.alloc(1e8); }";
  assert.deepEqual(await kindsOf(large), ["memory"]);
});
