/** The subcommands that measure watches: throughput, latency, and their effect on reads. */

import { randomBytes, randomInt } from "node:crypto";
import { utf8Bytes } from "@etcd-ts/base";
import type { Client, ClientStream } from "@etcd-ts/client";
import {
  KVService,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
  WatchService,
} from "@etcd-ts/proto";
import { Report } from "./report.ts";
import { type Connections, drive, type Flags, numberedKey, subcommand } from "./run.ts";

const kv = KVService.methods;

const COMMON_FLAGS = {
  streams: ["uint", 10, "number of watch streams"],
  "put-total": ["uint", 1000, "number of puts"],
  "key-size": ["uint", 32, "key size in bytes"],
} as const;

const WATCH_FLAGS = {
  ...COMMON_FLAGS,
  "watch-per-stream": ["uint", 100, "watchers per stream"],
  "watched-key-total": ["uint", 1, "number of watched keys"],
  "put-rate": ["uint", 0, "puts per second (0: unlimited)"],
  "key-space-size": ["uint", 1, "number of keys from which the watched ones are drawn"],
  "sequential-keys": ["bool", false, "draw the keys in order, not at random"],
} as const;

const LATENCY_FLAGS = {
  ...COMMON_FLAGS,
  "watchers-per-stream": ["uint", 10, "watchers per stream"],
  prevkv: ["bool", false, "request previous values"],
  "put-rate": ["uint", 100, "puts per second (0: unlimited)"],
  "val-size": ["uint", 32, "value size in bytes"],
} as const;

const GET_FLAGS = {
  watchers: ["uint", 10_000, "number of watchers"],
  streams: ["uint", 1, "number of watch streams"],
  events: ["uint", 8, "past events that each watcher receives"],
} as const;

export const WATCH_COMMANDS = [
  subcommand("watch", "Measures the creation of watchers and the rate of events", WATCH_FLAGS, watch),
  subcommand("watch-get", "Measures reads while watchers catch up", GET_FLAGS, watchGet),
  subcommand(
    "watch-latency",
    "Measures the time from a put's response to its events",
    LATENCY_FLAGS,
    watchLatency,
  ),
];

async function watch(flags: Flags<typeof WATCH_FLAGS>, connections: Connections): Promise<string> {
  const { "key-space-size": space, "watch-per-stream": perStream, "put-total": total } = flags;
  const numbers = Array.from({ length: flags["watched-key-total"] }, (_, index) =>
    flags["sequential-keys"] ? index % space : randomInt(space),
  );
  const numberAt = (index: number) => numbers[index % numbers.length]!;
  const keyAt = (index: number) => numberedKey(numberAt(index), flags["key-size"]);
  const putCounts = new Map<number, number>();
  for (let i = 0; i < total; i++) putCounts.set(numberAt(i), (putCounts.get(numberAt(i)) ?? 0) + 1);

  const clients = await connections.clients();
  const streams = openStreams(clients, flags.streams);
  const creations = new Report("watch-make", flags);
  await createWatchers(streams, flags.streams * perStream, async (stream, index) => {
    const startMs = performance.now();
    await stream.create({ key: keyAt(index) }, putCounts.get(numberAt(index)) ?? 0);
    creations.add(startMs, performance.now());
  });
  process.stdout.write(`Watch creation summary:\n${creations.finish()}`);

  // As upstream, this report measures only the rate. `watch-latency` measures latencies.
  const events = new Report("watch-put", flags);
  const value = utf8Bytes("data");
  await Promise.all([
    drive(clients, { total, rate: flags["put-rate"] }, (client, index) =>
      client.unary(kv.put, { key: keyAt(index), value }),
    ),
    ...streams.map((stream) => stream.receiveAll((nowMs) => events.add(nowMs, nowMs))),
  ]);
  return `Watch events received summary:\n${events.finish()}`;
}

async function watchGet(flags: Flags<typeof GET_FLAGS>, connections: Connections): Promise<string> {
  const streams = openStreams(await connections.clients(), flags.streams);
  const client = await connections.open();
  const key = utf8Bytes("watchkey");
  let startRevision = 0;
  for (let i = 0; i < flags.events; i++) {
    const { header } = await client.unary(kv.put, { key, value: utf8Bytes(`${i}`) });
    startRevision ||= header!.revision;
  }
  const report = new Report("watch-get", flags);
  let isCatchingUp = true;
  const catchUp = async () => {
    try {
      await createWatchers(streams, flags.watchers, (stream) =>
        stream.create({ key, startRevision }, flags.events),
      );
      await Promise.all(streams.map((stream) => stream.receiveAll(() => {})));
    } finally {
      isCatchingUp = false;
    }
  };
  const read = async () => {
    const request = { key: utf8Bytes("abc"), serializable: true };
    while (isCatchingUp) await report.measure(() => client.unary(kv.range, request));
  };
  await Promise.all([catchUp(), read()]);
  return `Get during watch summary:\n${report.finish()}`;
}

async function watchLatency(flags: Flags<typeof LATENCY_FLAGS>, connections: Connections): Promise<string> {
  const [key, value] = [randomBytes(flags["key-size"]), randomBytes(flags["val-size"])];
  const { "put-total": total, "put-rate": rate, prevkv: prevKv } = flags;
  const streams = openStreams(await connections.clients(), flags.streams);
  await createWatchers(streams, flags.streams * flags["watchers-per-stream"], (stream) =>
    stream.create({ key, prevKv }, total),
  );
  const writer = await connections.open();
  const [puts, events] = [new Report("watch-latency-put", flags), new Report("watch-latency-watch", flags)];
  const acknowledgedMs: number[] = [];
  await Promise.all([
    drive([writer], { total, rate }, async (client, index) => {
      const startMs = performance.now();
      await client.unary(kv.put, { key, value });
      acknowledgedMs[index] = performance.now();
      puts.add(startMs, acknowledgedMs[index]);
    }),
    // An event that arrives before its put's response has the latency 0.
    ...streams.map((stream) =>
      stream.receiveAll((nowMs, index) => events.add(acknowledgedMs[index] ?? nowMs, nowMs)),
    ),
  ]);
  const endMs = performance.now();
  return `\nPut summary:\n${puts.finish(endMs)}\nWatch events summary:\n${events.finish(endMs)}`;
}

function openStreams(clients: readonly Client[], length: number): CountingStream[] {
  return Array.from({ length }, (_, index) => new CountingStream(clients[index % clients.length]!));
}

/** Spreads watchers evenly. Each stream creates one at a time, like clientv3. */
function createWatchers(
  streams: readonly CountingStream[],
  total: number,
  create: (stream: CountingStream, index: number) => Promise<void>,
): Promise<unknown> {
  return Promise.all(
    streams.map(async (stream, first) => {
      for (let index = first; index < total; index += streams.length) await create(stream, index);
    }),
  );
}

/** A watch stream that knows how many events are still due. It throws if a watcher is canceled. */
class CountingStream {
  private readonly stream: ClientStream<WatchRequest, WatchResponse>;
  private readonly responses: AsyncIterator<WatchResponse>;
  private dueEvents = 0;

  constructor(client: Client) {
    this.stream = client.stream(WatchService.methods.watch);
    this.responses = this.stream[Symbol.asyncIterator]();
  }

  async create(request: Partial<WatchCreateRequest>, expectedEvents: number): Promise<void> {
    this.dueEvents += expectedEvents;
    this.stream.send({ case: "createRequest", value: request });
    for (;;) if ((await this.next()).created) return;
  }

  /** `index` counts the events of each watcher. */
  async receiveAll(onEvent: (nowMs: number, index: number) => void): Promise<void> {
    const counts = new Map<bigint, number>();
    while (this.dueEvents > 0) {
      const { watchId, events } = await this.next();
      const [nowMs, count] = [performance.now(), counts.get(watchId) ?? 0];
      for (let i = 0; i < events.length; i++) onEvent(nowMs, count + i);
      counts.set(watchId, count + events.length);
    }
  }

  private async next(): Promise<WatchResponse> {
    const { done, value } = await this.responses.next();
    if (done) throw new Error("the watch stream has ended");
    if (value.canceled) throw new Error(`watch canceled: ${value.cancelReason || "compacted"}`);
    this.dueEvents -= value.events.length;
    return value;
  }
}
