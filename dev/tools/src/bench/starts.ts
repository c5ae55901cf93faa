/**
 * Starts with a full store, of this server and upstream in turns. It measures the time from the
 * start of the process to its first linearizable read: after a clean stop, after a kill -9 during
 * puts, and without the index checkpoint. It also measures the memory after the load, after each
 * start and some seconds later. Then it compares a key with many revisions to a key with one: get,
 * put and compaction. Prints tables of medians.
 *
 *     scripts/run dev/tools/src/bench/starts.ts [--keys 1000000] [--turns 3] [--load-seconds 5]
 *                                   [--revisions 1000000] [--contenders upstream,ours]
 */

import { execFile } from "node:child_process";
import { rmSync } from "node:fs";
import { connect } from "node:http2";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { upstream } from "@etcd-ts/harness";
import { log, readFlags } from "../command.ts";
import { generate, generateInBackground } from "./load.ts";
import { framed, getMessage } from "./requests.ts";
import { programOf, Server } from "./server.ts";
import { median } from "./statistics.ts";
import { type Cell, markdown } from "./table.ts";

const { values } = readFlags({
  options: {
    keys: { type: "string", default: "1000000" },
    turns: { type: "string", default: "3" },
    "load-seconds": { type: "string", default: "5" },
    revisions: { type: "string", default: "1000000" },
    contenders: { type: "string", default: "upstream,ours" },
  },
});

const LATER_MS = 8000;
const RETRY_MS = 2;

const keys = Number(values.keys);

const rows = new Map<string, Record<string, number>[]>();
const servers: Server[] = [];
try {
  for (const name of values.contenders.split(",")) servers.push(await Server.create(name, programOf(name)));
  for (const server of servers) {
    await server.start();
    await generate(server, { call: "fill", keys, connections: 8, streams: 4 });
    note(server, "after the load", { ...server.memory() });
  }
  for (let turn = 0; turn < Number(values.turns); turn++) {
    for (const server of servers) await cleanStop(server);
    for (const server of servers) await killUnderLoad(server);
    for (const server of servers) await withoutCheckpoint(server);
  }
} finally {
  for (const server of servers) await server.member.dispose();
}
print();
if (Number(values.revisions) > 0) {
  const lines: Cell[][] = [];
  for (const name of values.contenders.split(",")) await manyRevisions(name, lines);
  const heads = ["server", "key with", "gets/s", "p99 ms", "puts/s", "p99 ms", "compaction ms"];
  process.stdout.write(`\n${markdown(heads, lines)}\n`);
}

async function cleanStop(server: Server) {
  const begin = performance.now();
  await server.member.stop("SIGTERM");
  const stopMs = performance.now() - begin;
  note(server, "clean stop", { stopMs, ...(await startToRead(server)) });
}

async function killUnderLoad(server: Server) {
  const end = generateInBackground(server, { call: "put", keys });
  await sleep(Number(values["load-seconds"]) * 1000);
  await server.member.stop("SIGKILL");
  end();
  note(server, "kill -9 under load", await startToRead(server));
}

/** Like the first start with another program's directory. */
async function withoutCheckpoint(server: Server) {
  await server.member.stop("SIGTERM");
  rmSync(join(server.dir, "m1.etcd", "member", "index-checkpoint"), { force: true });
  note(server, "no checkpoint", await startToRead(server));
}

async function manyRevisions(name: string, lines: Cell[][]) {
  const server = await Server.create(name, programOf(name));
  const load = { keys: 1, connections: 4, streams: 4, seconds: 2 };
  try {
    await server.start();
    let revision =
      1 + (await generate(server, { ...load, call: "put", warmUpSeconds: 0, seconds: 0.1 })).requests;
    await compaction(server, revision - 1);
    for (const revisions of [1, Number(values.revisions)]) {
      while (revision < revisions) {
        const puts = { ...load, call: "put", connections: 50, streams: 20, warmUpSeconds: 0 };
        revision += (await generate(server, puts)).requests;
      }
      const gets = await generate(server, { ...load, call: "get" });
      const puts = await generate(server, { ...load, call: "put" });
      revision += puts.requests;
      const compactMs = await compaction(server, revision - 1);
      lines.push([
        name,
        `${revisions} revisions`,
        Math.round(gets.perSecond),
        gets.p99Ms.toFixed(2),
        Math.round(puts.perSecond),
        puts.p99Ms.toFixed(2),
        Math.round(compactMs),
      ]);
    }
  } finally {
    await server.member.dispose();
  }
}

/** Waits until the records are removed. */
async function compaction(server: Server, revision: number) {
  const begin = performance.now();
  const args = [
    `--endpoints=${server.url}`,
    "--command-timeout=60s",
    "compact",
    "--physical",
    String(revision),
  ];
  await promisify(execFile)(upstream("etcdctl"), args);
  return performance.now() - begin;
}

async function startToRead(server: Server) {
  const begin = performance.now();
  const ready = server.start();
  const failed = ready.then(
    () => new Promise(() => {}),
    (error) => Promise.reject(error),
  );
  await Promise.race([firstRead(server), failed]);
  const readMs = performance.now() - begin;
  const cpuMs = server.cpuSeconds() * 1000;
  await ready;
  const { peakMb } = server.memory();
  await sleep(LATER_MS);
  const later = server.memory();
  log(
    `${server.label}: first read after ${Math.round(readMs)} ms, ${peakMb} MB; later ${later.nowMb} MB, peak ${later.peakMb}`,
  );
  return { readMs, cpuMs, atReadMb: peakMb, laterMb: later.nowMb, peakMb: later.peakMb };
}

async function firstRead(server: Server) {
  while (!(await responds(server))) await sleep(RETRY_MS);
}

function responds({ url }: Server) {
  return new Promise((resolve) => {
    const session = connect(url);
    const end = (completed: boolean) => {
      session.destroy();
      resolve(completed);
    };
    session.once("error", () => end(false));
    const call = session.request({
      ":method": "POST",
      ":path": "/etcdserverpb.KV/Range",
      "content-type": "application/grpc",
      te: "trailers",
    });
    let bytes = 0;
    let status: unknown;
    call.on("error", () => end(false));
    call.on("response", (headers) => {
      status = headers["grpc-status"];
    });
    call.on("trailers", (headers) => {
      status = headers["grpc-status"];
    });
    call.on("data", (data) => {
      bytes += data.length;
    });
    call.on("end", () => end(status === "0" && bytes > 0));
    call.end(framed(getMessage(keys >> 1)));
  });
}

function note(server: Server, when: string, figures: Record<string, number>) {
  const key = `${when}|${server.label}`;
  if (!rows.has(key)) rows.set(key, []);
  rows.get(key)!.push(figures);
}

function print() {
  const names = ["readMs", "cpuMs", "stopMs", "atReadMb", "laterMb", "nowMb", "peakMb"];
  const lines = [...rows].map(([key, runs]) => {
    const cells = names.map((name) => {
      const known = runs.map((run) => run[name]).filter((value) => value !== undefined);
      return known.length === 0 ? "" : Math.round(median(known));
    });
    return [...key.split("|"), runs.length, ...cells];
  });
  process.stdout.write(`${markdown(["when", "server", "turns", ...names], lines)}\n`);
}
