/** Measures the rows, scenarios and costs that `main.ts` describes. */

import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { basename, dirname, join } from "node:path";
import { freePort, ROOT, upstream } from "@etcd-ts/harness";
import { fail, log, positiveNumber, readFlags } from "../command.ts";
import { Cluster } from "./cluster.ts";
import { COST_STEPS, measureCosts } from "./costs.ts";
import { generate } from "./load.ts";
import { type Context, ROWS, type Row, STORES } from "./rows.ts";
import { measureScenario, SCENARIOS } from "./scenarios/index.ts";
import { programOf, Server } from "./server.ts";
import { markdown, type RowResult, type Run, shortTableOf, tableOf } from "./table.ts";

const { values } = readFlags({
  options: {
    costs: { type: "string" },
    rows: { type: "string" },
    seconds: { type: "string" },
    alternations: { type: "string" },
    keys: { type: "string" },
    quick: { type: "boolean", default: false },
    contenders: { type: "string", default: "upstream,ours" },
    "no-write": { type: "boolean", default: false },
  },
});

const contenders = values.contenders.split(",");
const settings = {
  keys: positiveNumber("--keys", values.keys ?? (values.quick ? 20_000 : 1_000_000)),
  alternations: positiveNumber("--alternations", values.alternations ?? (values.quick ? 2 : 5)),
  time: { seconds: positiveNumber("--seconds", values.seconds ?? (values.quick ? 2 : 5)), warmUpSeconds: 1 },
  total: values.quick ? 20_000 : 100_000,
};
const ids = values.rows?.split(",");
const chosen = ids === undefined ? ROWS : ROWS.filter(({ id }) => ids.includes(id));
check();
if (values.costs !== undefined) await runCosts(values.costs);

const results: RowResult[] = [];
const memory: {
  when: string;
  contender: string;
  startSeconds: number | undefined;
  nowMb: number;
  peakMb: number;
}[] = [];
for (const store of new Set(chosen.map((row) => row.store))) {
  await measureStore(
    store,
    chosen.filter((row) => row.store === store),
  );
}
if (results.length > 0) finish();
for (const name of ids?.filter((id) => id in SCENARIOS) ?? []) {
  const sizes = { keys: settings.keys, seconds: settings.time.seconds };
  process.stdout.write(`\n${await measureScenario(name, contenders, settings.alternations, sizes)}\n`);
}

function check() {
  if (contenders.length !== 2) fail("--contenders takes two names");
  const known = [...ROWS.map(({ id }) => id), ...Object.keys(SCENARIOS)];
  const unknown = ids?.find((id) => !known.includes(id));
  if (unknown !== undefined) fail(`there is no row "${unknown}"; the rows are ${known.join(", ")}`);
  for (const path of [...contenders.map(programOf), upstream("benchmark")])
    if (!existsSync(path)) fail(`${path} is missing; "npm run upstream" installs upstream's programs`);
  if (spawnSync("h2load", ["--version"]).error) fail("h2load is missing; Debian has it in nghttp2-client");
}

/**
 * Starts both servers, fills them with the same keys, and runs the rows of this store on them in
 * rounds.
 */
async function measureStore(store: Row["store"], rows: Row[]) {
  const tls = store === "tls" ? await certificate() : undefined;
  const clusters: Cluster[] = [];
  try {
    for (const contender of contenders)
      clusters.push(
        await Cluster.create(
          store === "proxy" ? "ours" : contender,
          store === "three" ? 3 : 1,
          tls && { clientScheme: "https", flags: [...tls.flags, await separateHttpFlag()] },
        ),
      );
    const count = storeSize(store);
    const fills = [];
    for (const [i, cluster] of clusters.entries()) {
      await cluster.start();
      if (store === "proxy") await cluster.startProxy(contenders[i]!);
      const server = cluster.leader;
      if (count > 0) {
        log(`filling ${server.label} with ${count} keys`);
        fills.push(await generate(server, { call: "fill", keys: count, connections: 8, streams: 4 }));
      }
    }
    const servers = clusters.map(({ leader }) => leader);
    if (store === "full") noteMemory("after the load", servers);
    // The first revision of the store is 1. Each txn of the fill adds one.
    const filledRevision = 1 + (fills[0]?.requests ?? 0);
    for (const row of rows)
      results.push(
        await measureRow(row, clusters, { ...settings, keys: count || settings.keys, filledRevision }),
      );
    if (store === "full") await measureRestarts(servers);
  } finally {
    for (const cluster of clusters) await cluster.dispose();
    tls?.dispose();
  }
}

function storeSize(store: Row["store"]) {
  const size = STORES[store];
  return typeof size === "string" ? Number(size) : Math.round(size * settings.keys);
}

async function measureRow(row: Row, clusters: Cluster[], context: Context) {
  const servers = clusters.map((cluster) => cluster[row.at ?? "leader"]);
  const runs = servers.map((): Run[] => []);
  // The tool has no warm-up, so a shorter run comes first.
  if (row.id.includes("tool-")) {
    for (const server of servers) await row.load(server, { ...context, total: context.total / 5 });
  }
  for (let round = 0; round < Math.min(row.alternations ?? Infinity, settings.alternations); round++) {
    for (const [i, server] of servers.entries()) {
      const measured = row.cpuOf ? clusters[i]![row.cpuOf] : clusters[i]!;
      const before = measured.cpuSeconds();
      const run = await row.load(server, context);
      const { requests, perSecond } = run;
      // The CPU time includes some requests of the warm-up that are not in the count. Their number
      // is computed from the rate.
      const counted = row.id.includes("tool-") ? requests : requests + perSecond * context.time.warmUpSeconds;
      runs[i]!.push({
        ...run,
        cpuPer100k: ((measured.cpuSeconds() - before) / counted) * 100_000,
      });
    }
  }
  const result = { ...row, runs };
  log(tableOf(contenders, [result]).split("\n")[2]!);
  return result;
}

/** Memory and duration of a start with the full store, after a clean stop and after a kill. */
async function measureRestarts(servers: Server[]) {
  for (const [signal, when] of [
    ["SIGTERM", "after a clean stop"],
    ["SIGKILL", "after a kill"],
  ] as const) {
    const seconds = [];
    for (const server of servers) {
      await server.member.stop(signal);
      seconds.push(await server.start());
    }
    noteMemory(`after a restart ${when}`, servers, seconds);
  }
}

function noteMemory(when: string, servers: Server[], startSeconds: number[] = []) {
  for (const [i, server] of servers.entries())
    memory.push({ when, contender: server.label, startSeconds: startSeconds[i], ...server.memory() });
}

/** With HTTP on a port of its own, upstream serves gRPC over TLS several times faster. */
async function separateHttpFlag() {
  return `--listen-client-http-urls=https://127.0.0.1:${await freePort()}`;
}

/** A certificate for 127.0.0.1, which upstream generates. */
async function certificate() {
  const maker = await Server.create("certificate", upstream("etcd"), {
    clientScheme: "https" as const,
    flags: ["--auto-tls"],
  });
  await maker.start();
  await maker.member.stop();
  const dir = join(maker.dir, "m1.etcd", "fixtures", "client");
  const flags = [`--cert-file=${join(dir, "cert.pem")}`, `--key-file=${join(dir, "key.pem")}`];
  return { flags, dispose: () => maker.member.dispose() };
}

async function runCosts(list: string) {
  const all = Object.keys(COST_STEPS);
  const steps = list === "all" ? all : list.split(",");
  if (steps.some((step) => !all.includes(step))) fail(`--costs takes all, or some of ${all.join(", ")}`);
  const table = await measureCosts(contenders, steps);
  if (list === "all" && !values["no-write"]) record("costs", table);
  await new Promise((resolve) => process.stdout.write(`\n${table}\n`, resolve));
  process.exit(0);
}

function finish() {
  process.stdout.write(`\n${tableOf(contenders, results)}\n`);
  if (memory.length > 0) process.stdout.write(`\n${memoryTable()}\n`);
  if (values["no-write"]) return;
  writeResults();
  if (chosen === ROWS) record("bench", `${shortTableOf(results)}\n\n${memoryTable()}`);
}

function memoryTable() {
  const head = ["memory and start", "contender", "seconds to ready", "MB now", "MB peak"];
  const lines = memory.map(({ when, contender, startSeconds, nowMb, peakMb }) => [
    when,
    contender,
    startSeconds?.toFixed(2) ?? "",
    nowMb,
    peakMb,
  ]);
  return markdown(head, lines);
}

/** Replaces a marked section of the documentation, if the usual contenders were measured. */
function record(section: string, tables: string) {
  if (values.contenders !== "upstream,ours" || values.quick) return;
  const path = join(ROOT, "docs/reference/benchmarks.md");
  const [begin, end] = [`<!-- ${section}: begin -->`, `<!-- ${section}: end -->`];
  const [before, rest] = readFileSync(path, "utf8").split(begin);
  const after = rest?.split(end)[1];
  if (after === undefined) fail(`${path} has no ${begin} … ${end}`);
  const date = new Date().toISOString().slice(0, 10);
  const versions = `upstream ${basename(dirname(programOf("upstream")))} and Node ${process.versions.node}`;
  const conditions = `Measured on ${date} with ${versions} on ${cpus().length} cores.`;
  writeFileSync(path, `${before}${begin}\n${conditions}\n\n${tables}\n${end}${after}`);
}

function writeResults() {
  const machine = {
    cpus: cpus().length,
    model: cpus()[0]?.model ?? "",
    node: process.version,
    platform: process.platform,
  };
  mkdirSync(join(ROOT, "docs", "bench"), { recursive: true });
  const { keys, alternations, time, total } = settings;
  writeFileSync(
    join(ROOT, "docs", "bench", "results.json"),
    `${JSON.stringify({ machine, contenders: contenders.map((name) => name.split("/").pop()), keys, alternations, ...time, total, results, memory }, null, 2)}\n`,
  );
}
