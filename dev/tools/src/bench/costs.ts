/**
 * What a member costs when it is not at full load: idle, under an everyday load, at a start, after
 * a burst, and in a small container. CPU time at low load depends on what else the machine does, so
 * the clusters of all contenders run at the same time.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { errorMessage } from "@etcd-ts/base";
import { log } from "../command.ts";
import { Cluster } from "./cluster.ts";
import { generate, h2load, type LoadOptions } from "./load.ts";
import { fillMessage, getMessage } from "./requests.ts";
import { memoryGroup, programOf, Server } from "./server.ts";
import { median } from "./statistics.ts";
import { type Cell, fixed, markdown } from "./table.ts";

/** Figures by the title of their row. */
type Costs = Record<string, Cell>;

const LIGHT_MINUTES = 4;
const LIGHT_RATE = 15;
const VALUE_BYTES = 3000;
/** The documented minimum of a member's memory. */
const CONTAINER_MB = 384;

export const COST_STEPS = { light, start, burst, container };

/** Returns a Markdown table. Its ratios are of the second contender to the first. */
export async function measureCosts(contenders: string[], steps: string[]): Promise<string> {
  const lines: Cell[][] = [];
  for (const [name, step] of Object.entries(COST_STEPS)) {
    if (!steps.includes(name)) continue;
    log(`measuring: ${name}`);
    const results: Costs[] = [];
    if (step === light) results.push(...(await allSettled(contenders.map(light))));
    else for (const contender of contenders) results.push(await step(contender));
    for (const title of Object.keys(results[0]!)) {
      const cells = results.map((costs) => costs[title]!);
      const ratio = Number(cells[1]) / Number(cells[0]);
      const texts = cells.map((cell) => (typeof cell === "number" ? fixed(cell) : cell));
      lines.push([title, ...texts, Number.isFinite(ratio) ? `${fixed(ratio)}x` : ""]);
    }
  }
  return markdown(["cost of a member", ...contenders, "ratio"], lines);
}

/** Three members with TLS. Each gets 15 txns of 3 KB and 15 linearizable gets per second. */
async function light(contender: string): Promise<Costs> {
  const flags = ["--auto-tls", "--peer-auto-tls"];
  const cluster = await Cluster.create(contender, 3, { clientScheme: "https", peerScheme: "https", flags });
  const { members } = cluster;
  const megabytes = () => median(members.map((member) => member.memory().nowMb));
  const percent = async (afterSeconds: number, seconds: number) => {
    await sleep(afterSeconds * 1000);
    const before = cluster.cpuSeconds();
    await sleep(seconds * 1000);
    return (100 * (cluster.cpuSeconds() - before)) / members.length / seconds;
  };
  const load = async (member: Server, i: number) => {
    const shape = {
      seconds: 60 * LIGHT_MINUTES,
      warmUpSeconds: 0,
      connections: 1,
      ratePerSecond: LIGHT_RATE,
    };
    await sleep(13 * i); // Simultaneous requests would be batched.
    const { perSecond } = await (i % 2 === 0
      ? h2load(member, "Txn", fillMessage(0, 1, VALUE_BYTES), shape)
      : h2load(member, "Range", getMessage(0), shape));
    if (perSecond < 0.9 * LIGHT_RATE) throw new Error(`${contender} served only ${perSecond} requests/s`);
  };
  try {
    await Promise.all(members.map((member) => member.start()));
    const idle = { "idle: CPU, % of a core": await percent(25, 30), "idle: RSS, MB": megabytes() };
    const [first, last] = await Promise.all([
      percent(0, 59),
      percent(60 * (LIGHT_MINUTES - 1), 59),
      ...members.flatMap((member) => [member, member]).map(load),
    ]);
    return {
      ...idle,
      "light load, minute 1: CPU, % of a core": first,
      [`light load, minute ${LIGHT_MINUTES}: CPU, % of a core`]: last,
      "light load: RSS, MB": megabytes(),
      "idle after that load: CPU, % of a core": await percent(10, 20),
    };
  } finally {
    await cluster.dispose();
  }
}

function start(contender: string): Promise<Costs> {
  return withServer(contender, [], async (server) => {
    await generate(server, { call: "fill", keys: 8000, valueBytes: VALUE_BYTES, connections: 2, streams: 2 });
    const seconds = [];
    for (let round = 0; round < 5; round++) {
      await server.member.stop("SIGKILL");
      await server.start();
      seconds.push(server.cpuSeconds());
    }
    return { "start after a kill, 8,000 keys of 3 KB: CPU s": median(seconds) };
  });
}

function burst(contender: string): Promise<Costs> {
  return withServer(contender, [], async (server) => {
    await generate(server, { call: "put", keys: 1000, seconds: 10, ratePerSecond: 10_000 });
    await generate(server, { call: "range", seconds: 3 });
    await sleep(30_000);
    const { nowMb, peakMb } = server.memory();
    return { "burst of puts and ranges: peak RSS, MB": peakMb, "30 s after the burst: RSS, MB": nowMb };
  });
}

/**
 * Default flags in a container. First a client compacts every second, so that the data stays small.
 * Then nobody does, and the history grows until the kernel kills the server. The count of those
 * puts is up to a second old. Needs the permission to create a control group.
 */
async function container(contender: string): Promise<Costs> {
  const loads = {
    "puts/s of 256 B": { call: "put", seconds: 30 },
    "puts/s of 4 KB": { call: "put", seconds: 15, valueBytes: 4096 },
    "gets/s of 4 KB": { call: "get", seconds: 5 },
  };
  const costs: Costs = {};
  await inContainer(contender, async (server, load) => {
    const compact = async () => {
      const revision = await revisionOf(server);
      const compacted = await server.metric("etcd_debugging_mvcc_compact_revision");
      if (revision > compacted) await server.kv("compaction", { revision, physical: true });
    };
    for (const [title, options] of Object.entries(loads))
      costs[`${CONTAINER_MB} MB limit, compacted: ${title}`] = await load(options, compact);
  });
  await inContainer(contender, async (server, load) => {
    let revision = 0;
    const outcome = await load({ call: "put", seconds: 90 }, async () => {
      revision = await revisionOf(server);
    });
    const title = `${CONTAINER_MB} MB limit, never compacted: puts until killed`;
    if (outcome === "killed") costs[title] = revision;
    else costs[title] = typeof outcome === "number" ? `over ${revision}` : outcome;
  });
  return costs;
}

/** Resolves to the rate of the load. If it or `everySecond` fails, to the state of the server. */
type ContainerLoad = (
  options: LoadOptions,
  everySecond: () => Promise<void>,
) => Promise<number | "errors" | "killed" | "exited">;

function inContainer(contender: string, measure: (server: Server, load: ContainerLoad) => Promise<void>) {
  const group = memoryGroup(CONTAINER_MB);
  return withServer(contender, group.wrapper, (server) =>
    measure(server, async (options, everySecond) => {
      const run = generate(server, { ...options, keys: 10_000, streams: 2 });
      const ended = Promise.allSettled([run]);
      try {
        while (!(await Promise.race([ended, sleep(1000, false)]))) await everySecond();
        return (await run).perSecond;
      } catch (error) {
        log(errorMessage(error));
        await ended;
        if (group.kills() > 0) return "killed";
        return server.member.isRunning ? "errors" : "exited";
      }
    }),
  ).finally(group.remove);
}

async function revisionOf(server: Server): Promise<number> {
  const { header } = await server.kv<{ header: { revision: string } }>("range", { key: "AA==" });
  return Number(header.revision);
}

async function withServer<T>(contender: string, wrapper: string[], measure: (server: Server) => Promise<T>) {
  const server = await Server.create(contender, programOf(contender), { wrapper });
  try {
    await server.start();
    return await measure(server);
  } finally {
    await server.member.dispose();
  }
}

/** Rejects only when all have ended, so that no process is left behind. */
async function allSettled<T>(promises: Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}
