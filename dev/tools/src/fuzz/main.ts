/**
 * `npm run fuzz -- TARGET... [--minutes M] [--runs N] [--seed S]`: searches for inputs that break a
 * decoder of foreign data. `all` runs every target in turn. Each finding is saved as a file of the
 * corpus, and can be repeated with `npm run fuzz -- TARGET --input FILE`.
 *
 * `npm run fuzz -- --cost [--minutes M] [--runs N] [--seed S] [--program ETCD] [--input FILE]`:
 * searches for the requests that hold the event loop longest, and that take the most memory per
 * byte. Fails if a turn takes more than 100 ms of CPU time. `--program` measures another build, and
 * `--input` replays a saved case. Needs Linux.
 *
 * `npm run fuzz -- --cost --connections N [PATTERN] [--program ETCD]`: measures N connections at
 * once in each stage on each port, or in those whose names match.
 */

import { readFileSync } from "node:fs";
import { relative, resolve } from "node:path";
import { ours, ROOT } from "@etcd-ts/harness";
import { build } from "../build/bundle.ts";
import { fail, log, readFlags } from "../command.ts";
import { keepInput, readCorpus } from "./corpus.ts";
import { measureCrowds } from "./cost/crowds.ts";
import { searchCost } from "./cost/main.ts";
import { fuzz } from "./fuzz.ts";
import { findTargets, prepareTarget } from "./targets.ts";

const { values, positionals } = readFlags({
  allowPositionals: true,
  options: {
    minutes: { type: "string" },
    runs: { type: "string" },
    seed: { type: "string", default: "1" },
    input: { type: "string" },
    cost: { type: "boolean" },
    connections: { type: "string" },
    program: { type: "string" },
  },
});
if (values.cost) {
  if (positionals.length > 0 && values.connections === undefined) fail("--cost takes no target");
  if (process.platform !== "linux") fail("--cost needs Linux");
  const { program, input } = values;
  if (program === undefined) await build(log);
  if (values.connections !== undefined) {
    const names = new RegExp(positionals.join("|"));
    process.exit(
      (await measureCrowds(resolve(program ?? ours("etcd")), numberOf("connections", 0), names)) ? 0 : 1,
    );
  }
  const runs = numberOf("runs", Infinity);
  const minutes = numberOf("minutes", runs === Infinity ? 3 : Infinity);
  process.exit((await searchCost({ seed: numberOf("seed", 1), runs, minutes, program, input })) ? 0 : 1);
}
if ((values.program ?? values.connections) !== undefined) fail("--program and --connections need --cost");
const targets = findTargets();
const names = positionals.includes("all") ? [...targets.keys()] : positionals;
const unknown = names.filter((name) => !targets.has(name));
if (names.length === 0 || unknown.length > 0)
  fail(`usage: npm run fuzz -- TARGET [--minutes M]\ntargets: all ${[...targets.keys()].join(" ")}`);

let findings = 0;
for (const name of names) findings += await run(name);
process.exit(findings > 0 ? 1 : 0);

/** Returns the number of findings. */
async function run(name: string) {
  const prepared = await prepareTarget(name, targets.get(name)!);
  const found = values.input === undefined ? readCorpus(name) : [readFileSync(values.input)];
  const runs = values.input === undefined ? numberOf("runs", Infinity) : 0;
  const minutes = numberOf("minutes", runs === Infinity ? 1 : Infinity);
  const result = await fuzz(prepared, { found, seed: numberOf("seed", 1), runs, minutes });
  for (const { kind, text, input } of result.findings) {
    const path = values.input ?? relative(ROOT, keepInput(name, input));
    console.log(`\n${kind}: ${text}\n  npm run fuzz -- ${name} --input ${path}\n`);
  }
  const { executions, branchesTaken } = result;
  const reach = `${branchesTaken} of ${prepared.branches} branches`;
  console.log(`${name}: ${executions} inputs, ${reach}, ${result.findings.length} findings`);
  return result.findings.length;
}

function numberOf(option: keyof typeof values, otherwise: number) {
  const number = values[option] === undefined ? otherwise : Number(values[option]);
  return Number.isNaN(number) ? fail(`--${option} takes a number`) : number;
}
