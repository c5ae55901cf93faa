/**
 * The memory of a member with idle watchers, with watchers that do not read, or during a snapshot:
 * `scripts/run dev/tools/src/bench/watch-memory.ts [idle|unread|snapshot] [program] [--puts]`.
 * With `--puts`, a client writes during the snapshot.
 */

import { spawn } from "node:child_process";
import { statSync } from "node:fs";
import { join } from "node:path";
import { ours, upstream } from "@etcd-ts/harness";
import WebSocket from "ws";
import { fail, readFlags } from "../command.ts";
import { generate, generateInBackground, watchersOn } from "./load.ts";
import { keyOf } from "./requests.ts";
import { Server } from "./server.ts";

const { values, positionals } = readFlags({ allowPositionals: true, options: { puts: { type: "boolean" } } });
const [what = "idle", program = ours("etcd")] = positionals;
const measure = { idle, unread, snapshot }[what] ?? fail("the measurements are idle, unread and snapshot");
const MB = 1_000_000;
const INSPECTOR = "http://127.0.0.1:9229";
/** With 256 bytes each. */
const KEYS_OF_GB = 3_200_000;

const server = await Server.create("server", program);
await server.start();
try {
  await measure();
} finally {
  await server.member.dispose();
}

async function idle() {
  const watchers = 1_000_000;
  await watched(1000, 10);
  const before = await settled();
  const waiting = await watchersOn(server, { watchers, connections: 20, streams: 50 });
  const after = await settled();
  console.log(
    `${Math.round(((after - before) * MB) / watchers)} bytes a watch: ${before} MB before, ${after} MB after`,
  );
  await waiting.stop();
}

async function unread() {
  const seconds = 10;
  const puts = { call: "put", streams: 4, seconds, warmUpSeconds: 0 };
  await generate(server, puts);
  const before = server.memory().peakMb;
  const watchers = await watchersOn(server, {
    watchers: 10_000,
    connections: 100,
    streams: 10,
    key: keyOf(0).toString(),
    reads: false,
  });
  watchers.stopReading();
  let bytes = 0;
  while (bytes < 1000 * MB) bytes += (await generate(server, puts)).requests * 300;
  const { nowMb, peakMb } = server.memory();
  console.log(
    `${before} MB at the peak without, ${peakMb} MB with them (${nowMb} MB now), ${Math.round(bytes / MB)} MB of events`,
  );
  await watchers.stop();
}

async function snapshot() {
  await generate(server, { call: "fill", keys: KEYS_OF_GB, connections: 8, streams: 4 });
  const before = await settled();
  const stop = values.puts ? generateInBackground(server, { call: "put", keys: 1000 }) : () => {};
  let peak = before;
  const timer = setInterval(() => {
    peak = Math.max(peak, server.memory().nowMb);
  }, 20);
  const begin = performance.now();
  const target = join(server.dir, "snapshot.db");
  const args = [`--endpoints=${server.url}`, "snapshot", "save", target];
  const child = spawn(upstream("etcdctl"), args, { stdio: "ignore" });
  const code = await new Promise((resolve) => child.once("close", resolve));
  const seconds = (performance.now() - begin) / 1000;
  clearInterval(timer);
  stop();
  const size = code === 0 ? Math.round(statSync(target).size / MB) : 0;
  console.log(`${size} MB in ${seconds.toFixed(2)} s; ${before} MB before, ${peak} MB at the peak`);
}

/**
 * Opens and closes some watches first, so that the memory for code that they load is not counted.
 */
async function watched(watchers: number, connections: number) {
  await (await watchersOn(server, { watchers, connections })).stop();
}

/**
 * Resident megabytes after a garbage collection. A program without an inspector is measured as it
 * is.
 */
async function settled() {
  if (program.endsWith(".js") || program === ours("etcd")) await collectGarbage();
  return server.memory().nowMb;
}

async function collectGarbage() {
  process.kill(server.member.pid, "SIGUSR1");
  let pages: { webSocketDebuggerUrl: string }[] | undefined;
  while (pages === undefined) {
    await new Promise((resolve) => setTimeout(resolve, 200));
    pages = await fetch(`${INSPECTOR}/json/list`).then(
      (response) => response.json() as Promise<typeof pages>,
      () => undefined,
    );
  }
  const socket = new WebSocket(pages[0]!.webSocketDebuggerUrl);
  await new Promise((resolve) => socket.once("open", resolve));
  for (let id = 1; id <= 2; id++) {
    socket.send(JSON.stringify({ id, method: "HeapProfiler.collectGarbage" }));
    await new Promise((resolve) => socket.once("message", resolve));
  }
  socket.close();
  await new Promise((resolve) => setTimeout(resolve, 500));
}
