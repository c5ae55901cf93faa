/**
 * A load generator for one kind of call. It runs in its own process: `node generator.js '{…}'`.
 * Prints one line of JSON with the number of responses in the measured time and their latencies.
 *
 *     url, path        address and path
 *     call             put, random-put, get, serializable-get, range, count, txn or fill
 *     keys             how many keys are used at random; 1: one hot key
 *     connections, streams
 *     warmUpSeconds, seconds     0 seconds: each key once (fill)
 *     limit, revision  for ranges
 *     ratePerSecond    limit of the calls per second
 *     valueBytes       for puts and fills
 */
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { HpackDecoder } from "@etcd-ts/grpc";
import { Connection } from "./connection.ts";
import type { GeneratorOptions } from "./load.ts";
import {
  fillMessage,
  framed,
  getMessage,
  KEY_DIGITS,
  keyOf,
  putMessage,
  putsPerFrame,
  rangeMessage,
  txnMessage,
  VALUE_BYTES,
} from "./requests.ts";

const RESUME_MS = 5;

const PATHS: Record<string, string> = { put: "Put", "random-put": "Put", txn: "Txn", fill: "Txn" };

const options: GeneratorOptions = JSON.parse(process.argv[2]!);
const keysPerFill = putsPerFrame(options.valueBytes);
const latencies: number[] = [];
/** A fill counts from its first call. */
let measuring = options.call === "fill";
let errors = 0;
let completed = 0;
let sent = 0;
let begin = 0;
const next = source(options);
const connections = Array.from(
  { length: options.connections },
  () =>
    new Connection(options.url, pathOf(options), {
      next: take,
      done: onDone,
      lost: onLost,
      tlsOptions: { rejectUnauthorized: false },
    }),
);

begin = performance.now();
if (options.ratePerSecond > 0) setInterval(resume, RESUME_MS);
await Promise.all(connections.map((connection) => connection.start(options.streams)));
if (options.call === "fill") await filled();
else await timed();

async function timed() {
  await sleep(options.warmUpSeconds * 1000);
  measuring = true;
  const start = performance.now();
  await sleep(options.seconds * 1000);
  measuring = false;
  report((performance.now() - start) / 1000);
}

async function filled() {
  const all = Math.ceil(options.keys / keysPerFill);
  while (completed < all) await sleep(10);
  report((performance.now() - begin) / 1000);
}

function report(seconds: number) {
  for (const connection of connections) connection.stop();
  latencies.sort((a, b) => a - b);
  const at = (share: number) =>
    latencies[Math.min(latencies.length - 1, Math.floor(latencies.length * share))] ?? 0;
  const result = {
    requests: completed,
    errors,
    seconds,
    perSecond: completed / seconds,
    p50Ms: at(0.5),
    p99Ms: at(0.99),
    maxMs: at(1),
    ...(errors > 0 && { lastError: lastError() }),
  };
  process.stdout.write(`${JSON.stringify(result)}\n`, () => process.exit(0));
}

/**
 * What a server said of a call that failed: without it nobody can tell a fault from a busy machine.
 */
function lastError() {
  const lastFailure = connections
    .map((connection) => connection.lastFailure)
    .find(({ length }) => length > 0);
  if (lastFailure === undefined) return "a stream was reset";
  const fields: string[] = [];
  new HpackDecoder(0, 65_536).decode(lastFailure, 0, lastFailure.length, fields);
  return fields[fields.indexOf("grpc-message") + 1];
}

function resume() {
  for (const connection of connections) connection.resume();
}

function onDone(latencyMs: number, ok: boolean) {
  if (!ok) errors++;
  if (!measuring) return;
  completed++;
  latencies.push(latencyMs);
}

function onLost(reason: string) {
  process.stderr.write(`a connection was lost: ${reason}\n`);
  process.exit(1);
}

/** Returns the bytes of the next call, or undefined if it is too early for it. */
function take() {
  if (options.ratePerSecond > 0 && sent >= ((performance.now() - begin) / 1000) * options.ratePerSecond) {
    return undefined;
  }
  sent++;
  return next();
}

function source({ call, keys, limit, revision, valueBytes }: GeneratorOptions) {
  switch (call) {
    case "put":
      return patched(framed(putMessage(0, valueBytes)), keys);
    case "random-put":
      return withRandomEnd(patched(framed(putMessage(0, valueBytes)), keys), valueBytes ?? VALUE_BYTES);
    case "txn":
      return patched(framed(txnMessage(0)), keys);
    case "get":
      return patched(framed(getMessage(0)), keys);
    case "serializable-get":
      return patched(framed(getMessage(0, { serializable: true })), keys);
    case "range":
      return constant(framed(rangeMessage(0, { limit, revision })));
    case "count":
      return constant(framed(rangeMessage(0, { countOnly: true })));
    case "fill":
      return fills(keys, valueBytes);
    default:
      throw new Error(`unknown call ${call}`);
  }
}

function constant(body: Buffer) {
  return () => body;
}

/**
 * Returns the body with a random key below `keys` at each place of the key's number. Valid until
 * the next call.
 */
function patched(template: Buffer, keys: number) {
  const body = Buffer.from(template);
  if (keys === 1) return constant(body);
  const key = keyOf(0);
  const places: number[] = [];
  for (let at = body.indexOf(key); at !== -1; at = body.indexOf(key, at + 1)) places.push(at + key.length);
  return () => {
    let n = Math.floor(Math.random() * keys);
    for (let digit = 1; digit <= KEY_DIGITS; digit++, n = Math.floor(n / 10)) {
      for (const end of places) body[end - digit] = 48 + (n % 10);
    }
    return body;
  };
}

/** Replaces the last `length` bytes of each body, with bytes that repeat too rarely to compress. */
function withRandomEnd(next: () => Buffer, length: number) {
  const pool = randomBytes(1024 * 1024 + length);
  let at = 0;
  return () => {
    const body = next();
    at = (at + length) % (pool.length - length);
    pool.copy(body, body.length - length, at, at + length);
    return body;
  };
}

function fills(keys: number, valueBytes?: number) {
  let at = 0;
  return () => {
    if (at >= keys) return undefined;
    const lo = at;
    at = Math.min(keys, lo + keysPerFill);
    return framed(fillMessage(lo, at, valueBytes));
  };
}

function pathOf({ call }: GeneratorOptions) {
  return `/etcdserverpb.KV/${PATHS[call] ?? "Range"}`;
}
