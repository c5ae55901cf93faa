/**
 * The table of measurements: the store of each row, and how its load is made. `target` is the
 * required ratio of the rates (second over first). `cpuTarget` is the required ratio of the
 * server's CPU per request (first over second), for rows in which the load generator limits the
 * rate. `alternations` limits the number of rounds. `cpuOf` names the server whose CPU
 * counts, if it is not that of all.
 */

import assert from "node:assert/strict";
import {
  benchmarkTool,
  benchmarkWatch,
  delivered,
  generate,
  generateInBackground,
  h2load,
  type LoadOptions,
  type LoadResult,
  watchersOn,
} from "./load.ts";
import { getMessage, keyOf, putMessage, txnMessage } from "./requests.ts";
import type { Server } from "./server.ts";

export interface Context {
  readonly keys: number;
  /** The number of requests that upstream's `benchmark` makes. */
  readonly total: number;
  readonly time: { readonly seconds: number; readonly warmUpSeconds: number };
  readonly filledRevision: number;
}

type Load = (server: Server, context: Context) => Promise<LoadResult>;

export interface Row {
  readonly id: string;
  readonly title: string;
  readonly store: keyof typeof STORES;
  readonly target: number;
  readonly cpuTarget?: number;
  readonly shareTarget?: number;
  readonly alternations?: number;
  readonly load: Load;
  /** The member that gets the load. Default: the leader. */
  readonly at?: "proxy";
  readonly cpuOf?: "follower" | "proxy";
}

/** Stores by their number of keys, as shares of `--keys`. */
export const STORES = {
  empty: 0,
  mixed: 0,
  watch: 0,
  thousand: "1000",
  half: 0.5,
  full: 1,
  tls: 0.1,
  /** For large values. Each grows by gigabytes. */
  "4 KB": 0,
  "64 KB": 0,
  "1 MB": 0,
  /** With three members. */
  three: 0,
  /** One of our members behind the contender's gRPC proxy. */
  proxy: "10000",
};

const onHotKey =
  (method: string, message: Buffer): Load =>
  (server, { time }) =>
    h2load(server, method, message, time);
const onRandomKeys =
  (call: string, options: LoadOptions = {}): Load =>
  (server, { time, keys }) =>
    generate(server, { call, keys, ...time, ...options });
/**
 * For large responses. h2load cannot be used: if its socket always has data, it reads forever and
 * counts nothing.
 */
const ranges =
  (options: LoadOptions): Load =>
  (server, { time }) =>
    generate(server, { call: "range", ...time, ...options });
/** Makes a `share` of the usual number of requests, with this many keys. */
const ofTool =
  (
    args: string[],
    { share = 1, keySpace, clients = 1000 }: { share?: number; keySpace?: number; clients?: number } = {},
  ): Load =>
  (server, { keys, total }) => {
    const space = args[0] === "range" ? [] : [`--key-space-size=${keySpace ?? keys}`];
    return benchmarkTool(server, [
      ...args,
      "--conns=50",
      `--total=${total * share}`,
      `--clients=${clients}`,
      ...space,
    ]);
  };

/** Makes a share of the usual number of requests with 50 clients on as many connections. */
const of50 =
  (args: string[], share: number): Load =>
  (server, { total }) =>
    benchmarkTool(server, [...args, "--conns=50", "--clients=50", `--total=${total * share}`]);
const WATCHERS = 1000;
/**
 * Each put is an event for all watchers, which watch one key on this many connections. Counts
 * events.
 */
const watchOfTool =
  (connections: number): Load =>
  (server, { total }) =>
    benchmarkWatch(server, [
      "watch",
      `--conns=${connections}`,
      `--clients=${connections}`,
      `--streams=${Math.max(connections, 10)}`,
      `--watch-per-stream=${WATCHERS / Math.max(connections, 10)}`,
      `--put-total=${(total / 20) * Math.min(1, connections / 10)}`,
    ]);

export const ROWS: Row[] = [
  {
    id: "put-hot",
    title: "put, one hot key",
    store: "empty",
    target: 4,
    load: onHotKey("Put", putMessage(0)),
  },
  { id: "put-random", title: "put, random keys", store: "empty", target: 4, load: onRandomKeys("put") },
  {
    id: "put-minute",
    title: "put, random keys, for a minute: its p99",
    store: "empty",
    target: 4,
    alternations: 1,
    load: (server, { time, keys }) => generate(server, { call: "put", keys, ...time, seconds: 60 }),
  },
  {
    id: "put-one",
    title: "put, one client, one in flight",
    store: "empty",
    target: 1,
    load: (server, { time, keys }) =>
      generate(server, { call: "put", keys, ...time, connections: 1, streams: 1 }),
  },
  {
    id: "txn-hot",
    title: "txn (compare + put), one hot key",
    store: "empty",
    target: 4,
    load: onHotKey("Txn", txnMessage(0)),
  },
  {
    id: "txn-random",
    title: "txn (compare + put), random keys",
    store: "empty",
    target: 4,
    load: onRandomKeys("txn"),
  },
  {
    id: "tool-put",
    title: "benchmark put, random keys",
    store: "empty",
    target: 4,
    load: ofTool(["put", "--key-size=31", "--val-size=256"]),
  },
  {
    id: "tool-txn-put",
    title: "benchmark txn-put, random keys",
    store: "empty",
    target: 4,
    load: ofTool(["txn-put", "--key-size=31", "--val-size=256"]),
  },
  {
    id: "tool-txn-mixed",
    title: "benchmark txn-mixed, random keys",
    store: "mixed",
    target: 4,
    // Its reads are ranges. To respond to one, upstream visits all keys.
    load: ofTool(["txn-mixed", "--key-size=31", "--val-size=256", "--limit=10"], {
      share: 0.5,
      keySpace: 1000,
    }),
  },
  {
    id: "tool-watch-50",
    title: "watch: events of one key, 1,000 watchers on 50 connections",
    store: "watch",
    target: 1,
    cpuTarget: 5,
    load: watchOfTool(50),
  },
  {
    id: "tool-watch-1",
    title: "watch: events of one key, 1,000 watchers on one connection",
    store: "watch",
    target: 1,
    cpuTarget: 5,
    load: watchOfTool(1),
  },
  {
    id: "watched-put",
    title: "put of a key that 1,000 watchers on 50 connections watch",
    store: "watch",
    target: 1,
    cpuTarget: 5,
    load: watchedPuts,
  },
  {
    id: "tool-watch-latency",
    title: "watch: events at 100 puts/s, for their latency",
    store: "watch",
    target: 1,
    load: (server, { time }) =>
      benchmarkWatch(server, [
        "watch-latency",
        "--conns=50",
        "--clients=50",
        `--put-total=${time.seconds * 100}`,
      ]),
  },
  {
    id: "put-beside-watchers",
    title: "put while 100,000 watchers wait on other keys",
    store: "watch",
    target: 4,
    shareTarget: 0.9,
    load: putsBesideIdleWatchers,
  },
  {
    id: "tool-keep-alive",
    title: "lease keep-alive, 50 clients",
    store: "watch",
    target: 1,
    cpuTarget: 5,
    load: of50(["lease-keepalive"], 1),
  },
  {
    id: "tool-stm",
    title: "STM, 50 clients, 1,000 keys",
    store: "watch",
    target: 4,
    load: of50(["stm", "--keys=1000"], 0.5),
  },
  {
    id: "range-1000",
    title: "range of 1,000 keys, nothing behind them",
    store: "thousand",
    target: 3,
    load: ranges({}),
  },
  {
    id: "page",
    title: "page of 1,000 keys, hundreds of thousands behind it",
    store: "half",
    target: 100,
    load: ranges({ limit: 1000, connections: 4, streams: 2 }),
  },
  {
    id: "page-pinned",
    title: "the same page at a pinned revision while puts run",
    store: "half",
    target: 100,
    load: pinnedPage,
  },
  {
    id: "get-hot",
    title: "get, linearizable, one hot key",
    store: "full",
    target: 7,
    load: onHotKey("Range", getMessage(0)),
  },
  {
    id: "get-random",
    title: "get, linearizable, random keys",
    store: "full",
    target: 7,
    load: onRandomKeys("get"),
  },
  {
    id: "get-serializable",
    title: "get, serializable, one hot key",
    store: "full",
    target: 7,
    load: onHotKey("Range", getMessage(0, { serializable: true })),
  },
  {
    id: "get-serializable-random",
    title: "get, serializable, random keys",
    store: "full",
    target: 7,
    load: onRandomKeys("serializable-get"),
  },
  {
    id: "tool-range",
    title: "benchmark range, one key",
    store: "full",
    target: 7,
    load: ofTool(["range", "k"]),
  },
  {
    id: "count",
    title: "count_only over all keys",
    store: "full",
    target: 1000,
    // Few at a time, because upstream visits all keys for each of them.
    load: (server, { time }) => generate(server, { call: "count", ...time, connections: 4, streams: 8 }),
  },
  largePutRow("4 KB", 4096, { connections: 20, streams: 10 }),
  largePutRow("64 KB", 65_536, { connections: 10, streams: 4 }),
  largePutRow("1 MB", 1_000_000, { connections: 4, streams: 2 }),
  {
    id: "get-1mb",
    title: "get of 1 MB",
    store: "1 MB",
    target: 1,
    load: async (server, { time }) => {
      const put = { key: keyOf(0).toString("base64"), value: Buffer.alloc(1_000_000).toString("base64") };
      await server.kv("put", put);
      return generate(server, { call: "get", connections: 4, streams: 2, ...time });
    },
  },
  {
    id: "put-tls",
    title: "put over TLS, one hot key",
    store: "tls",
    target: 4,
    load: onHotKey("Put", putMessage(0)),
  },
  {
    id: "get-tls",
    title: "get over TLS, one hot key",
    store: "tls",
    target: 4,
    load: onHotKey("Range", getMessage(0)),
  },
  {
    id: "three-put",
    title: "three members: put at the leader; CPU of a follower",
    store: "three",
    target: 3,
    cpuTarget: 5,
    load: onRandomKeys("put"),
    cpuOf: "follower",
  },
  {
    id: "three-put-one",
    title: "three members: put at the leader, one in flight",
    store: "three",
    target: 1,
    load: onRandomKeys("put", { connections: 1, streams: 1 }),
  },
  proxyRow("put", "put, random keys", onRandomKeys("put")),
  proxyRow("get", "get, random keys", onRandomKeys("get")),
  proxyRow("cached", "cached get", onHotKey("Range", getMessage(0, { serializable: true }))),
  proxyRow("tool-put", "benchmark put", ofTool(["put", "--key-size=31", "--val-size=256"])),
];

function largePutRow(
  size: Row["store"],
  bytes: number,
  shape: { connections: number; streams: number },
): Row {
  return {
    id: `put-${size.replace(" ", "").toLowerCase()}`,
    title: `put of ${size}`,
    store: size,
    target: bytes <= 4096 ? 2 : bytes <= 65_536 ? 1.2 : 1,
    alternations: 3,
    load: async (server, { time }) => {
      const before = await server.metric("etcd_mvcc_put_total");
      const result = await h2load(server, "Put", putMessage(0, bytes), { ...time, ...shape });
      // h2load also counts a response with a gRPC error, such as an exceeded quota.
      assert((await server.metric("etcd_mvcc_put_total")) - before >= result.requests, "puts have failed");
      return result;
    },
  };
}

function proxyRow(id: string, title: string, load: Load): Row {
  return {
    id: `proxy-${id}`,
    title: `proxy: ${title}`,
    store: "proxy",
    target: 3,
    at: "proxy",
    cpuOf: "proxy",
    load,
  };
}

/**
 * Puts a key that 1,000 watchers on 50 connections watch. The CPU time is that of puts and events
 * together.
 */
async function watchedPuts(server: Server, { time }: Context) {
  const watchers = await watchersOn(server, { watchers: WATCHERS, key: keyOf(0).toString() });
  try {
    const eventsBefore = await server.metric("etcd_debugging_mvcc_events_total");
    const putsBefore = await server.metric("etcd_mvcc_put_total");
    const result = await generate(server, { call: "put", streams: 1, ...time });
    const puts = (await server.metric("etcd_mvcc_put_total")) - putsBefore;
    await delivered(server, eventsBefore + puts * WATCHERS);
    return result;
  } finally {
    await watchers.stop();
  }
}

/** Returns the rate with the watchers, and its share of the rate without them. */
async function putsBesideIdleWatchers(server: Server, { time }: Context) {
  const put = () => generate(server, { call: "put", ...time });
  const before = await put();
  const watchers = await watchersOn(server, { watchers: 100_000, streams: 10 });
  let beside: LoadResult;
  try {
    beside = await put();
  } finally {
    await watchers.stop();
  }
  const after = await put();
  // The server becomes faster over time, so the rate without watchers is measured before and after.
  return { ...beside, share: (2 * beside.perSecond) / (before.perSecond + after.perSecond) };
}

/** The revision is that of the filled store before the puts. */
async function pinnedPage(server: Server, { time, keys, filledRevision }: Context) {
  const stop = generateInBackground(server, {
    call: "put",
    keys,
    connections: 10,
    streams: 2,
    ratePerSecond: 2000,
  });
  try {
    const shape = { call: "range", limit: 1000, connections: 4, streams: 2 };
    return await generate(server, { ...shape, revision: filledRevision, ...time });
  } finally {
    stop();
  }
}
