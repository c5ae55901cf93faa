import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { build } from "esbuild";
import { pacedCallsDuring } from "../paced-calls.ts";
import { KEY_BYTES, VALUE_BYTES } from "../requests.ts";
import type { Server } from "../server.ts";
import {
  compact,
  etcdctl,
  type Figures,
  fill,
  type Setup,
  secondsOf,
  spawnEtcdctl,
  titled,
} from "./scenario.ts";

/**
 * The latency of one client's gets during each large request of another. For this server, also the
 * longest turn of the event loop and the longest garbage collection.
 */
export async function waits(server: Server, { keys, seconds, env, isOurs }: Setup) {
  // The server runs without the TypeScript loader, whose threads would change the measurement.
  const [probe, probeFile] = [join(server.dir, "loop-probe.mjs"), join(server.dir, "loop-probe.json")];
  await build({ entryPoints: [join(import.meta.dirname, "loop-probe.ts")], outfile: probe });
  Object.assign(env, { NODE_OPTIONS: `--import=${probe}`, LOOP_PROBE_FILE: probeFile });
  const readProbe = async (): Promise<Figures> => {
    if (!isOurs) return {};
    rmSync(probeFile, { force: true });
    process.kill(server.member.pid, "SIGUSR2");
    while (!existsSync(probeFile) || readFileSync(probeFile).length === 0) await sleep(5);
    return JSON.parse(readFileSync(probeFile, "utf8"));
  };
  const getAll = (...flags: string[]) => etcdctl(server, "get", "k", "--prefix", ...flags);
  // The order matters, because each request changes the store for the next ones.
  const requests = {
    nothing: () => sleep(seconds * 1000),
    "range of all keys": () => getAll(),
    "100 of all keys by value": () => getAll("--sort-by=VALUE", "--limit=100"),
    "count at the first revision": () => getAll("--count-only", "--write-out=fields", "--rev=2"),
    "hash of all revisions": () => etcdctl(server, "endpoint", "hashkv"),
    snapshot: () => etcdctl(server, "snapshot", "save", join(server.dir, "saved.db")),
    "watch from the first revision": () => watchHistory(server, keys),
    "delete of all keys": () => etcdctl(server, "del", "k", "--prefix"),
    compaction: () => compact(server),
    defragmentation: () => etcdctl(server, "defrag"),
  };
  await server.start();
  await fill(server, keys);
  const figures: Figures = {};
  for (const [title, send] of Object.entries(requests)) {
    await readProbe();
    const row: Figures = {};
    const latencies = await pacedCallsDuring(server, async () => {
      row.s = await secondsOf(send);
    });
    row["p99 of gets, ms"] = latencies[Math.floor(latencies.length * 0.99)] ?? Number.NaN;
    row["longest get, ms"] = latencies.at(-1) ?? Number.NaN;
    Object.assign(figures, titled(title, { ...row, ...(await readProbe()) }));
  }
  return figures;
}

/** Waits until all events are delivered. */
async function watchHistory(server: Server, keys: number) {
  const args = ["watch", "k", "--prefix", "--rev=1", "--write-out=protobuf"];
  const child = spawnEtcdctl(server, ["ignore", "pipe", "ignore"], args);
  let bytes = 0;
  for await (const data of child.stdout!) {
    bytes += data.length;
    if (bytes >= keys * (KEY_BYTES + VALUE_BYTES)) break;
  }
  child.kill("SIGKILL");
}
