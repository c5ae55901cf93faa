/**
 * `npm run bench -- --nodes 5000,25000`: the modeled load of a Kubernetes cluster of each size, on
 * each contender in turn. Prints a line for each phase, and a line of JSON for each run at the end.
 *
 *     --nodes N,…              the sizes; a contender whose run was stopped skips the larger ones
 *     --contenders A,…         upstream, ours, or the path of an etcd; in A+B the last member runs B
 *                              (upstream,ours)
 *     --members N              (1)
 *     --api-servers N          (2)
 *     --pod-bytes N            at most 16000 (15000)
 *     --phases P,…             (steady,compact,list,stream,hash,snapshot,defrag,restart); with three
 *                              members also absence, and after it rolling
 *     --absence-seconds S      how long a follower is away before it catches up (300)
 *     --history-seconds S      the period of the compactions (300)
 *     --retain-seconds S       the history that a compaction leaves (one period)
 *     --compactions N          in the phase "compact", with steady phases between them (3)
 *     --list-seconds S         the period of each API server's list; 0 turns it off (300)
 *     --no-tls                 for clients and peers
 *     --directory PATH         the parent of the data directories (the temporary directory)
 *     --memory-megabytes N     the limit of each member with its page cache; needs a control group
 *     --server-flag=--FLAG     for every member; can be repeated
 *     --limit-ms MS            the highest p99 that holds; a lag of 30 times as much stops the run (1000)
 *     --timeout-seconds S      a longer operation stops the run (600)
 *     --results FILE           each run's JSON is appended (docs/bench/large-cluster.jsonl)
 *     --no-write               appends nothing
 *
 * "load" creates the objects, and "watches" checks the events at the end; neither is judged by its
 * latency. "generator" is the load's own cores, and "anon MB" a member's peak anonymous memory.
 *
 * The first steady phase lasts until the first compaction, for the period plus the retained time.
 * "list" reads everything in pages, and "stream" by RangeStream if the server has it. "restart"
 * kills a member, and holds if it returns without having lost a write. With several members, a cell
 * has a figure for each, and the first does the maintenance. "read MB" counts the system calls on
 * files and sockets, and "disk MB" what the page cache lacked. "?" is unknown.
 */
import { appendFileSync, existsSync, mkdirSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { fail, log, positiveNumber, readFlags } from "../../command.ts";
import { memoryGroup, programOf } from "../server.ts";
import {
  CLUSTER_PHASES,
  type MemberResult,
  measureRun,
  PHASES,
  type PhaseResult,
  programsOf,
  type RunOptions,
  type RunResult,
} from "./phases.ts";
import { VALUE_BYTES_MAX } from "./resource.ts";
import { STAMP_BYTES } from "./watch-checker.ts";

const TMPFS_MAGIC = 0x01021994;

const COLUMNS: Record<string, (result: PhaseResult) => string> = {
  seconds: ({ seconds }) => seconds.toFixed(1),
  "writes/s": ({ writesPerSecond }) => writesPerSecond.toFixed(0),
  "write p99": ({ writeP99Ms }) => writeP99Ms?.toFixed(0) ?? "?",
  "event p99": ({ eventP99Ms }) => eventP99Ms?.toFixed(0) ?? "?",
  failed: ({ failedWrites }) => String(failedWrites),
  generator: ({ generatorCores }) => generatorCores.toFixed(2),
};
const MEMBER_COLUMNS: Record<string, [figure: keyof MemberResult, decimals: number]> = {
  cores: ["cores", 2],
  "main thread": ["mainThreadCores", 2],
  "anon MB": ["anonymousMb", 0],
  "file MB": ["fileMb", 0],
  "read MB": ["readMb", 0],
  "disk MB": ["diskReadMb", 0],
};

const { values } = readFlags({
  options: {
    nodes: { type: "string", default: "" },
    contenders: { type: "string", default: "upstream,ours" },
    members: { type: "string", default: "1" },
    "api-servers": { type: "string", default: "2" },
    "pod-bytes": { type: "string", default: "15000" },
    phases: { type: "string", default: PHASES.join() },
    "absence-seconds": { type: "string", default: "300" },
    "history-seconds": { type: "string", default: "300" },
    "retain-seconds": { type: "string" },
    compactions: { type: "string", default: "3" },
    "list-seconds": { type: "string", default: "300" },
    "no-tls": { type: "boolean", default: false },
    directory: { type: "string", default: tmpdir() },
    "memory-megabytes": { type: "string", default: "0" },
    "server-flag": { type: "string", multiple: true, default: [] },
    "limit-ms": { type: "string", default: "1000" },
    "timeout-seconds": { type: "string", default: "600" },
    results: { type: "string", default: join(ROOT, "docs/bench/large-cluster.jsonl") },
    "no-write": { type: "boolean", default: false },
  },
});

const sizes = values.nodes.split(",").map((size) => count("--nodes", size));
const contenders = values.contenders.split(",");
const historySeconds = positiveNumber("--history-seconds", values["history-seconds"]);
const phases = [...PHASES, ...(Number(values.members) >= 3 ? CLUSTER_PHASES : [])];
const settings: Omit<RunOptions, "nodes"> = {
  members: count("--members", values.members),
  apiServers: count("--api-servers", values["api-servers"]),
  podBytes: count("--pod-bytes", values["pod-bytes"]),
  phases: values.phases
    .split(",")
    .map((name) => phases.find((phase) => phase === name) ?? fail(`the phases are ${phases.join(", ")}`)),
  absenceSeconds: positiveNumber("--absence-seconds", values["absence-seconds"]),
  historySeconds,
  retainSeconds: positiveNumber("--retain-seconds", values["retain-seconds"] ?? historySeconds),
  compactions: count("--compactions", values.compactions),
  listSeconds: values["list-seconds"] === "0" ? 0 : positiveNumber("--list-seconds", values["list-seconds"]),
  tls: !values["no-tls"],
  directory: values.directory,
  memoryMegabytes:
    values["memory-megabytes"] === "0" ? 0 : count("--memory-megabytes", values["memory-megabytes"]),
  serverFlags: values["server-flag"],
  limitMs: positiveNumber("--limit-ms", values["limit-ms"]),
  timeoutSeconds: positiveNumber("--timeout-seconds", values["timeout-seconds"]),
};
check();
// The default action of a signal would skip the exit handlers, which remove the members.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => process.exit(1));

const runs: RunResult[] = [];
for (const nodes of sizes) {
  for (const contender of contenders) {
    if (runs.some((run) => run.contender === contender && run.isStopped && run.options.nodes < nodes))
      log(`skipping ${contender} at ${nodes} nodes, because a smaller run was stopped`);
    else runs.push(await measure(contender, nodes));
  }
}
console.log(`\n${runs.map((run) => JSON.stringify(run)).join("\n")}`);

function count(what: string, text: string) {
  const value = positiveNumber(what, text);
  return Number.isInteger(value) ? value : fail(`${what} must be an integer`);
}

function check() {
  const { podBytes, directory, memoryMegabytes } = settings;
  if (podBytes < STAMP_BYTES || podBytes > VALUE_BYTES_MAX)
    fail(`--pod-bytes must be from ${STAMP_BYTES} to ${VALUE_BYTES_MAX}`);
  for (const path of [...contenders.flatMap((each) => programsOf(each, 2)).map(programOf), directory])
    if (!existsSync(path)) fail(`${path} is missing`);
  if (memoryMegabytes === 0) return;
  if (statfsSync(directory).type === TMPFS_MAGIC)
    fail("--memory-megabytes needs a --directory on a disk, because files on tmpfs count as memory");
  try {
    memoryGroup(memoryMegabytes).remove();
  } catch (error) {
    fail(`--memory-megabytes cannot create a control group: ${(error as Error).message}`);
  }
}

async function measure(contender: string, nodes: number) {
  const title = `${contender}, ${nodes} nodes`;
  console.log(`\n${title}`);
  const run = await measureRun(contender, { nodes, ...settings }, printPhase);
  if (!run.hasRangeStream) console.log("The server has no RangeStream, so all lists were paged.");
  console.log(`${title}: ${verdict(run.holds)}`);
  if (!values["no-write"]) {
    mkdirSync(dirname(values.results), { recursive: true });
    appendFileSync(values.results, `${JSON.stringify(run)}\n`);
  }
  return run;
}

function printPhase(result: PhaseResult) {
  const cells = Object.entries(COLUMNS).map(([head, cellOf]) => ({ head, cell: cellOf(result), width: 0 }));
  for (const [head, [figure, decimals]] of Object.entries(MEMBER_COLUMNS)) {
    const cell = result.members.map((member) => member[figure]?.toFixed(decimals) ?? "?").join("/");
    cells.push({ head, cell, width: 6 * result.members.length - 1 });
  }
  const line = (part: "head" | "cell") =>
    cells.map((column) => column[part].padStart(Math.max(column.head.length, column.width))).join("  ");
  if (result.phase === "load") console.log(`${"phase".padEnd(8)} ${line("head")}`);
  console.log(`${result.phase.padEnd(8)} ${line("cell")}  ${verdict(result.holds)}`);
  const lists = result.listSeconds.map((seconds) => `${seconds.toFixed(1)} s`);
  if (lists.length > 0) console.log(`  periodic lists: ${lists.join(", ")}`);
  if (result.traffic !== undefined) {
    const { walBytes, sentBytes, snapshots } = result.traffic;
    const [written, sent] = [walBytes, sentBytes].map((bytes) => (bytes / 2 ** 20).toFixed(0));
    console.log(`  the leader wrote ${written} MB to its WAL, and sent ${sent} MB; snapshots: ${snapshots}`);
  }
  for (const error of result.errors) console.log(`  ${error}`);
}

function verdict(holds: boolean) {
  return holds ? "holds" : "does not hold";
}
