/**
 * Three ways to make load: this project's generator, h2load with one body, and upstream's
 * `benchmark`. Each returns {requests, perSecond, p50Ms?, p99Ms?}. A run with errors throws,
 * because it measures nothing.
 */

import { execFile, spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { upstream } from "@etcd-ts/harness";
import { framed } from "./requests.ts";
import type { Server } from "./server.ts";

const HERE = dirname(fileURLToPath(import.meta.url));
const GENERATOR = join(HERE, "generator.ts");
const WATCHERS = join(HERE, "watchers.ts");
const POLL_MS = 50;
const run = promisify(execFile);

const DEFAULTS = {
  keys: 1,
  connections: 50,
  streams: 20,
  warmUpSeconds: 1,
  seconds: 5,
  limit: 0,
  revision: 0,
  ratePerSecond: 0,
};

/** Described in `generator.ts`. */
export type GeneratorOptions = typeof DEFAULTS & {
  url: string;
  call: string;
  valueBytes?: number;
};

export type LoadOptions = Partial<GeneratorOptions>;

export interface LoadResult {
  readonly requests: number;
  readonly perSecond: number;
  readonly p99Ms?: number;
  /** The rate as a fraction of the rate without a competing load. */
  readonly share?: number;
}

export interface GeneratorResult extends LoadResult {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

export async function generate(server: Server, options: LoadOptions): Promise<GeneratorResult> {
  const { stdout } = await run(process.execPath, [
    ...process.execArgv,
    GENERATOR,
    JSON.stringify({ ...DEFAULTS, url: server.url, ...options }),
  ]);
  const result = JSON.parse(stdout);
  if (result.errors > 0 || result.requests === 0)
    throw new Error(`${options.call} on ${server.label}: ${stdout}`);
  return result;
}

/** Makes load during another measurement. Returns a function that ends it. */
export function generateInBackground(server: Server, options: LoadOptions) {
  const all = { ...DEFAULTS, url: server.url, ...options, warmUpSeconds: 0, seconds: 3600 };
  const child = spawn(process.execPath, [...process.execArgv, GENERATOR, JSON.stringify(all)], {
    stdio: "ignore",
  });
  return () => child.kill("SIGKILL");
}

export async function h2load(
  server: Server,
  method: string,
  message: Buffer,
  { seconds = 5, warmUpSeconds = 1, connections = 50, streams = 20, ratePerSecond = 0 },
) {
  const body = join(server.dir, `${method}.body`);
  writeFileSync(body, framed(message));
  const headers = ["-H", "content-type: application/grpc", "-H", "te: trailers"];
  const time = ["-D", String(seconds), `--warm-up-time=${warmUpSeconds}`];
  const shape = ["-c", String(connections), "-m", String(streams), "-t", "1"];
  if (ratePerSecond > 0) shape.push(`--rps=${ratePerSecond}`);
  const { stdout } = await run("h2load", [
    ...shape,
    ...time,
    ...headers,
    "-d",
    body,
    `${server.url}/etcdserverpb.KV/${method}`,
  ]);
  const [, total, failed] = /requests: (\d+) total.*?(\d+) failed/.exec(stdout) ?? [];
  const [, perSecond] = /finished in [\d.]+m?s, ([\d.]+) req\/s/.exec(stdout) ?? [];
  if (total === undefined || Number(failed) > 0 || Number(total) === 0)
    throw new Error(`h2load on ${server.label}:\n${stdout}`);
  return { requests: Number(total), perSecond: Number(perSecond) };
}

export async function benchmarkTool(server: Server, args: string[]) {
  const parts = await reportsOfTool(server, args);
  return {
    requests: sum(parts.map((part) => part.requests)),
    perSecond: sum(parts.map((part) => part.perSecond)),
    ...(parts.length === 1 && parts[0]!.p99Ms !== undefined && { p99Ms: parts[0]!.p99Ms }),
  };
}

/** The last report of the tool: the events that its clients have received. */
export async function benchmarkWatch(server: Server, args: string[]) {
  return (await reportsOfTool(server, args)).at(-1)!;
}

/** Returns one entry for each report that the tool prints. */
async function reportsOfTool(server: Server, args: string[]) {
  const common = [`--endpoints=${server.url}`, "--precise"];
  const { stdout } = await run(upstream("benchmark"), [...common, ...args], { maxBuffer: 1 << 26 });
  const parts = stdout.split("Summary:").slice(1);
  if (parts.length === 0 || /Error distribution/.test(stdout))
    throw new Error(`benchmark on ${server.label}:\n${stdout.slice(-500)}`);
  return parts.map((part) => {
    const p99 = /99% in ([\d.]+) secs/.exec(part);
    return {
      requests: sum([...part.matchAll(/\[(\d+)\]\s+\|/g)].map((match) => Number(match[1]))),
      perSecond: Number(/Requests\/sec:\s+([\d.]+)/.exec(part)![1]),
      ...(p99 && { p99Ms: Number(p99[1]) * 1000 }),
    };
  });
}

/**
 * Starts watchers in their own process. Resolves when the server has all of them. `stop` resolves
 * when the server has removed them.
 */
export async function watchersOn(
  server: Server,
  options: { watchers: number; connections?: number; streams?: number; key?: string },
) {
  const before = await server.metric("etcd_debugging_mvcc_watcher_total");
  const all = { url: server.url, connections: 50, streams: 1, ...options };
  const child = spawn(process.execPath, [...process.execArgv, WATCHERS, JSON.stringify(all)], {
    stdio: ["ignore", "ignore", "inherit"],
  });
  const count = async (wanted: number) => {
    while ((await server.metric("etcd_debugging_mvcc_watcher_total")) !== wanted) {
      if (child.exitCode !== null && wanted !== before)
        throw new Error(`the watchers of ${server.label} ended`);
      await sleep(POLL_MS);
    }
  };
  await count(before + options.watchers);
  return {
    async stop() {
      child.kill("SIGKILL");
      await count(before);
    },
  };
}

/** Resolves when the server has counted at least `wanted` sent events. */
export async function delivered(server: Server, wanted: number) {
  while ((await server.metric("etcd_debugging_mvcc_events_total")) < wanted) await sleep(POLL_MS);
}

function sum(numbers: number[]) {
  return numbers.reduce((a, b) => a + b, 0);
}
