/**
 * `benchmark stm`: read-modify-write transactions that are retried on conflicts. The client
 * library's STM has one isolation level, so this file issues the requests of clientv3's four.
 */

import { randomBytes, randomInt } from "node:crypto";
import { EMPTY_BYTES, utf8Bytes } from "@etcd-ts/base";
import { type Client, keepGranted, WaitQueue } from "@etcd-ts/client";
import {
  CompareResult,
  CompareTarget,
  createCompare,
  decodeKeyValue,
  KVService,
  LeaseService,
  LockService,
  type TxnResponse,
} from "@etcd-ts/proto";
import { Report } from "./report.ts";
import { type Connections, drive, type Flags, numberedKey, PACE_FLAGS, subcommand } from "./run.ts";

const kv = KVService.methods;
const KEY_BYTES = 16;
const LOCK_NAME = utf8Bytes("stmlock");
const SESSION_TTL_SECONDS = 60;

const FLAGS = {
  ...PACE_FLAGS,
  isolation: ["string", "r", "c (read committed), r (repeatable reads), s (serializable) or ss (snapshot)"],
  keys: ["uint", 1, "number of distinct keys"],
  "keys-per-txn": ["uint", 1, "keys that a transaction reads"],
  "txn-wr-percent": ["uint", 50, "percentage of those keys that it writes"],
  "stm-locker": ["string", "stm", "lock around each transaction: stm (none), lock-client or lock-rpc"],
  "val-size": ["uint", 8, "value size in bytes"],
} as const;

/** Resolves with the function that unlocks. */
type Lock = () => Promise<() => Promise<unknown>>;

export const STM_COMMAND = subcommand("stm", "Measures software transactional memory", FLAGS, stm);

async function stm(flags: Flags<typeof FLAGS>, connections: Connections): Promise<string> {
  const {
    isolation,
    keys,
    "keys-per-txn": keysPerTxn,
    "txn-wr-percent": percent,
    "stm-locker": locker,
  } = flags;
  if (percent > 100) throw new Error(`expected [0, 100] --txn-wr-percent, got (${percent})`);
  if (keysPerTxn > keys)
    throw new Error(`expected --keys-per-txn between 0 and ${keys}, got (${keysPerTxn})`);
  if (!["c", "r", "s", "ss"].includes(isolation)) throw new Error(`unexpected isolation "${isolation}"`);
  if (!["stm", "lock-client", "lock-rpc"].includes(locker))
    throw new Error(`unexpected stm locker "${locker}"`);
  const clients = await connections.clients();
  const workers = await Promise.all(
    clients.map(async (client) => ({ client, lock: await createLock(client, locker) })),
  );
  const report = new Report("stm", flags);
  await drive(workers, flags, ({ client, lock }) => {
    const numbers = new Set<number>();
    while (numbers.size < keysPerTxn) numbers.add(randomInt(keys));
    const chosen = [...numbers].map((number) => numberedKey(number, KEY_BYTES));
    return report.measure(async () => {
      const unlock = await lock?.();
      await transact(client, chosen, flags).finally(unlock);
    });
  });
  return report.finish();
}

async function transact(
  client: Client,
  keys: readonly Uint8Array[],
  flags: Flags<typeof FLAGS>,
): Promise<void> {
  const { isolation } = flags;
  const readsSnapshot = isolation.startsWith("s");
  const written = keys.slice(0, Math.floor((keys.length * flags["txn-wr-percent"]) / 100));
  const success = written.map((key) => ({
    case: "requestPut" as const,
    value: { key, value: randomBytes(flags["val-size"]) },
  }));
  // A failed commit at a serializable level returns the snapshot for the next attempt.
  const failure = readsSnapshot ? keys.map((key) => ({ case: "requestRange" as const, value: { key } })) : [];
  for (let state = await readKeys(client, keys, readsSnapshot); ; ) {
    const { revision, modRevisions } = state;
    const compare =
      isolation === "c"
        ? []
        : keys.map((key, index) => guard(key, CompareResult.EQUAL, modRevisions[index]!));
    if (isolation === "ss")
      compare.push(...written.map((key) => guard(key, CompareResult.LESS, revision + 1)));
    const response = await client.unary(kv.txn, { compare, success, failure });
    if (response.succeeded) return;
    state = readsSnapshot
      ? { revision: response.header!.revision, modRevisions: modRevisionsOf(response) }
      : await readKeys(client, keys, false);
  }
}

async function readKeys(client: Client, keys: readonly Uint8Array[], readsSnapshot: boolean) {
  const modRevisions: number[] = [];
  let revision = 0;
  for (const key of keys) {
    const value = { key, revision, serializable: revision > 0 };
    const response = await client.unary(kv.txn, { success: [{ case: "requestRange", value }] });
    if (readsSnapshot) revision ||= response.header!.revision;
    modRevisions.push(...modRevisionsOf(response));
  }
  return { revision, modRevisions };
}

function modRevisionsOf({ responses }: TxnResponse): number[] {
  return responses.map((it) =>
    it.case === "responseRange" && it.value.kvs[0] ? decodeKeyValue(it.value.kvs[0]).modRevision : 0,
  );
}

function guard(key: Uint8Array, result: CompareResult, modRevision: number) {
  return createCompare({ key, result, target: CompareTarget.MOD, targetUnion: "modRevision", modRevision });
}

async function createLock(client: Client, locker: string): Promise<Lock | undefined> {
  if (locker === "stm") return undefined;
  const sentMs = performance.now();
  const granted = await client.unary(LeaseService.methods.leaseGrant, { ttl: SESSION_TTL_SECONDS });
  const { id, signal } = await keepGranted(client, granted, sentMs);
  if (locker === "lock-rpc")
    return async () => {
      const { key } = await client.unary(LockService.methods.lock, { name: LOCK_NAME, lease: id });
      return () => client.unary(LockService.methods.unlock, { key });
    };
  const queue = new WaitQueue(client, LOCK_NAME);
  return async () => {
    const ticket = await queue.join(id, EMPTY_BYTES, signal);
    if (!(await queue.waitForTurn(ticket, signal))) throw new Error("the session has expired");
    return () => client.unary(kv.deleteRange, { key: ticket.key });
  };
}
