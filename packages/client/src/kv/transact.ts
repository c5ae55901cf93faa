/**
 * Software transactional memory. An attempt reads at one revision, buffers its writes, and commits
 * them if nothing that it read has changed. Only a conflict repeats it, never an unknown outcome.
 */

import { keyString } from "@etcd-ts/base";
import {
  createDeleteRangeRequest,
  createRangeRequest,
  decodeKeyValue,
  type KeyValue,
  KVService,
  type PutRequest,
  type RangeResponse,
  type RequestOp,
} from "@etcd-ts/proto";
import { isError } from "../rpc/request-error.ts";
import type { RpcClient } from "../rpc/rpc-client.ts";
import { checkOptions } from "../runtime/arguments.ts";
import { comparison } from "./comparison.ts";
import type { WriteOptions } from "./guard.ts";
import {
  type Key,
  type Keyspace,
  keyspaceOf,
  LEASE_RULES,
  type LeaseOption,
  type StoreReference,
} from "./keyspace.ts";
import { OptimisticWrite } from "./optimistic.ts";

/** The view of the store inside `transact`. */
export interface TransactionView<V> {
  /** Reads from the attempt's snapshot, or returns the attempt's own write. */
  get(key: Key): Promise<V | undefined>;
  /** Buffers a write. Without options the key keeps its lease, and so it counts as read. */
  put(key: Key, value: V, options?: LeaseOption): void;
  /** Buffers a deletion. */
  delete(key: Key): void;
  /** The same transaction, with the namespace and value type of another store. */
  in<W>(store: StoreReference<W>): TransactionView<W>;
}

interface Write {
  readonly key: Uint8Array;
  /** Undefined for a deletion. */
  readonly put: PutRequest | undefined;
  /** Whether the stored key keeps its lease, if it exists. */
  readonly keepsLease: boolean;
}

export async function runTransact<V, Result>(
  keyspace: Keyspace<V>,
  body: (view: TransactionView<V>) => Result | Promise<Result>,
  options: WriteOptions,
): Promise<Result> {
  const call = new OptimisticWrite(keyspace.client, options);
  for (;;) {
    const attempt = new Attempt(call);
    try {
      const result = await body(attempt.view(keyspace));
      const isCommitted = await attempt.commit();
      if (isCommitted) return result;
    } catch (error) {
      if (!attempt.isCompacted) throw error;
    }
    await call.pauseAfterConflict();
  }
}

class Attempt {
  /** Whether compaction has removed the snapshot, which counts as a conflict. */
  isCompacted = false;
  private readonly client: RpcClient;
  private readonly reads = new Map<string, { key: Uint8Array; pair: Promise<KeyValue | undefined> }>();
  private readonly writes = new Map<string, Write>();
  /** The first read fixes the revision of the snapshot, so concurrent reads wait for it. */
  private firstRead: Promise<RangeResponse> | undefined;
  private isFinished = false;

  constructor(private readonly call: OptimisticWrite) {
    this.client = call.client;
  }

  view<V>(keyspace: Keyspace<V>): TransactionView<V> {
    return {
      get: async (key) => await this.get(keyspace, keyspace.key(key)),
      put: (key, value, options = {}) => {
        const put = keyspace.putRequest(key, value, checkOptions(options, LEASE_RULES));
        const name = this.nameOf(put.key);
        const earlier = this.writes.get(name);
        const inherits = options.lease === undefined && options.keepLease !== false;
        if (inherits) put.lease = earlier?.put?.lease ?? 0n;
        this.writes.set(name, { key: put.key, put, keepsLease: inherits && (earlier?.keepsLease ?? true) });
      },
      delete: (relative) => {
        const key = keyspace.key(relative);
        this.writes.set(this.nameOf(key), { key, put: undefined, keepsLease: false });
      },
      in: (store) => this.view(keyspaceOf(store, this.client)),
    };
  }

  /** Returns false after a conflict. */
  async commit(): Promise<boolean> {
    this.isFinished = true;
    const operations = await Promise.all([...this.writes.values()].map((write) => this.operationOf(write)));
    const compare = [];
    for (const { key, pair } of this.reads.values())
      compare.push(comparison(key, "modRevision", "==", (await pair)?.modRevision ?? 0));
    if (operations.length > 0) return (await this.call.commit(compare, operations)) !== undefined;
    await this.call.checkGuard();
    return true;
  }

  private async operationOf({ key, put, keepsLease }: Write): Promise<RequestOp> {
    if (put === undefined) return { case: "requestDeleteRange", value: createDeleteRangeRequest({ key }) };
    // The server rejects the request to keep the lease of an absent key.
    put.ignoreLease = keepsLease && (put.ignoreLease || (await this.read(key)) !== undefined);
    return { case: "requestPut", value: put };
  }

  private async get<V>(keyspace: Keyspace<V>, key: Uint8Array): Promise<V | undefined> {
    const write = this.writes.get(this.nameOf(key));
    if (write) return write.put && keyspace.codec.decode(write.put.value);
    const pair = await this.read(key);
    return pair && keyspace.entry(pair).value;
  }

  private read(key: Uint8Array): Promise<KeyValue | undefined> {
    const name = keyString(key);
    if (!this.reads.has(name)) this.reads.set(name, { key, pair: this.fetch(key) });
    return this.reads.get(name)!.pair;
  }

  private async fetch(key: Uint8Array): Promise<KeyValue | undefined> {
    const revision = this.firstRead === undefined ? 0 : (await this.firstRead).header!.revision;
    const request = createRangeRequest({ key, revision });
    const read = this.client.invoke(KVService.methods.range, request, this.call.budget());
    this.firstRead ??= read;
    try {
      const [pair] = (await read).kvs;
      return pair && decodeKeyValue(pair);
    } catch (error) {
      this.isCompacted ||= isError(error, "compacted");
      throw error;
    }
  }

  private nameOf(key: Uint8Array): string {
    if (this.isFinished) throw new TypeError("the transaction has ended; is an await missing?");
    return keyString(key);
  }
}
