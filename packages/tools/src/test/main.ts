/**
 * `npm test -- [WORD...]` runs the tests of the packages, which need only Node.
 * `npm run e2e -- [WORD...]` runs the tests in e2e/, which start real processes.
 * Words select the files whose path contains one of them.
 *
 *     --long                 all seeds, crash images and planted bugs instead of a sample
 *     --coverage             line coverage per package, and an HTML report in coverage/
 *     --jobs N               files that run concurrently (default: the number of cores, at most 8)
 *     --timeout SECONDS      kill a file that reports nothing for this long (default: 600)
 *     --allow-skips PATTERN  fail on every skip whose reason does not match
 */
import { existsSync, readdirSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { fail, readFlags } from "../command.ts";
import { reportCoverage, startCoverage } from "./coverage.ts";
import { chooseFiles, runFiles } from "./runner.ts";

/** These files start first, so that no core is idle while one of them finishes. */
const SLOW = /\/sim\/|fuzz|golden|guides|wear|chaos/;

const { values, positionals: words } = readFlags({
  allowPositionals: true,
  options: {
    e2e: { type: "boolean" },
    long: { type: "boolean" },
    coverage: { type: "boolean" },
    jobs: { type: "string", default: String(Math.min(availableParallelism(), 8)) },
    timeout: { type: "string", default: "600" },
    "allow-skips": { type: "string", default: "" },
  },
});
const [jobs, timeoutSeconds] = [Number(values.jobs), Number(values.timeout)];
if (!(jobs >= 1 && timeoutSeconds > 0)) fail("--jobs and --timeout take positive numbers");
if (values.coverage && values.e2e) fail("--coverage measures only the tests of `npm test`");
if (values.long) process.env.ETCD_TS_LONG = "1";

const all = values.e2e
  ? compiledTests("e2e", "e2e/dist")
  : readdirSync(join(ROOT, "packages")).flatMap((name) =>
      compiledTests(`packages/${name}/src`, `packages/${name}/dist`),
    );
const unmatched = words.filter((word) => chooseFiles(all, [word]) === undefined);
const files = (chooseFiles(all, words) ?? fail(`no test file matches: ${unmatched.join(" ")}`))
  .toSorted((a, b) => Number(SLOW.test(b)) - Number(SLOW.test(a)))
  .map((path) => join(ROOT, path));

if (values.coverage) startCoverage();
const passed = await runFiles(files, {
  jobs,
  idleTimeoutMs: timeoutSeconds * 1000,
  allowedSkips: new RegExp(values["allow-skips"]),
});
if (values.coverage) reportCoverage();
process.stdout.write("", () => process.exit(passed ? 0 : 1));

/** Lists the sources, because the compiler does not remove the output of a deleted test. */
function compiledTests(sourceDir: string, outDir: string): string[] {
  if (!existsSync(join(ROOT, sourceDir))) return [];
  return readdirSync(join(ROOT, sourceDir), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".test.ts"))
    .sort()
    .map((name) => join(outDir, name.replace(/\.ts$/, ".js")));
}
