/** The subcommands that repeat one request: puts, ranges, transactions and keep-alives. */

import { randomBytes, randomInt } from "node:crypto";
import { concatBytes, formatMilliseconds, humanBytes, MILLISECOND, utf8Bytes } from "@etcd-ts/base";
import { type Client, errorText, prefixEnd, ZERO } from "@etcd-ts/client";
import {
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  decodeKeyValue,
  KVService,
  LeaseService,
  MaintenanceService,
  type RangeRequest,
  type RequestOp,
} from "@etcd-ts/proto";
import { Report } from "./report.ts";
import { type Connections, drive, type Flags, numberedKey, PACE_FLAGS, subcommand } from "./run.ts";

const kv = KVService.methods;
const PAGE_KEYS = 10_000;
const LEASE_TTL_SECONDS = 100;

const WRITE_FLAGS = {
  ...PACE_FLAGS,
  "key-size": ["uint", 8, "key size in bytes"],
  "val-size": ["uint", 8, "value size in bytes"],
  "key-space-size": ["uint", 1, "number of distinct keys"],
} as const;

const PUT_FLAGS = {
  ...WRITE_FLAGS,
  "sequential-keys": ["bool", false, "use the keys in order, not at random"],
  "compact-interval": ["duration", 0, "interval between compactions"],
  "compact-index-delta": ["uint", 1000, "revisions that a compaction keeps"],
  "check-hashkv": ["bool", false, "time HashKV at the end"],
} as const;

const RANGE_FLAGS = {
  ...PACE_FLAGS,
  consistency: ["string", "l", "l (linearizable) or s (serializable)"],
  limit: ["uint", 0, "maximum keys per response (0: unlimited)"],
  "count-only": ["bool", false, "read only the number of keys"],
  "keys-only": ["bool", false, "read only keys"],
  stream: ["bool", false, "use RangeStream"],
  paginate: ["bool", false, "read in pages of 10,000 keys"],
  prefix: ["bool", false, "read all keys that begin with the key"],
} as const;

const TXN_PUT_FLAGS = { ...WRITE_FLAGS, "txn-ops": ["uint", 1, "puts per transaction"] } as const;

const TXN_MIXED_FLAGS = {
  ...WRITE_FLAGS,
  consistency: RANGE_FLAGS.consistency,
  limit: ["uint", 1000, "maximum keys per response"],
  "end-key": ["string", "", "end of the range that is read (default: all keys)"],
  "rw-ratio": ["string", "1", "reads per write"],
} as const;

const KEEP_ALIVE_FLAGS = { total: PACE_FLAGS.total };

export const KV_COMMANDS = [
  subcommand("put", "Measures puts", PUT_FLAGS, put),
  subcommand("range key [end-range]", "Measures reads", RANGE_FLAGS, range),
  subcommand("txn-put", "Measures transactions of puts", TXN_PUT_FLAGS, txnPut),
  subcommand("txn-mixed", "Measures a mix of read and write transactions", TXN_MIXED_FLAGS, txnMixed),
  subcommand("lease-keepalive", "Measures lease renewals", KEEP_ALIVE_FLAGS, leaseKeepAlive),
];

async function put(flags: Flags<typeof PUT_FLAGS>, connections: Connections): Promise<string> {
  const requestOf = putRequests(flags);
  const clients = await connections.clients();
  const intervalMs = flags["compact-interval"] / MILLISECOND;
  const timer =
    intervalMs > 0 ? setInterval(compact, intervalMs, clients[0]!, flags["compact-index-delta"]) : undefined;
  const report = new Report("put", flags);
  await drive(clients, flags, (client, index) => {
    const request = requestOf(flags["sequential-keys"] ? index : randomInt(flags["key-space-size"]));
    return report.measure(() => client.invoke(kv.put, request, {}));
  }).finally(() => clearInterval(timer));
  return `${report.finish()}\n${flags["check-hashkv"] ? await hashSummary(clients[0]!, flags.endpoints[0]!) : ""}`;
}

async function range(
  flags: Flags<typeof RANGE_FLAGS>,
  connections: Connections,
  args: readonly string[],
): Promise<string> {
  const { limit, prefix, "count-only": countOnly, "keys-only": keysOnly } = flags;
  if (args.length > 2 || (args.length === 0 && !prefix))
    throw new Error("expected a key, and optionally the end of a range");
  if (flags.paginate && limit > 0) throw new Error("--paginate and --limit are mutually exclusive");
  if (countOnly && keysOnly)
    throw new Error("`--keys-only` and `--count-only` cannot be set at the same time");
  const key = utf8Bytes(args[0] ?? "");
  const request = createRangeRequest({
    key: prefix && key.length === 0 ? ZERO : key,
    rangeEnd: prefix ? prefixEnd(key) : utf8Bytes(args[1] ?? ""),
    serializable: announceConsistency(flags.consistency),
    limit,
    countOnly,
    keysOnly,
  });
  const read = (client: Client) => {
    if (flags.stream) return client.invoke(kv.rangeStream, request, {}); // Resolves after the last chunk.
    return flags.paginate ? readPages(client, request) : client.invoke(kv.range, request, {});
  };
  const clients = await connections.clients();
  const report = new Report("range", flags);
  await drive(clients, flags, (client) => report.measure(() => read(client)));
  return report.finish();
}

async function txnPut(flags: Flags<typeof TXN_PUT_FLAGS>, connections: Connections): Promise<string> {
  const { "txn-ops": length, "key-space-size": keys } = flags;
  if (length > keys)
    throw new Error(
      `expected --txn-ops no larger than --key-space-size, got txn-ops(${length}) key-space-size(${keys})`,
    );
  const requestOf = putRequests(flags);
  const clients = await connections.clients();
  const report = new Report("txn-put", flags);
  await drive(clients, flags, (client, index) => {
    const puts = Array.from(
      { length },
      (_, offset): RequestOp => ({ case: "requestPut", value: requestOf(index * length + offset) }),
    );
    return measureTxn(report, client, puts);
  });
  return `${report.finish()}\n`;
}

async function txnMixed(flags: Flags<typeof TXN_MIXED_FLAGS>, connections: Connections): Promise<string> {
  const ratio = Number(flags["rw-ratio"]);
  if (!(ratio >= 0)) throw new Error(`expected non-negative --rw-ratio, got (${flags["rw-ratio"]})`);
  const read = createRangeRequest({
    key: ZERO,
    rangeEnd: utf8Bytes(flags["end-key"] || "\0"),
    limit: flags.limit,
    serializable: announceConsistency(flags.consistency),
  });
  const requestOf = putRequests(flags);
  const clients = await connections.clients();
  const [reads, writes] = [new Report("txn-mixed-read", flags), new Report("txn-mixed-write", flags)];
  await drive(clients, flags, (client, index) =>
    Math.random() * (1 + ratio) < 1
      ? measureTxn(writes, client, [{ case: "requestPut", value: requestOf(index) }])
      : measureTxn(reads, client, [{ case: "requestRange", value: read }]),
  );
  const endMs = performance.now();
  const text = (kind: string, report: Report) =>
    `Total ${kind} Ops: ${report.count}\nDetails:${report.finish(endMs)}\n`;
  return text("Read", reads) + text("Write", writes);
}

async function leaseKeepAlive(
  flags: Flags<typeof KEEP_ALIVE_FLAGS>,
  connections: Connections,
): Promise<string> {
  const { methods } = LeaseService;
  const renewals = await Promise.all(
    (await connections.clients()).map(async (client) => {
      const { id } = await client.unary(methods.leaseGrant, { ttl: LEASE_TTL_SECONDS });
      return () => client.invoke(methods.leaseKeepAlive, { id }, {});
    }),
  );
  const report = new Report("lease-keepalive", flags);
  await drive(renewals, flags, (renew) => report.measure(renew));
  return report.finish();
}

function putRequests({
  "val-size": valueSize,
  "key-size": keySize,
  "key-space-size": keys,
}: Flags<typeof WRITE_FLAGS>) {
  const value = randomBytes(valueSize);
  return (index: number) => createPutRequest({ key: numberedKey(index % keys, keySize), value });
}

function measureTxn(report: Report, client: Client, success: RequestOp[]): Promise<void> {
  return report.measure(() => client.invoke(kv.txn, createTxnRequest({ success }), {}));
}

/** Prints the consistency, and returns whether it is serializable. */
function announceConsistency(letter: string): boolean {
  if (letter !== "l" && letter !== "s") throw new Error(`expected --consistency l or s, got (${letter})`);
  process.stdout.write(`bench with ${letter === "s" ? "serializable" : "linearizable"} range\n`);
  return letter === "s";
}

async function readPages(client: Client, request: RangeRequest): Promise<void> {
  for (const page = { ...request, limit: PAGE_KEYS }; ; ) {
    const { header, kvs, more } = await client.invoke(kv.range, page, {});
    if (!more || kvs.length === 0) return;
    page.revision ||= header!.revision;
    page.key = concatBytes([decodeKeyValue(kvs.at(-1)!).key, ZERO]);
  }
}

async function compact(client: Client, keptRevisions: number): Promise<void> {
  try {
    const revision = (await client.unary(kv.range, { key: ZERO })).header!.revision - keptRevisions;
    if (revision > 0) await client.unary(kv.compact, { revision });
  } catch (error) {
    if (!client.closed.aborted) process.stderr.write(`compaction failed: ${errorText(error)}\n`);
  }
}

async function hashSummary(client: Client, endpoint: string): Promise<string> {
  const startMs = performance.now();
  const { hash } = await client.unary(MaintenanceService.methods.hashKv, {}, { endpoint });
  const took = formatMilliseconds(performance.now() - startMs);
  const { dbSize } = await client.unary(MaintenanceService.methods.status, {}, { endpoint });
  return `HashKV Summary:\n\tHashKV: ${hash}\n\tEndpoint: ${endpoint}\n\tTime taken to get hashkv: ${took}\n\tDB size: ${humanBytes(dbSize)}\n`;
}
