/** What the scenarios share. A scenario is a measurement whose result is more than a rate. */
import { type StdioOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { upstream } from "@etcd-ts/harness";
import { generate, type LoadOptions } from "../load.ts";
import type { Server } from "../server.ts";

export interface Setup {
  /** The size of the scenario. The default is a million. */
  readonly keys: number;
  /** The duration of each load. */
  readonly seconds: number;
  /** The environment of the server's next start. Upstream ignores the settings that it lacks. */
  readonly env: Record<string, string>;
  /** False for upstream, which lacks some of the measured features. */
  readonly isOurs: boolean;
}

/** Figures by the title of their row, which ends with the unit. */
export type Figures = Record<string, number>;

/** Gets a new server that has not been started. */
export type Scenario = (server: Server, setup: Setup) => Promise<Figures>;

export function titled(title: string, figures: Figures): Figures {
  return Object.fromEntries(Object.entries(figures).map(([name, value]) => [`${title}: ${name}`, value]));
}

export function fill(server: Server, keys: number, options: LoadOptions = {}) {
  return generate(server, { call: "fill", keys, connections: 8, streams: 4, ...options });
}

/** The rate, latency and cost of a load. */
export async function loadFigures(server: Server, options: LoadOptions & { seconds: number }) {
  const warmUpSeconds = 1;
  const before = server.cpuSeconds();
  const { perSecond, p50Ms, p99Ms, maxMs } = await generate(server, { warmUpSeconds, ...options });
  const cpuUs = (1e6 * (server.cpuSeconds() - before)) / (perSecond * (options.seconds + warmUpSeconds));
  return { "/s": perSecond, "p50 ms": p50Ms, "p99 ms": p99Ms, "longest ms": maxMs, "CPU µs each": cpuUs };
}

export async function secondsOf(work: () => Promise<unknown>) {
  const begin = performance.now();
  await work();
  return (performance.now() - begin) / 1000;
}

/** Runs upstream's etcdctl and drops its output. Rejects if it fails. */
export async function etcdctl(server: Server, ...args: string[]) {
  const child = spawnEtcdctl(server, ["ignore", "ignore", "pipe"], args);
  const [message, [code]] = await Promise.all([text(child.stderr!), once(child, "close")]);
  if (code !== 0) throw new Error(`${args.join(" ")}: ${message}`);
}

export function spawnEtcdctl(server: Server, stdio: StdioOptions, args: string[]) {
  return spawn(upstream("etcdctl"), [`--endpoints=${server.url}`, "--command-timeout=120s", ...args], {
    stdio,
  });
}

/** Compacts all history, and waits until the records are removed. */
export async function compact(server: Server) {
  const revision = await server.metric("etcd_debugging_mvcc_current_revision");
  await etcdctl(server, "compact", "--physical", String(revision));
}
