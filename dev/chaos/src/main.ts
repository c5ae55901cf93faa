/** `npm run chaos`: the command line, and the namespaces that contain a run. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { ours, upstream, withoutS3, withoutUpstream } from "@etcd-ts/harness";
import { PATHS } from "./applications/paths.ts";
import { runApplications } from "./applications/run.ts";
import { FAULTS } from "./faults.ts";
import { runChaos } from "./run.ts";

const USAGE = `Usage: npm run chaos -- [OPTIONS] [-- SERVER FLAGS]

Runs a cluster with mutual TLS, users and DNS names under load and faults, and
checks its history. Needs Linux, root, ip, nft, dnsmasq and strace.

  --workload NAME  requests (default): single requests to each member; or
                   applications: locks, elections, caches and more on our client
  --paths LIST     how the applications reach the cluster; default: all of
                   ${Object.keys(PATHS).join(", ")}
  --members N      3 (default) or 5
  --programs LIST  ours (default), upstream, or paths; ours,upstream is mixed
  --leader NAME    the one of the programs that leads when a round begins
  --minutes N      default 5; each fault is injected at least once
  --seed N         determines the faults
  --restores N     back up to S3, which has outages; finally destroy all members,
                   and restore N random revisions
  --faults LIST    default: all of
${Object.keys(FAULTS).join("\n").replace(/^/gm, " ".repeat(21))}`;

const options = readOptions();
const directory = process.env.ETCD_CHAOS_DIRECTORY;
if (directory === undefined) process.exit(runInNamespaces());

// The first process of a PID namespace ignores signals for which it has no handler.
process.on("SIGINT", () => process.exit(130));
print(`seed ${options.seed}`);
const run = options.workload === "applications" ? runApplications : runChaos;
const violations = await run({ ...options, directory, print });
for (const violation of violations.slice(0, 20)) print(`VIOLATION: ${violation}`);
print(`${violations.length} violations`);
process.exit(violations.length === 0 ? 0 : 1);

/** No process, mount, address or firewall rule of the run is visible outside, or outlives it. */
function runInNamespaces(): number {
  if (process.platform !== "linux" || process.getuid?.() !== 0)
    fail("network namespaces need Linux and root");
  for (const tool of ["unshare", "ip", "nft", "dnsmasq", "strace"])
    if (spawnSync(tool, ["--help"]).error !== undefined) fail(`${tool} is not installed`);
  const directory = mkdtempSync(join(tmpdir(), "etcd-chaos-"));
  const namespaces = ["--net", "--mount", "--pid", "--mount-proc", "--kill-child"];
  const env = { ...process.env, ETCD_CHAOS_DIRECTORY: directory };
  const { status } = spawnSync(
    "unshare",
    [...namespaces, process.execPath, ...process.execArgv, ...process.argv.slice(1)],
    { stdio: "inherit", env },
  );
  if (status === 0) rmSync(directory, { recursive: true });
  else print(`The members' logs are in ${directory}`);
  return status ?? 1;
}

function readOptions() {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: {
        help: { type: "boolean" },
        workload: { type: "string", default: "requests" },
        paths: { type: "string" },
        members: { type: "string", default: "3" },
        programs: { type: "string", default: "ours" },
        leader: { type: "string" },
        minutes: { type: "string", default: "5" },
        seed: { type: "string", default: String(Date.now() % 1_000_000) },
        restores: { type: "string", default: "0" },
        faults: { type: "string", default: Object.keys(FAULTS).join() },
      },
    });
    if (values.help) {
      print(USAGE);
      process.exit(0);
    }
    const [members, minutes, seed] = [Number(values.members), Number(values.minutes), Number(values.seed)];
    if (members !== 3 && members !== 5) fail("--members must be 3 or 5");
    if (!(minutes >= 0 && seed >= 0)) fail("--minutes and --seed must be numbers");
    const restores = Number(values.restores);
    if (!(Number.isInteger(restores) && restores >= 0)) fail("--restores must be a number");
    const missing = restores > 0 && (withoutS3() || withoutUpstream("etcd", "etcdutl"));
    if (missing) fail(missing);
    const faults = values.faults.split(",");
    for (const name of faults) if (!Object.hasOwn(FAULTS, name)) fail(`unknown fault "${name}"`);
    const { workload } = values;
    if (workload !== "requests" && workload !== "applications") fail(`unknown workload "${workload}"`);
    if (workload === "requests" && values.paths !== undefined) fail("--paths needs --workload applications");
    if (workload === "applications" && restores > 0) fail("--restores needs --workload requests");
    const paths = values.paths?.split(",") ?? (workload === "applications" ? Object.keys(PATHS) : []);
    for (const name of paths) if (!Object.hasOwn(PATHS, name)) fail(`unknown path "${name}"`);
    if (paths.includes("upstream-proxy")) pathOf("upstream");
    const files = values.programs.split(",").map(pathOf);
    const programs = Array.from({ length: members }, (_, i) => files[i % files.length]!);
    const leader = values.leader === undefined ? undefined : pathOf(values.leader);
    if (leader !== undefined && !programs.includes(leader)) fail("--leader must be one of --programs");
    if (leader !== undefined && workload !== "requests") fail("--leader needs --workload requests");
    return {
      workload,
      leader,
      paths,
      programs,
      faults,
      seed,
      restores,
      durationMs: minutes * 60_000,
      flags: positionals,
    };
  } catch (error) {
    return fail((error as Error).message);
  }
}

function pathOf(program: string): string {
  const path = { ours: ours("etcd"), upstream: upstream("etcd") }[program] ?? resolve(program);
  return existsSync(path) ? path : fail(`${path} does not exist`);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function fail(message: string): never {
  process.stderr.write(`chaos: ${message} (see --help)\n`);
  process.exit(2);
}
