/**
 * JavaScript function calls on the main threads of three members, Node's own included, as V8's
 * precise coverage counts them. Unlike a time, a count hardly depends on the machine's load.
 */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually, GrpcSession, scratch } from "@etcd-ts/harness";
import { Cluster } from "../cluster.ts";
import { getMessage, putMessage } from "../requests.ts";
import type { Figures } from "./scenario.ts";

const HEARTBEAT_MS = 100;
const REQUESTS_PER_SECOND = 100;

/** Puts and linearizable gets go to a follower, one at a time. Upstream has no figures. */
export async function callCounts(
  { label }: { label: string },
  { seconds }: { seconds: number },
): Promise<Figures> {
  if (label === "upstream") return {};
  const directory = scratch();
  const script = join(directory, "count.cjs");
  writeFileSync(script, `(${preloaded})(require, ${JSON.stringify(directory)})`);
  const cluster = await Cluster.create(label, 3, {
    env: { NODE_OPTIONS: `--require=${JSON.stringify(script)}` },
  });
  const takeCount = async () => {
    let sum = 0;
    for (const { member } of cluster.members) {
      const path = join(directory, String(member.pid));
      process.kill(member.pid, "SIGUSR2");
      sum += await eventually(() => Number(readFileSync(path, "utf8")) || false, { intervalMs: 5 });
      rmSync(path);
    }
    return sum;
  };
  try {
    await cluster.start();
    // The rest of the start is not counted.
    await sleep(1000 * seconds);
    await takeCount();
    const beganMs = performance.now();
    await sleep(2000 * seconds);
    const heartbeat = (await takeCount()) / ((performance.now() - beganMs) / HEARTBEAT_MS);
    const session = new GrpcSession(cluster.follower.url);
    const callsPer = async (method: string, message: Buffer) => {
      const beganMs = performance.now();
      for (let i = 0; i < REQUESTS_PER_SECOND * seconds; i++) {
        const { code, text } = await session.call(`/etcdserverpb.KV/${method}`, message);
        if (code !== 0) throw new Error(`${method}: ${text}`);
      }
      // Otherwise a slow machine would count more.
      const ofHeartbeats = (heartbeat * (performance.now() - beganMs)) / HEARTBEAT_MS;
      return ((await takeCount()) - ofHeartbeats) / (REQUESTS_PER_SECOND * seconds);
    };
    const put = await callsPer("Put", putMessage(0, 100));
    const get = await callsPer("Range", getMessage(0));
    session.close();
    return { "calls per heartbeat": heartbeat, "calls per put": put, "calls per get": get };
  } finally {
    await cluster.dispose();
  }
}

/** Runs in the member's process, so it can use nothing else of this file. */
function preloaded(load: NodeJS.Require, directory: string): void {
  if (!load("node:worker_threads").isMainThread) return;
  const session: import("node:inspector").Session = new (load("node:inspector").Session)();
  session.connect();
  session.post("Profiler.enable");
  session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: false });
  process.on("SIGUSR2", () =>
    session.post("Profiler.takePreciseCoverage", (_, { result }) => {
      // Callbacks here would be counted too.
      let sum = 0;
      for (const { functions } of result) for (const { ranges } of functions) sum += ranges[0]!.count;
      load("node:fs").writeFileSync(`${directory}/${process.pid}`, String(sum));
    }),
  );
}
