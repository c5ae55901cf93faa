/**
 * How long others wait while one client makes a large request: `node scripts/run.mjs
 * tools/bench/waits [keys] [contenders]`. During each large request, another client gets one key
 * again and again. The table shows its latency. For this server it also shows the longest turn of
 * the event loop and the longest garbage collection.
 */

import { type StdioOptions, spawn } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ROOT, upstream } from "@etcd-ts/harness";
import { positiveNumber, readArguments } from "../command.ts";
import { generate } from "./load.ts";
import { pacedCallsDuring } from "./paced-calls.ts";
import { KEY_BYTES, VALUE_BYTES } from "./requests.ts";
import { programOf, Server } from "./server.ts";
import { type Cell, markdown } from "./table.ts";

const [keysText = "1000000", contendersText = "upstream,ours"] = readArguments();
const KEYS = positiveNumber("keys", keysText);

/** The order matters, because each request changes the store for the next ones. */
const REQUESTS: [title: string, request: (server: Server) => Promise<void>][] = [
  ["nothing", () => sleep(3000)],
  ["range of all keys", (server) => ctl(server, "get", "k", "--prefix")],
  [
    "the last 100 of all keys by value",
    (server) => ctl(server, "get", "k", "--prefix", "--sort-by=VALUE", "--limit=100"),
  ],
  [
    "count at the first revision",
    (server) => ctl(server, "get", "k", "--prefix", "--count-only", "--write-out=fields", "--rev=2"),
  ],
  ["hash of all revisions", (server) => ctl(server, "endpoint", "hashkv")],
  ["snapshot", (server) => ctl(server, "snapshot", "save", join(server.dir, "saved.db"))],
  ["watch from the first revision on", (server) => watchHistory(server)],
  ["delete of all keys", (server) => ctl(server, "del", "k", "--prefix")],
  ["compaction of all that", (server) => compact(server)],
  ["defragmentation", (server) => ctl(server, "defrag")],
];

const lines: Cell[][] = [];
for (const contender of contendersText.split(",")) await measure(contender);
process.stdout.write(
  `${markdown(["beside", "server", "it took s", "gets", "p99 ms", "longest ms", "longest turn ms", "of it collection ms"], lines)}\n`,
);

async function measure(contender: string) {
  const probeFile = join(ROOT, `dist/loop-probe.${process.pid}.json`);
  const probe = new URL("./loop-probe.ts", import.meta.url);
  const env: Record<string, string> =
    contender === "ours" ? { NODE_OPTIONS: `--import=${probe}`, LOOP_PROBE_FILE: probeFile } : {};
  const server = await Server.create(contender, programOf(contender), { env });
  try {
    await server.start();
    await generate(server, { call: "fill", keys: KEYS, connections: 8, streams: 4 });
    for (const [title, send] of REQUESTS) {
      const loop = env.LOOP_PROBE_FILE === undefined ? undefined : () => takeProbe(server, probeFile);
      lines.push([title, contender, ...(await beside(server, send, loop))]);
    }
  } finally {
    await server.member.dispose();
    rmSync(probeFile, { force: true });
  }
}

async function beside(
  server: Server,
  send: (server: Server) => Promise<void>,
  loop?: () => Promise<{ turnMs: number; collectionMs: number }>,
) {
  await loop?.();
  const begin = performance.now();
  const latencies = await pacedCallsDuring(server, () => send(server));
  const seconds = (performance.now() - begin) / 1000;
  const turn = await loop?.();
  return [
    seconds.toFixed(2),
    latencies.length,
    (latencies[Math.floor(latencies.length * 0.99)] ?? 0).toFixed(2),
    (latencies.at(-1) ?? 0).toFixed(2),
    turn?.turnMs.toFixed(1) ?? "",
    turn?.collectionMs.toFixed(1) ?? "",
  ];
}

async function takeProbe(server: Server, file: string) {
  rmSync(file, { force: true });
  process.kill(server.member.pid, "SIGUSR2");
  while (!existsSync(file) || readFileSync(file).length === 0) await sleep(5);
  return JSON.parse(readFileSync(file, "utf8"));
}

/** etcdctl's output is dropped. */
function ctl(server: Server, ...args: string[]) {
  const child = etcdctl(server, ["ignore", "ignore", "pipe"], args);
  let text = "";
  child.stderr!.on("data", (data) => {
    text += data;
  });
  return new Promise<void>((resolve, reject) => {
    child.once("close", (code) => (code === 0 ? resolve() : reject(new Error(`${args.join(" ")}: ${text}`))));
  });
}

/** Waits until all events are delivered. */
async function watchHistory(server: Server) {
  const args = ["watch", "k", "--prefix", "--rev=1", "--write-out=protobuf"];
  const child = etcdctl(server, ["ignore", "pipe", "ignore"], args);
  let bytes = 0;
  for await (const data of child.stdout!) {
    bytes += data.length;
    if (bytes >= KEYS * (KEY_BYTES + VALUE_BYTES)) break;
  }
  child.kill("SIGKILL");
}

function etcdctl(server: Server, stdio: StdioOptions, args: string[]) {
  const common = [`--endpoints=${server.url}`, "--command-timeout=120s"];
  return spawn(upstream("etcdctl"), [...common, ...args], { stdio });
}

async function compact(server: Server) {
  const revision = 2 + Math.ceil(KEYS / 50);
  await ctl(server, "compact", String(revision), "--physical");
}
