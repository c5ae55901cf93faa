/**
 * The operations of an administrator on a large database of 3,000-byte values: how long each takes,
 * the latency of 100 puts a second meanwhile, and whether it causes an election. Each runs once, on
 * the leader. The disk must hold one more copy of the database than there are members.
 */

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { upstream } from "@etcd-ts/harness";
import { log } from "../command.ts";
import { Cluster } from "./cluster.ts";
import { generate } from "./load.ts";
import { pacedCallsDuring } from "./paced-calls.ts";
import { keyOf, putMessage, rangeMessage } from "./requests.ts";
import { memoryGroup, programOf, Server } from "./server.ts";
import { type Cell, markdown } from "./table.ts";

export interface LargeDatabaseOptions {
  /** The size of the file, in units of 10^9 bytes. */
  readonly gigabytes: number;
  readonly members: number;
  /** The limit of all voters together, including the kernel's page cache. 0: none. Needs root. */
  readonly memoryMegabytes: number;
  /** The load always runs. Default: all. */
  readonly steps: readonly string[] | undefined;
}

const VALUE_BYTES = 3000;
/** Two records fill a leaf of two pages. */
const FILE_BYTES_PER_KEY = 4130;
const POLL_MS = 200;
const CATCH_UP_MS_MAX = 900_000;

/** In the order in which they run. */
export const LARGE_DATABASE_STEPS: Record<string, (server: Server, keys: number) => Promise<unknown>> = {
  load: (server, keys) =>
    generate(server, { call: "fill", keys, valueBytes: VALUE_BYTES, connections: 16, streams: 16 }),
  restart: async (server) => {
    await server.member.stop("SIGKILL");
    await server.start();
  },
  range: (server) => server.discard("KV/Range", rangeMessage(0, { limit: 100_000 })),
  hashkv: (server) => server.discard("Maintenance/HashKV"),
  compaction: async (server) => {
    const revision = await server.metric("etcd_debugging_mvcc_current_revision");
    await etcdctl(server, "compact", "--physical", String(revision));
  },
  snapshot: (server) => server.discard("Maintenance/Snapshot"),
  learner: catchUp,
  defragmentation: (server) => server.discard("Maintenance/Defragment"),
};

/** Returns a Markdown table. */
export async function measureLargeDatabase(contenders: string[], options: LargeDatabaseOptions) {
  const { gigabytes, members, memoryMegabytes, steps } = options;
  const keys = Math.round((gigabytes * 1e9) / FILE_BYTES_PER_KEY);
  const names = Object.keys(LARGE_DATABASE_STEPS).filter(
    (name) => name === "load" || (steps?.includes(name) ?? (members === 1 || name !== "restart")),
  );
  const lines = names.map((): Cell[][] => []);
  for (const contender of contenders) {
    const group = memoryMegabytes > 0 ? memoryGroup(memoryMegabytes) : undefined;
    const cluster = await Cluster.create(contender, members, { wrapper: group?.wrapper ?? [] });
    try {
      await cluster.start();
      for (const [i, name] of names.entries()) {
        if (name === "compaction") await overwrite(cluster.leader, Math.ceil(keys / 20));
        const line = [name, contender, ...(await measureStep(cluster.leader, name, keys))];
        log(line.join(" | "));
        lines[i]!.push(line);
      }
    } finally {
      await cluster.dispose();
      group?.remove();
    }
  }
  const head = [
    "step",
    "server",
    "seconds",
    "put p99 ms",
    "longest ms",
    "failed puts",
    "elections",
    "anonymous MB",
    "file GB",
  ];
  return markdown(head, lines.flat());
}

/** Gives the compaction something to remove. */
function overwrite(server: Server, keys: number) {
  return LARGE_DATABASE_STEPS.load!(server, keys);
}

async function measureStep(server: Server, name: string, keys: number): Promise<Cell[]> {
  const status = async () => JSON.parse(await etcdctl(server, "endpoint", "status", "-w", "json"))[0].Status;
  const before = await status();
  let seconds = 0;
  let cleanUp: unknown;
  const work = async () => {
    const begin = performance.now();
    cleanUp = await LARGE_DATABASE_STEPS[name]!(server, keys);
    seconds = (performance.now() - begin) / 1000;
  };
  let failed = 0;
  const puts = {
    method: "Put",
    message: putMessage(keys),
    everyMs: 10,
    inFlight: 1000,
    onFailure: () => failed++,
  };
  const latencies =
    name === "restart" ? await work().then(() => []) : await pacedCallsDuring(server, work, puts);
  const at = (share: number) => latencies[Math.ceil(latencies.length * share) - 1]?.toFixed(0) ?? "";
  if (typeof cleanUp === "function") await cleanUp();
  const { raftTerm, dbSize } = await status();
  const elections = name === "restart" ? "" : raftTerm - before.raftTerm;
  return [
    seconds.toFixed(1),
    at(0.99),
    at(1),
    failed,
    elections,
    server.memory().anonymousMb,
    (dbSize / 1e9).toFixed(1),
  ];
}

/** Adds a learner and waits until it serves the last key. Returns a function that removes it. */
async function catchUp(server: Server, keys: number) {
  const flags = ["--initial-cluster-state=existing"];
  const learner = await Server.create("learner", programOf(server.label), { name: "learner", flags });
  const { member } = learner;
  try {
    const added = await etcdctl(
      server,
      "member",
      "add",
      "learner",
      "--learner",
      `--peer-urls=${member.peerUrl}`,
    );
    member.initialCluster = /ETCD_INITIAL_CLUSTER="(.*)"/.exec(added)![1]!;
    member.launch();
    const deadline = performance.now() + CATCH_UP_MS_MAX;
    const get = ["get", String(keyOf(keys - 1)), "--consistency=s", "--keys-only"];
    while (!member.log.includes("ready to serve") || (await etcdctl(learner, ...get)) === "") {
      assert(member.isRunning && performance.now() < deadline, member.log.slice(-2000));
      await sleep(POLL_MS);
    }
    return () =>
      member.dispose().then(() => etcdctl(server, "member", "remove", /Member +(\w+)/.exec(added)![1]!));
  } catch (error) {
    await member.dispose();
    throw error;
  }
}

async function etcdctl(server: Server, ...args: string[]) {
  const flags = [`--endpoints=${server.url}`, "--command-timeout=1h"];
  return (await promisify(execFile)(upstream("etcdctl"), [...flags, ...args])).stdout;
}
