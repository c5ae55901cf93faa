/**
 * `npm run conformance -- [e2e] [common] [robustness]`: runs upstream's test suites, unmodified,
 * against our programs. `dev/tools/conformance/go.mod` pins them.
 * Needs Linux, Go, `unshare` and `ip`.
 *
 *     --run PATTERN       only these tests, as with `go test -run`
 *     --sample            only the tests that CI runs
 *     --count N           repeat each test
 *     --jobs N            run this many tests at a time; some fail on a busy machine
 *     --against DIR       other programs, such as .upstream/3.7.5, or .upstream/3.7.5-failpoints
 *
 * The output of each suite is written to dist/conformance/SUITE.log.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { ours, ROOT, upstream } from "@etcd-ts/harness";
import { fail, log, outputOf, positiveNumber, readFlags } from "../command.ts";
import { TestEvents, type TestResult } from "./results.ts";

interface Suite {
  readonly name: string;
  /** The subtests that are counted instead of the tests. */
  readonly counted?: RegExp;
  readonly env?: NodeJS.ProcessEnv;
  readonly goFlags?: readonly string[];
  readonly needsFailpoints?: boolean;
  /** The tests that CI runs. They must not depend on how fast a program starts. */
  readonly sample?: string;
}

const SUITES: readonly Suite[] = [
  {
    name: "e2e",
    sample:
      "^(TestCtlV3(PutIgnoreLease|MemberAdd|SnapshotStatusBeforeRestore)|TestEtcdPeerCNAuth|.*AheadOfWAL)$",
  },
  { name: "common", goFlags: ["-tags=e2e"], sample: "^(TestAlarm|TestAuthTxn|TestKVGetNoQuorum)$" },
  {
    name: "robustness",
    counted: /\/(Issue\d+|ClusterOfSize\d+)$/,
    // The suite blocks only the responses of a follower. It falls behind once the leader has 512
    // messages in flight, which on a small machine takes longer than the default of 5 s.
    env: { ETCD_RAFT_READ_TIMEOUT: "30s" },
    needsFailpoints: true,
  },
];
const TESTS = "go.etcd.io/etcd/tests/v3";
const LAST_RELEASE = "3.6.14";
const PIN = join(ROOT, "dev/tools/conformance");
const OUT_DIR = join(ROOT, "dist/conformance");

/**
 * A failed test leaves its servers running on fixed ports, after which the suites skip or fail the
 * others. So each test has its own processes and network. One test needs a default route, which is
 * local so that name lookups fail at once.
 */
const ISOLATED = [
  ...(process.getuid?.() === 0 ? [] : ["--user", "--map-root-user"]),
  ...["--net", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-ec"],
  'ip link set lo up; ip address add 192.0.2.1 dev lo; ip route add local default dev lo src 192.0.2.1; "$@"',
  "sh",
];

const { values: flags, positionals } = readFlags({
  allowPositionals: true,
  options: {
    run: { type: "string" },
    sample: { type: "boolean" },
    count: { type: "string", default: "1" },
    jobs: { type: "string", default: "1" },
    against: { type: "string" },
  },
});
const count = positiveNumber("--count", flags.count);
const jobs = positiveNumber("--jobs", flags.jobs);
if (flags.sample && flags.run !== undefined) fail("--sample and --run exclude each other");
const names = SUITES.map(({ name }) => name);
const unknown = positionals.find((name) => !names.includes(name));
if (unknown !== undefined) fail(`${unknown} is not one of ${names.join(", ")}`);

const totals = { pass: 0, fail: 0, skip: 0 };
for (const suite of SUITES) {
  if (positionals.length > 0 && !positionals.includes(suite.name)) continue;
  const pattern = flags.sample ? suite.sample : (flags.run ?? "");
  if (pattern !== undefined) await runSuite(suite, pattern);
}
if (totals.pass + totals.fail + totals.skip === 0) fail("no test matches");
console.log(
  `${totals.pass} passed, ${totals.fail} failed${totals.skip > 0 ? `, ${totals.skip} skipped` : ""}`,
);
process.exitCode = totals.fail > 0 ? 1 : 0;

async function runSuite(suite: Suite, pattern: string): Promise<void> {
  const directory = programsFor(suite);
  const binary = compile(suite, /\d\S+/.exec(outputOf(directory, "./etcd", "--version"))![0]);
  const programs = [`-bin-dir=${directory}`, `-bin-last-release=${lastRelease(suite)}`];
  const [tests = "", ...subtests] = pattern.split("/");
  const listed = outputOf(dirname(binary), binary, `-test.list=${tests || "."}`, ...programs).match(
    /^Test\w+$/gm,
  );
  const queue = Array.from({ length: count }, () => listed ?? []).flat();
  const logPath = join(OUT_DIR, `${suite.name}.log`);
  const failedBefore = totals.fail;
  writeFileSync(logPath, "");
  async function work(): Promise<void> {
    for (let test = queue.shift(); test !== undefined; test = queue.shift()) {
      const args = [`-test.run=${[`^${test}$`, ...subtests].join("/")}`, ...programs];
      appendFileSync(logPath, await runTest(suite, test, binary, args));
    }
  }
  await Promise.all(Array.from({ length: jobs }, work));
  if (totals.fail > failedBefore) log(`see ${logPath}`);
}

/**
 * Returns the executable of the suite, in a directory tree with the files that it expects.
 * Some tests compare what the programs report with `version`.
 */
function compile({ name, goFlags = [] }: Suite, version: string): string {
  const root = join(OUT_DIR, "etcd");
  const binary = join(root, "tests", name);
  rmSync(root, { recursive: true, force: true });
  mkdirSync(dirname(binary), { recursive: true });
  const output = ["-c", "-o", binary, `-ldflags=-X go.etcd.io/etcd/api/v3/version.Version=${version}`];
  outputOf(PIN, "go", "test", ...output, "-vet=off", "-trimpath", ...goFlags, `${TESTS}/${name}`);
  const fileOf = (pin: string, module: string, path: string) =>
    join(JSON.parse(outputOf(pin, "go", "mod", "download", "-json", module)).Dir, path);
  symlinkSync(fileOf(PIN, TESTS, "fixtures"), join(root, "tests", "fixtures"));
  const sample = "etcd.conf.yml.sample";
  symlinkSync(fileOf(join(PIN, "../upstream/3.7.1"), "go.etcd.io/etcd/v3", sample), join(root, sample));
  return binary;
}

/** Prints and counts the results of one top-level test. Returns its output. */
async function runTest(suite: Suite, test: string, binary: string, args: readonly string[]): Promise<string> {
  // Some tests use the default data directory, and all find their files in the parent directory.
  const cwd = mkdtempSync(`${binary}-`);
  const command = ["go", "tool", "test2json", "-t", binary, "-test.v=test2json", "-test.timeout=1h", ...args];
  const go = spawn("unshare", [...ISOLATED, ...command], {
    cwd,
    env: { ...suiteEnvironment(), ...suite.env },
    stdio: ["ignore", "pipe", "inherit"],
  });
  go.on("error", (error) => fail(`cannot run unshare: ${error.message}`));
  const closed = once(go, "close");
  const events = new TestEvents(suite.counted);
  let hasFailed = false;
  const report = ({ name, outcome, seconds }: TestResult) => {
    totals[outcome]++;
    hasFailed ||= outcome === "fail";
    console.log(`${outcome} ${suite.name} ${name} (${seconds.toFixed(1)} s)`);
  };
  let text = "";
  for await (const line of createInterface(go.stdout)) {
    const { output, result } = events.read(line);
    text += output;
    if (result !== undefined) report(result);
  }
  events.unfinished().forEach(report);
  await closed;
  rmSync(cwd, { recursive: true });
  // The exit status also tells whether the test itself has left goroutines behind.
  if (!hasFailed && !/^PASS$/m.test(text)) report({ name: test, outcome: "fail", seconds: 0 });
  return text;
}

/**
 * The suites pass their environment on to the programs, which would read ETCD_ variables as flags.
 * Only the read timeout may be set, for tests that block a follower.
 * With NODE_EXTRA_CA_CERTS, Node 20 parses all root certificates at each start of etcdctl.
 */
function suiteEnvironment(): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(
    ([name]) => !/^(ETCD(?!_RAFT_READ_TIMEOUT$)|NODE_EXTRA_CA_CERTS)/.test(name),
  );
  return { ...Object.fromEntries(inherited), RESULTS_DIR: join(OUT_DIR, "reports") };
}

/** Returns upstream's server of the previous minor version, for mixed clusters and downgrades. */
function lastRelease({ needsFailpoints }: Suite): string {
  npmRun("upstream", LAST_RELEASE, ...(needsFailpoints ? ["--failpoints"] : []));
  return upstream("etcd", needsFailpoints ? `${LAST_RELEASE}-failpoints` : LAST_RELEASE);
}

function npmRun(script: string, ...args: string[]): void {
  outputOf(ROOT, "npm", "run", "--silent", script, "--", ...args);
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
