/**
 * `npm test -- [WORD...]` runs the unit and integration tests, which need only Node. Without words,
 * it leaves out the costly ones (`tiers.ts`).
 * `npm run e2e -- [WORD...]` runs the end-to-end tests, which start real processes.
 * Words select the files whose path contains one of them.
 *
 *     --name PATTERN         only the tests whose name matches the regular expression
 *     --times                the times of all processes and files, not only of the costliest
 *     --watch                run again whenever a source file is saved
 *     --all                  also the costly tests
 *     --sample, --rest       only the end-to-end tests of `.ci/run`; only the others
 *     --long                 like --all, with all seeds, crash images and planted bugs
 *     --jobs N               concurrent processes (default: one more than the cores, at most 8)
 *     --timeout SECONDS      kill a file that reports nothing for this long (default: 600)
 *     --allow-skips PATTERN  fail on every skip whose reason does not match
 *
 * Other options, such as --inspect-brk or --cpu-prof, go to Node. The files then run one at a time,
 * with Node's own report, which also passes if --name matches no test.
 */
import { spawnSync } from "node:child_process";
import { watch } from "node:fs";
import { availableParallelism } from "node:os";
import { dirname, join, relative } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { build, sources } from "../build/bundle.ts";
import { fail, log, positiveNumber, readFlags } from "../command.ts";
import { chooseFiles, runFiles } from "./runner.ts";
import { COSTLY_TESTS, END_TO_END_SAMPLE } from "./tiers.ts";

/** These files start first, so that no core is idle while one of them finishes. */
const SLOW = /\/sim\/|fuzz|golden|guides|wear|chaos|integration|lock-contention|packaging/;
/** Editors write a file in several steps. */
const DEBOUNCE_MS = 50;

const args = process.argv.slice(2);
const nodeOptions = args.filter(
  (word) =>
    (/^--(?!watch$|help$)/.test(word) && process.allowedNodeEnvironmentFlags.has(word)) ||
    word.endsWith("-prof"),
);
const { values, positionals: words } = readFlags({
  args: args.filter((word) => !nodeOptions.includes(word)),
  allowPositionals: true,
  options: {
    e2e: { type: "boolean" },
    name: { type: "string" },
    times: { type: "boolean", default: false },
    watch: { type: "boolean" },
    all: { type: "boolean" },
    sample: { type: "boolean" },
    rest: { type: "boolean" },
    long: { type: "boolean" },
    jobs: { type: "string", default: String(Math.min(availableParallelism() + 1, 8)) },
    timeout: { type: "string", default: "600" },
    "allow-skips": { type: "string", default: "" },
  },
});
const options = {
  jobs: positiveNumber("--jobs", values.jobs),
  idleTimeoutMs: positiveNumber("--timeout", values.timeout) * 1000,
  showsTimes: values.times,
  allowedSkips: new RegExp(values["allow-skips"]),
  ...(values.name !== undefined && { namePattern: new RegExp(values.name) }),
};
const needsRunner = args.find((word) => /^--(jobs|timeout|allow-skips)\b/.test(word));
if (needsRunner && nodeOptions.length > 0) fail(`${needsRunner} cannot be combined with ${nodeOptions[0]}`);
if ((values.sample || values.rest) && !values.e2e) fail("--sample and --rest select end-to-end tests");
// With it, Node 20 parses all root certificates at each start. Only installations need it.
if (!values.e2e) delete process.env.NODE_EXTRA_CA_CERTS;
if (values.long) process.env.ETCD_TS_LONG = "1";

const paths = ["packages", "dev", "tests"].flatMap((name) => sources(join(ROOT, name), /\.tsx?$/));
const tests = paths
  .map((path) => relative(ROOT, path))
  .filter((path) => path.endsWith(".test.ts") && path.startsWith("tests/e2e/") === (values.e2e ?? false));
const costly = values.e2e ? [] : filesMatching(COSTLY_TESTS);
const sample = values.e2e ? filesMatching(END_TO_END_SAMPLE) : [];
const files = filesMatching(words)
  .filter(isInTier)
  .toSorted((a, b) => Number(SLOW.test(b)) - Number(SLOW.test(a)));

process.chdir(ROOT);
if (values.watch) await runOnEachChange();
const passed = await runOnce();
process.stdout.write("", () => process.exit(passed ? 0 : 1));

function filesMatching(parts: readonly string[]): readonly string[] {
  const unmatched = parts.filter((part) => chooseFiles(tests, [part]) === undefined);
  return chooseFiles(tests, parts) ?? fail(`no test file matches: ${unmatched.join(" ")}`);
}

function isInTier(path: string): boolean {
  if (values.sample) return sample.includes(path);
  if (values.rest) return !sample.includes(path);
  return words.length > 0 || values.all || values.long || !costly.includes(path);
}

async function runOnce(): Promise<boolean> {
  // Unit tests run from source. Only those in tests/ use the programs and the library's bundle.
  if (files.some((path) => path.startsWith("tests/"))) await build(log);
  if (nodeOptions.length > 0) return files.every(runDirectly);
  return runFiles(
    files.map((path) => join(ROOT, path)),
    options,
  );
}

function runDirectly(file: string): boolean {
  const filter = values.name === undefined ? [] : [`--test-name-pattern=${values.name}`];
  const args = [...process.execArgv, ...nodeOptions, ...filter, file];
  return spawnSync(process.execPath, args, { stdio: "inherit" }).status === 0;
}

/** Node's own watch mode cannot rebuild the bundles, and misses the sources of worker threads. */
async function runOnEachChange(): Promise<never> {
  let onChange = () => {};
  for (const directory of new Set(paths.map((path) => dirname(path))))
    watch(directory, (_, name) => name?.match(/\.tsx?$/) && setTimeout(onChange, DEBOUNCE_MS));
  for (;;) {
    const changed = new Promise<void>((resolve) => {
      onChange = resolve;
    });
    await runOnce().catch((error: Error) => log(error.message));
    log("waiting for changes");
    await changed;
  }
}
