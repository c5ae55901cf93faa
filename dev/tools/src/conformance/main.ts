/**
 * `npm run conformance -- [e2e] [common] [robustness]`: runs upstream's test suites, unmodified,
 * against our programs. `dev/tools/conformance/go.mod` pins them. Needs Go.
 *
 *     --run PATTERN       only these tests, as with `go test -run`
 *     --sample            only the tests that CI runs
 *     --count N           repeat each test
 *     --against DIR       other programs, such as .upstream/3.7.5, or .upstream/3.7.5-failpoints
 *
 * The output of each suite is written to dist/conformance/SUITE.log.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { createWriteStream, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { ours, ROOT, upstream } from "@etcd-ts/harness";
import { fail, log, positiveNumber, readFlags } from "../command.ts";
import { TestEvents, type TestResult } from "./results.ts";

interface Suite {
  /** The subtests that are counted instead of the tests. */
  readonly counted?: RegExp;
  readonly env?: NodeJS.ProcessEnv;
  readonly goFlags?: readonly string[];
  readonly needsFailpoints?: boolean;
  readonly sample?: string;
}

/**
 * The robustness suite blocks only the responses of a follower. It falls behind once the leader has
 * 512 messages in flight, unless the blocked stream times out first, as it does below 100 messages
 * per second. This holds for upstream too.
 */
const SLOW_MACHINE = { ETCD_RAFT_READ_TIMEOUT: "30s" };

const SUITES = new Map<string, Suite>([
  ["e2e", { sample: "^(TestCtlV3(PutIgnoreLease|Lock|Elect|MemberAdd)|TestEtcdPeerCNAuth)$" }],
  ["common", { goFlags: ["-tags=e2e"], sample: "^(TestAlarm|TestAuthTxn)$" }],
  ["robustness", { counted: /\/(Issue\d+|ClusterOfSize\d+)$/, env: SLOW_MACHINE, needsFailpoints: true }],
]);
const LAST_RELEASE = "3.6.14";
const OUT_DIR = join(ROOT, "dist/conformance");

const { values: flags, positionals } = readFlags({
  allowPositionals: true,
  options: {
    run: { type: "string" },
    sample: { type: "boolean" },
    count: { type: "string", default: "1" },
    against: { type: "string" },
  },
});
const count = positiveNumber("--count", flags.count);
if (flags.sample && flags.run !== undefined) fail("--sample and --run exclude each other");
const unknown = positionals.find((name) => !SUITES.has(name));
if (unknown !== undefined) fail(`${unknown} is not one of ${[...SUITES.keys()].join(", ")}`);

mkdirSync(OUT_DIR, { recursive: true });
const totals = { pass: 0, fail: 0, skip: 0 };
for (const [name, suite] of SUITES) {
  if (positionals.length > 0 && !positionals.includes(name)) continue;
  const pattern = flags.sample ? suite.sample : (flags.run ?? "");
  if (pattern !== undefined) await runSuite(name, suite, pattern);
}
if (totals.pass + totals.fail + totals.skip === 0) fail("no test matches");
console.log(
  `${totals.pass} passed, ${totals.fail} failed${totals.skip > 0 ? `, ${totals.skip} skipped` : ""}`,
);
process.exitCode = totals.fail > 0 ? 1 : 0;

async function runSuite(name: string, suite: Suite, pattern: string): Promise<void> {
  const logPath = join(OUT_DIR, `${name}.log`);
  const logFile = createWriteStream(logPath);
  const go = spawn(
    "go",
    [
      ...["test", "-json", "-vet=off", "-trimpath", "-timeout=6h", `-count=${count}`, `-run=${pattern}`],
      ...(suite.goFlags ?? []),
      `go.etcd.io/etcd/tests/v3/${name}`,
      ...["-args", `-bin-dir=${programsFor(suite)}`, `-bin-last-release=${lastRelease(suite)}`],
    ],
    {
      cwd: join(ROOT, "dev/tools/conformance"),
      env: { ...suiteEnvironment(), ...suite.env },
      stdio: ["ignore", "pipe", "inherit"],
    },
  );
  go.on("error", (error) => fail(`cannot run Go (https://go.dev/doc/install): ${error.message}`));
  const closed = once(go, "close");
  const events = new TestEvents(suite.counted);
  const failedBefore = totals.fail;
  const report = ({ name: test, outcome, seconds }: TestResult) => {
    totals[outcome]++;
    console.log(`${outcome} ${name} ${test} (${seconds.toFixed(1)} s)`);
  };
  for await (const line of createInterface(go.stdout)) {
    const { output, result } = events.read(line);
    logFile.write(output);
    if (result !== undefined) report(result);
  }
  logFile.end();
  events.unfinished().forEach(report);
  const [status] = await closed;
  if (status === 0) return;
  if (totals.fail === failedBefore) report({ name: "(outside of any test)", outcome: "fail", seconds: 0 });
  log(`see ${logPath}`);
}

/**
 * The suites pass their environment on to the programs, which would read ETCD_ variables as flags.
 * With NODE_EXTRA_CA_CERTS, Node 20 parses all root certificates at each start of etcdctl.
 */
function suiteEnvironment(): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(ETCD|NODE_EXTRA_CA_CERTS)/.test(name));
  return { ...Object.fromEntries(inherited), CGO_ENABLED: "0", RESULTS_DIR: join(OUT_DIR, "reports") };
}

/** Returns upstream's server of the previous minor version, for mixed clusters and downgrades. */
function lastRelease({ needsFailpoints }: Suite): string {
  npmRun("upstream", LAST_RELEASE, ...(needsFailpoints ? ["--failpoints"] : []));
  return upstream("etcd", needsFailpoints ? `${LAST_RELEASE}-failpoints` : LAST_RELEASE);
}

function npmRun(script: string, ...args: string[]): void {
  const { status } = spawnSync("npm", ["run", "--silent", script, "--", ...args], {
    cwd: ROOT,
    stdio: "inherit",
  });
  if (status !== 0) fail(`npm run ${script} failed`);
}

/** Returns the directory with `etcd`, `etcdctl` and `etcdutl`. */
function programsFor({ needsFailpoints }: Suite): string {
  if (flags.against !== undefined) return resolve(flags.against);
  if (!needsFailpoints) return join(ROOT, "bin");
  npmRun("build:failpoints");
  const directory = join(ROOT, "dist/failpoints");
  for (const program of ["etcdctl", "etcdutl"] as const) {
    rmSync(join(directory, program), { force: true });
    symlinkSync(ours(program), join(directory, program));
  }
  return directory;
}
