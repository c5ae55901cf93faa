/** The memory of a member with large values, with many watchers, and during a snapshot. */
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import WebSocket from "ws";
import { generate, generateInBackground, watchersOn } from "../load.ts";
import { keyOf } from "../requests.ts";
import type { Server } from "../server.ts";
import {
  etcdctl,
  type Figures,
  fill,
  loadFigures,
  type Scenario,
  type Setup,
  secondsOf,
  titled,
} from "./scenario.ts";

const WITH_INSPECTOR = "--inspect=127.0.0.1:0";
const EVENT_BYTES = 300;

/** Gets of random values of 8,000 bytes, 2 GB by default, with this limit of the value cache. */
export function valueCache(megabytes: number): Scenario {
  return async (server, { keys: size, seconds, env }) => {
    const keys = Math.ceil(size / 4);
    const gets = async (title: string) => {
      const before = server.memory().nowMb;
      const load = await loadFigures(server, { call: "get", keys, seconds });
      const { nowMb, peakMb } = server.memory();
      return titled(title, { ...load, "MB before": before, "MB after": nowMb, "MB at the peak": peakMb });
    };
    env.ETCD_VALUES_IN_MEMORY_MEGABYTES = String(megabytes);
    await server.start();
    await fill(server, keys, { valueBytes: 8000 });
    const afterLoad = await gets("gets after the load");
    await server.member.stop();
    await server.start();
    // The cache is filled in the background.
    await sleep(2 * seconds * 1000);
    return { ...afterLoad, ...(await gets("gets after a restart")) };
  };
}

export async function idleWatchers(server: Server, { keys: watchers, env }: Setup) {
  env.NODE_OPTIONS = WITH_INSPECTOR;
  await server.start();
  // The memory for the code that watches load must not count.
  await (await watchersOn(server, { watchers: 1000, connections: 10 })).stop();
  const before = await settledMegabytes(server);
  const waiting = await watchersOn(server, { watchers, connections: 20, streams: 50 });
  const after = await settledMegabytes(server).finally(waiting.stop);
  return { "MB before": before, "MB after": after, "bytes per watcher": (1e6 * (after - before)) / watchers };
}

/** 10,000 watchers stop reading, and their key gets 1 GB of events by default. */
export async function slowWatchers(server: Server, { keys, seconds }: Setup) {
  const puts = { call: "put", streams: 4, seconds, warmUpSeconds: 0 };
  await server.start();
  await generate(server, puts);
  const before = server.memory().peakMb;
  const watchers = await watchersOn(server, {
    watchers: 10_000,
    connections: 100,
    streams: 10,
    key: keyOf(0).toString(),
    reads: false,
  });
  try {
    watchers.stopReading();
    for (let bytes = 0; bytes < 1000 * keys; ) bytes += (await generate(server, puts)).requests * EVENT_BYTES;
    return { "peak MB without them": before, "peak MB with them": server.memory().peakMb };
  } finally {
    await watchers.stop();
  }
}

/** A snapshot of 1 GB by default, without and with a client that writes. */
export async function snapshotMemory(server: Server, { keys, env }: Setup) {
  env.NODE_OPTIONS = WITH_INSPECTOR;
  const save = async (title: string): Promise<Figures> => {
    let peak = 0;
    const timer = setInterval(() => {
      peak = Math.max(peak, server.memory().nowMb);
    }, 20);
    const s = await secondsOf(() =>
      etcdctl(server, "snapshot", "save", join(server.dir, "saved.db")),
    ).finally(() => clearInterval(timer));
    return titled(title, { s, "MB at the peak": peak });
  };
  await server.start();
  await fill(server, Math.ceil(3.2 * keys));
  const figures = { "MB before": await settledMegabytes(server), ...(await save("snapshot")) };
  const stop = generateInBackground(server, { call: "put", keys: 1000 });
  return { ...figures, ...(await save("snapshot during puts").finally(stop)) };
}

/** Resident megabytes after a garbage collection, if the server has an inspector to force one. */
async function settledMegabytes(server: Server) {
  const url = /Debugger listening on (\S+)/.exec(server.member.log)?.[1];
  if (url === undefined) return server.memory().nowMb;
  const socket = new WebSocket(url);
  await once(socket, "open");
  for (let id = 1; id <= 2; id++) {
    socket.send(JSON.stringify({ id, method: "HeapProfiler.collectGarbage" }));
    await once(socket, "message");
  }
  socket.close();
  await sleep(500);
  return server.memory().nowMb;
}
