/** `check perf` and `check datascale`: measure whether a cluster can handle a given load. */

import { randomFillSync } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, errorText } from "@etcd-ts/client";
import {
  type Command,
  CommandError,
  command,
  EXIT_BAD_FEATURE,
  EXIT_ERROR,
  Progress,
  type ValuesOf,
} from "@etcd-ts/command-line";
import { decodeKeyValue, KVService, MaintenanceService } from "@etcd-ts/proto";
import { EXIT_BAD_INPUT, EXIT_INTERRUPTED } from "../exit-codes.ts";
import { Interruption } from "../session/ownership.ts";
import { residentBytes } from "../session/server-metrics.ts";
import { action, type Session } from "../session/session.ts";
import { keyRange } from "./arguments.ts";

interface Load {
  readonly names: readonly string[];
  readonly clients: number;
  /** Writes per second for `perf`, and number of keys for `datascale`. */
  readonly amount: number;
}

const PERF_LOADS: readonly Load[] = [
  { names: ["s", "small"], clients: 50, amount: 150 },
  { names: ["m", "medium"], clients: 200, amount: 1000 },
  { names: ["l", "large"], clients: 500, amount: 8000 },
  { names: ["xl", "xLarge"], clients: 1000, amount: 15_000 },
];
const DATA_LOADS: readonly Load[] = [
  { names: ["s", "small"], clients: 50, amount: 10_000 },
  { names: ["m", "medium"], clients: 200, amount: 100_000 },
  { names: ["l", "large"], clients: 500, amount: 1_000_000 },
  { names: ["xl", "xLarge"], clients: 1000, amount: 3_000_000 },
];
const KEY_BYTES = 256;
const VALUE = Buffer.alloc(1024);
/** The most keys that one request deletes. */
const DELETED_KEYS_MAX = 50_000;
const PERF_SECONDS = 60;
const SLOWEST_SECONDS_MAX = 0.5;
const DEVIATION_SECONDS_MAX = 0.1;
/** The share of the requested writes that must succeed. */
const THROUGHPUT_SHARE_MIN = 0.9;

const flagsOf = (prefix: string) =>
  ({
    load: [
      "string",
      "s",
      "The check's workload model. Accepted workloads: s(small), m(medium), l(large), xl(xLarge)",
      { choices: ["s", "m", "l", "xl"] },
    ],
    prefix: ["string", prefix, "The prefix for writing the check's keys."],
    "auto-compact": ["bool", false, "Compact storage with last revision after test is finished."],
    "auto-defrag": ["bool", false, "Defragment storage after test is finished."],
  }) as const;

type CheckSession = Session<ValuesOf<ReturnType<typeof flagsOf>>>;

function loadOf(session: CheckSession, loads: readonly Load[]): Load {
  const requested = session.flags.load;
  const load = loads.find(({ names }) => names.includes(requested));
  if (load === undefined) throw new CommandError(EXIT_BAD_FEATURE, `unknown load option ${requested}`);
  return load;
}

/** Returns a random key of the length that upstream uses. */
function newKey(prefix: string): Buffer {
  const key = Buffer.alloc(Buffer.byteLength(prefix) + KEY_BYTES);
  return randomFillSync(key, key.write(prefix), 8);
}

async function rejectExistingKeys(session: Session, prefix: string, quote: string): Promise<void> {
  const request = { ...keyRange([prefix], { prefix: true, fromKey: false }), limit: 1 };
  const { kvs } = await session.unary(KVService.methods.range, request);
  if (kvs.length === 0) return;
  const hint = `Delete with ${quote}etcdctl del --prefix ${prefix}${quote} first`;
  throw new CommandError(EXIT_BAD_INPUT, `prefix ${JSON.stringify(prefix)} has keys. ${hint}`);
}

/** Removes the keys that `work` writes, also if a signal ends it early. */
async function withCleanUp<T>(
  session: CheckSession,
  prefix: string,
  work: (signal: AbortSignal) => Promise<T>,
) {
  const { signal } = new Interruption();
  const result = await work(signal);
  await cleanUp(session, prefix);
  if (signal.aborted) throw new CommandError(EXIT_INTERRUPTED, "the check was interrupted");
  return result;
}

/** Deletes the keys. Depending on the flags, it also compacts their history and defragments. */
async function cleanUp(session: CheckSession, prefix: string): Promise<void> {
  const revision = await deleteKeys(session, prefix);
  if (session.flags["auto-compact"]) {
    process.stdout.write(`Compacting with revision ${revision}\n`);
    await session.unary(KVService.methods.compact, { revision, physical: true }, { unlimited: true });
    process.stdout.write(`Compacted with revision ${revision}\n`);
  }
  if (session.flags["auto-defrag"])
    for (const endpoint of await session.endpoints()) await defragment(session, endpoint);
}

/**
 * Deletes the keys in batches, because a member gives up a request that takes some seconds. Returns
 * the revision of the last batch.
 */
async function deleteKeys(session: Session, prefix: string): Promise<number> {
  const all = keyRange([prefix], { prefix: true, fromKey: false });
  const options = { unlimited: true };
  for (;;) {
    const request = { ...all, keysOnly: true, limit: DELETED_KEYS_MAX };
    const { kvs, more } = await session.unary(KVService.methods.range, request, options);
    const rangeEnd = more ? decodeKeyValue(kvs.at(-1)!).key : all.rangeEnd;
    const { header } = await session.unary(KVService.methods.deleteRange, { ...all, rangeEnd }, options);
    if (!more) return header?.revision ?? 0;
  }
}

async function defragment(session: Session, endpoint: string): Promise<void> {
  process.stdout.write(`Defragmenting ${JSON.stringify(endpoint)}\n`);
  const client = await session.connect([endpoint], await session.credentials());
  try {
    await client.unary(MaintenanceService.methods.defragment, {});
  } catch (error) {
    throw new CommandError(EXIT_ERROR, errorText(error));
  } finally {
    client.close();
  }
  process.stdout.write(`Defragmented ${JSON.stringify(endpoint)}\n`);
}

// ---- perf ---------------------------------------------------------------------------------------

const perfCommand = command({
  name: "perf",
  use: "perf [options] [flags]",
  text: "Check the performance of the etcd cluster",
  flags: flagsOf("/etcdctl-check-perf/"),
  run: action(async (session) => {
    const load = loadOf(session, PERF_LOADS);
    const prefix = session.flags.prefix;
    await rejectExistingKeys(session, prefix, "'");
    const measured = await withCleanUp(session, prefix, (signal) => write(session, load, prefix, signal));
    const lines = evaluate(measured, load);
    for (const line of lines) process.stdout.write(`${line}\n`);
    const isGood = lines.every((line) => line.startsWith("PASS"));
    process.stdout.write(isGood ? "PASS\n" : "FAIL\n");
    if (!isGood) throw new CommandError(EXIT_ERROR, "");
  }),
});

interface Measured {
  readonly seconds: readonly number[];
  readonly errors: ReadonlyMap<string, number>;
}

/** The clients write round-robin, at an even rate. A client that is late writes without pauses. */
async function write(session: Session, load: Load, prefix: string, signal: AbortSignal): Promise<Measured> {
  const clients = await session.clientOfEach();
  const seconds: number[] = [];
  const errors = new Map<string, number>();
  const progress = new Progress("check");
  const begunMs = performance.now();
  const endMs = begunMs + PERF_SECONDS * 1000;
  const writer = async (number: number): Promise<void> => {
    for (let n = 0; performance.now() < endMs && !signal.aborted; n++) {
      const dueMs = begunMs + ((n * load.clients + number) * 1000) / load.amount;
      if (dueMs >= endMs) return;
      if (dueMs > performance.now()) await sleep(dueMs - performance.now());
      await timed(clients[number % clients.length]!, newKey(prefix), seconds, errors);
      progress.show(performance.now() - begunMs, PERF_SECONDS * 1000, false);
    }
  };
  await Promise.all(Array.from({ length: load.clients }, (_, number) => writer(number)));
  progress.end();
  return { seconds, errors };
}

async function timed(
  client: Client,
  key: Buffer,
  seconds: number[],
  errors: Map<string, number>,
): Promise<void> {
  const begunMs = performance.now();
  try {
    await client.unary(KVService.methods.put, { key, value: VALUE });
    seconds.push((performance.now() - begunMs) / 1000);
  } catch (error) {
    const text = errorText(error);
    errors.set(text, (errors.get(text) ?? 0) + 1);
  }
}

function evaluate({ seconds, errors }: Measured, { amount }: Load): readonly string[] {
  const rate = Math.floor(seconds.length / PERF_SECONDS);
  const slowest = seconds.reduce((a, b) => Math.max(a, b), 0);
  const mean = seconds.reduce((a, b) => a + b, 0) / Math.max(seconds.length, 1);
  const variance = seconds.reduce((sum, value) => sum + (value - mean) ** 2, 0) / Math.max(seconds.length, 1);
  const deviation = Math.sqrt(variance);
  const reported = [...errors].map(([text, count]) => `FAIL: ERROR(${text}) -> ${count}`);
  return [
    ...(errors.size > 0 ? ["FAIL: too many errors", ...reported] : []),
    rate < amount * THROUGHPUT_SHARE_MIN
      ? `FAIL: Throughput too low: ${rate} writes/s`
      : `PASS: Throughput is ${rate} writes/s`,
    slowest > SLOWEST_SECONDS_MAX
      ? `Slowest request took too long: ${slowest.toFixed(6)}s`
      : `PASS: Slowest request took ${slowest.toFixed(6)}s`,
    deviation > DEVIATION_SECONDS_MAX
      ? `Stddev too high: ${deviation.toFixed(6)}s`
      : `PASS: Stddev is ${deviation.toFixed(6)}s`,
  ];
}

// ---- datascale ----------------------------------------------------------------------------------

const dataScaleCommand = command({
  name: "datascale",
  use: "datascale [options] [flags]",
  text: "Check the memory usage of holding data for different workloads on a given server endpoint.",
  flags: flagsOf("/etcdctl-check-datascale/"),
  run: action(async (session) => {
    const load = loadOf(session, DATA_LOADS);
    const prefix = session.flags.prefix;
    await rejectExistingKeys(session, prefix, "");
    const [endpoint = ""] = await session.endpoints();
    const before = await residentBytes(session, endpoint);
    const { amount, clients } = load;
    process.stdout.write(
      `Start data scale check for work load [${amount} key-value pairs, ${VALUE.length} bytes per key-value, ${clients} concurrent clients].\n`,
    );
    const used = await withCleanUp(session, prefix, async (signal) => {
      await fill(await session.clientOfEach(), load, prefix, signal);
      return (await residentBytes(session, endpoint)) - before;
    });
    const megabytes = (used / 1024 / 1024).toFixed(2);
    process.stdout.write(`PASS: Approximate system memory used : ${megabytes} MB.\n`);
  }),
});

async function fill(
  all: readonly Client[],
  { amount, clients }: Load,
  prefix: string,
  signal: AbortSignal,
): Promise<void> {
  const progress = new Progress("check");
  let next = 0;
  const writer = async (number: number): Promise<void> => {
    const client = all[number % all.length]!;
    while (next < amount && !signal.aborted) {
      next++;
      await client.unary(KVService.methods.put, { key: newKey(prefix), value: VALUE });
      progress.show(next, amount);
    }
  };
  try {
    await Promise.all(Array.from({ length: clients }, (_, number) => writer(number)));
  } catch (error) {
    throw new CommandError(EXIT_ERROR, errorText(error));
  } finally {
    progress.end();
  }
}

export const checkCommand: Command = command({
  name: "check",
  text: "commands for checking properties of the etcd cluster",
  group: "Utility commands",
  commands: [dataScaleCommand, perfCommand],
});
