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
  type RangeResponse,
  type RequestOp,
} from "@etcd-ts/proto";
import { hasReason } from "../rpc/request-error.ts";
import type { RpcClient } from "../rpc/rpc-client.ts";
import { checkOptions } from "../runtime/arguments.ts";
import {
  type Key,
  type Keyspace,
  keyspaceOf,
  LEASE_RULES,
  type LeaseOption,
  type StoreReference,
} from "./keyspace.ts";
import { OptimisticWrite, type UpdateOptions } from "./optimistic.ts";
import { comparison } from "./transaction.ts";

/** The view of the store inside `stm`. */
export interface Stm<V> {
  /** Reads from the attempt's snapshot, or returns the attempt's own write. */
  get(key: Key): Promise<V | undefined>;
  /** Buffers a write. */
  put(key: Key, value: V, options?: LeaseOption): void;
  /** Buffers a deletion. */
  delete(key: Key): void;
  /** The same transaction, with the namespace and value type of another store. */
  in<W>(store: StoreReference<W>): Stm<W>;
}

export async function runStm<V, Result>(
  keyspace: Keyspace<V>,
  body: (stm: Stm<V>) => Result | Promise<Result>,
  options: UpdateOptions,
): Promise<Result> {
  const call = new OptimisticWrite(keyspace.client, options);
  for (;;) {
    const attempt = new Attempt(call);
    try {
      const result = await body(attempt.view(keyspace));
      if (await attempt.commit()) return result;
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
  private readonly call: OptimisticWrite;
  private readonly reads = new Map<string, { key: Uint8Array; pair: Promise<KeyValue | undefined> }>();
  private readonly writes = new Map<string, RequestOp>();
  /** Its revision is the snapshot. Concurrent reads wait for it. */
  private firstRead: Promise<RangeResponse> | undefined;
  private isFinished = false;

  constructor(call: OptimisticWrite) {
    this.client = call.client;
    this.call = call;
  }

  view<V>(keyspace: Keyspace<V>): Stm<V> {
    return {
      get: async (key) => await this.get(keyspace, keyspace.key(key)),
      put: (key, value, options = {}) => {
        const request = keyspace.putRequest(key, value, checkOptions(options, LEASE_RULES));
        this.write(request.key, { case: "requestPut", value: request });
      },
      delete: (key) => {
        const request = createDeleteRangeRequest({ key: keyspace.key(key) });
        this.write(request.key, { case: "requestDeleteRange", value: request });
      },
      in: (store) => this.view(keyspaceOf(store, this.client)),
    };
  }

  /** Returns false after a conflict. */
  async commit(): Promise<boolean> {
    this.isFinished = true;
    const compare = [];
    for (const { key, pair } of this.reads.values())
      compare.push(comparison(key, "modRevision", "==", (await pair)?.modRevision ?? 0));
    if (this.writes.size > 0)
      return (await this.call.commit(compare, [...this.writes.values()])) !== undefined;
    await this.call.checkLock();
    return true;
  }

  private async get<V>(keyspace: Keyspace<V>, key: Uint8Array): Promise<V | undefined> {
    const name = this.nameOf(key);
    const write = this.writes.get(name);
    if (write) return write.case === "requestPut" ? keyspace.codec.decode(write.value.value) : undefined;
    if (!this.reads.has(name)) this.reads.set(name, { key, pair: this.fetch(key) });
    const pair = await this.reads.get(name)!.pair;
    return pair && keyspace.entry(pair).value;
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
      this.isCompacted ||= hasReason(error, "compacted");
      throw error;
    }
  }

  private write(key: Uint8Array, operation: RequestOp): void {
    this.writes.set(this.nameOf(key), operation);
  }

  private nameOf(key: Uint8Array): string {
    if (this.isFinished) throw new TypeError("the transaction has ended; is an await missing?");
    return keyString(key);
  }
}
