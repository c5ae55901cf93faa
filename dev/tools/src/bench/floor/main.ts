/**
 * Estimates the floor: what a workload costs a minimal Node program (`member.ts`) that only moves
 * and syncs its bytes. It is written plainly, so it is no strict bound: it copies a large message
 * once more than it must, does not preallocate its log, and lets the database lag behind.
 *
 *     scripts/run dev/tools/src/bench/floor/main.ts [--loads LOAD,...]
 *
 * The loads are idle, light, kubernetes, put-64kb, put-1mb, three-put, range, start and container.
 * The last one needs the permission to create a control group.
 */

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect as connectTcp } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { fail, readFlags } from "../../command.ts";
import { cpuSecondsOf, memoryGroup, memoryOf } from "../server.ts";
import { median } from "../statistics.ts";
import { connect, frame, GET, HEAD_BYTES, PUT, RANGE, send, WATCH } from "./link.ts";

const MEMBER = fileURLToPath(new URL("./member.ts", import.meta.url));
const VALUE_BYTES = 3000;
const LOADS: Record<string, () => Promise<string>> = {
  idle: () => quietCluster(0, 0),
  light: () => quietCluster(45, 45),
  kubernetes: () => quietCluster(15, 10),
  "put-64kb": async () => saturate(await start("tcp"), 65_536, 10, 4),
  "put-1mb": async () => saturate(await start("tcp"), 1_000_000, 4, 2),
  "three-put": async () => saturate((await startThree("tcp"))[0]!, 256, 50, 20),
  range: coldRange,
  start: startCost,
  container,
};
const { values } = readFlags({ options: { loads: { type: "string", default: Object.keys(LOADS).join() } } });
const names = values.loads.split(",");
if (names.some((name) => !(name in LOADS))) fail(`the loads are ${Object.keys(LOADS).join(", ")}`);
const children: ChildProcess[] = [];
const directory = mkdtempSync(join(tmpdir(), "etcd-floor-"));

try {
  for (const name of names) {
    process.stdout.write(`${name}: ${await LOADS[name]!()}\n`);
    for (const child of children.splice(0)) child.kill("SIGKILL");
  }
} finally {
  for (const child of children) child.kill("SIGKILL");
  rmSync(directory, { recursive: true, force: true });
}

async function start(transport: "tls" | "tcp", leaderPort = 0, wrapper: string[] = []) {
  const [program, ...args] = [
    ...wrapper,
    process.execPath,
    ...process.execArgv,
    MEMBER,
    directory,
    transport,
    `${leaderPort}`,
  ];
  const child = spawn(program!, args, { stdio: ["ignore", "pipe", "inherit"] });
  children.push(child);
  const exited = once(child, "exit");
  const port = await Promise.race([once(child.stdout, "data").then(Number), exited.then(() => 0)]);
  if (port === 0) throw new Error("the member exited at its start");
  return { child, exited, pid: child.pid!, port };
}

/** The leader is the first. */
async function startThree(transport: "tls" | "tcp") {
  const leader = await start(transport);
  const members = [leader, await start(transport, leader.port), await start(transport, leader.port)];
  await sleep(1000);
  return members;
}

/** Three members with TLS and a watcher each. The leader gets these many calls per second. */
async function quietCluster(puts: number, gets: number): Promise<string> {
  const members = await startThree("tls");
  for (const { port } of members) connect(port, true, () => {}).write(frame(WATCH));
  await sleep(1000);
  let responses = 0;
  const client = connect(members[0]!.port, true, () => responses++);
  const pace = (perSecond: number, call: Buffer) =>
    perSecond > 0 ? setInterval(() => client.write(call), 1000 / perSecond) : undefined;
  const timers = [pace(puts, frame(PUT, Buffer.alloc(VALUE_BYTES))), pace(gets, frame(GET))];
  await sleep(25_000);
  const before = members.map(({ pid }) => cpuSecondsOf(pid));
  responses = 0;
  await sleep(30_000);
  for (const timer of timers) clearInterval(timer);
  const each = members.map(({ pid }, i) => cpuSecondsOf(pid) - before[i]!);
  const megabytes = median(members.map(({ pid }) => memoryOf(pid).nowMb));
  const percent = (each.reduce((a, b) => a + b) / members.length / 0.3).toFixed(2);
  const seconds = each.map((it) => it.toFixed(2)).join(", ");
  return `${seconds} CPU s per 30 s (mean ${percent} %), ${megabytes} MB, ${responses} responses`;
}

async function saturate(
  { pid, port }: { pid: number; port: number },
  bytes: number,
  connections: number,
  inFlight: number,
  seconds = 5,
): Promise<string> {
  const put = frame(PUT, Buffer.alloc(bytes, 1));
  let responses = 0;
  for (let i = 0; i < connections; i++) {
    const socket = connect(port, false, () => {
      responses++;
      send(socket, put);
    });
    for (let k = 0; k < inFlight; k++) send(socket, put);
  }
  await sleep(1000);
  const before = cpuSecondsOf(pid);
  responses = 0;
  await sleep(seconds * 1000);
  const microseconds = ((cpuSecondsOf(pid) - before) / responses) * 1e6;
  return `${Math.round(responses / seconds)} puts/s, ${Math.round(microseconds)} CPU µs each on the leader`;
}

/** Node and two threads, with no data to read. */
async function startCost(): Promise<string> {
  const seconds = [];
  for (let turn = 0; turn < 5; turn++) {
    const { pid } = await start("tcp");
    await sleep(1000);
    seconds.push(cpuSecondsOf(pid));
  }
  return `${median(seconds)} CPU s`;
}

async function container(): Promise<string> {
  const group = memoryGroup(128);
  let member: Awaited<ReturnType<typeof start>> | undefined;
  try {
    member = await start("tcp", 0, group.wrapper);
    const rate = await saturate(member, 256, 50, 2, 60);
    return `${rate}; ${memoryOf(member.pid).nowMb} MB after 60 s`;
  } catch (error) {
    if (group.kills() === 0) throw error;
    return "killed";
  } finally {
    member?.child.kill("SIGKILL");
    await member?.exited;
    group.remove();
  }
}

/** 100,000 values from the kernel's cache, by a process that has just started. */
async function coldRange(): Promise<string> {
  const keys = 100_000;
  writeFileSync(join(directory, "pages"), Buffer.alloc(keys * 4096, 1), { flush: true });
  const { port } = await start("tcp");
  const request = Buffer.alloc(4);
  request.writeUInt32LE(VALUE_BYTES);
  const beginMs = performance.now();
  const socket = connectTcp(port, "127.0.0.1");
  socket.write(frame(RANGE, request));
  for await (const _ of socket)
    if (socket.bytesRead === HEAD_BYTES + keys * VALUE_BYTES)
      return `${((performance.now() - beginMs) / 1000).toFixed(2)} s`;
  throw new Error("the response is incomplete");
}
