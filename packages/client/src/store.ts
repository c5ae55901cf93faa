/** The methods for keys, watches, locks and elections. Checks arguments, and delegates the rest. */

import { EMPTY_BYTES } from "@etcd-ts/base";
import {
  createDeleteRangeRequest,
  createRangeRequest,
  type DeleteRangeResponse,
  KVService,
  type RangeRequest,
  type RequestOp,
} from "@etcd-ts/proto";
import { Election } from "./concurrency/election.ts";
import { acquire, Lock, type LockOptions, whileHolding } from "./concurrency/lock.ts";
import { Cache, type CacheOptions } from "./kv/cache.ts";
import {
  type Change,
  type FollowOptions,
  follow,
  type Reset,
  type Watcher,
  type WatchOptions,
  watch,
} from "./kv/changes.ts";
import { commitGuarded, WRITE_RULES, type WriteOptions } from "./kv/guard.ts";
import {
  type ByteRange,
  type Entry,
  type ExplicitRange,
  type Key,
  type KeyInfo,
  type KeyRange,
  Keyspace,
  LEASE_RULES,
  type LeaseOption,
  RANGE_RULES,
} from "./kv/keyspace.ts";
import { createListing, type Listing, type ListOptions, type ReadOptions, readPages } from "./kv/listing.ts";
import { runTransact, type TransactionView } from "./kv/transact.ts";
import { Transaction } from "./kv/transaction.ts";
import { runUpdate, type UpdateAction, type UpdateResult } from "./kv/update.ts";
import { BYTES_CODEC, jsonCodec, type Schema, TEXT_CODEC, type ValueCodec } from "./kv/value-codec.ts";
import { Registration } from "./lease/registration.ts";
import type { SessionRegistry } from "./lease/session.ts";
import type { WaitOptions } from "./rpc/time-budget.ts";
import {
  BOOLEAN,
  check,
  checkOptions,
  FUNCTION,
  KEY,
  oneOf,
  POSITIVE,
  REQUEST_RULES,
  SIGNAL,
  STRING,
} from "./runtime/arguments.ts";
import type { Subscription } from "./watch/subscription.ts";

/** The result of a write. */
export interface WriteResult {
  /** The revision of the cluster after the write. */
  readonly revision: number;
}

/** The result of a deletion. */
export interface DeleteResult extends WriteResult {
  /** The number of deleted keys. */
  readonly deleted: number;
}

const READ_RULES = { ...REQUEST_RULES, revision: POSITIVE, serializable: BOOLEAN };
const PUT_RULES = { ...WRITE_RULES, ...LEASE_RULES };
const COUNT_RULES = { ...RANGE_RULES, ...READ_RULES };
const KEYS_RULES = { ...COUNT_RULES, limit: POSITIVE, reverse: BOOLEAN, pageSize: POSITIVE };
const LIST_RULES = { ...KEYS_RULES, onInvalid: FUNCTION };
const FOLLOW_RULES = {
  key: KEY,
  ...RANGE_RULES,
  all: BOOLEAN,
  includePrevious: BOOLEAN,
  signal: SIGNAL,
  onInvalid: FUNCTION,
};
const WATCH_RULES = {
  ...FOLLOW_RULES,
  fromRevision: POSITIVE,
  allowFutureRevision: BOOLEAN,
  eventType: oneOf("put", "delete"),
};
const CACHE_RULES = { ...RANGE_RULES, ...REQUEST_RULES, onChange: FUNCTION, onInvalid: FUNCTION };

/**
 * The keys under a prefix, with values of type `V`. Stores are cheap, immutable views that share
 * their client's connection. A failed request rejects with a `RequestError`, a wrong argument with
 * a `TypeError`, and an undecodable value with an `InvalidValueError`.
 */
export class Store<V> {
  /** @internal */
  readonly keyspace: Keyspace<V>;
  /** @internal */
  protected readonly sessions: SessionRegistry;

  /** @internal */
  constructor(keyspace: Keyspace<V>, sessions: SessionRegistry) {
    this.keyspace = keyspace;
    this.sessions = sessions;
  }

  /** The prefix of all keys of this store. */
  get prefix(): string {
    return this.keyspace.prefix;
  }

  /** The codec of the values. */
  get codec(): ValueCodec<V> {
    return this.keyspace.codec;
  }

  /** A view of the keys under `prefix`, including locks and elections. No separator is added. */
  namespace(prefix: string): Store<V> {
    const joined = this.prefix + check("the prefix", prefix, STRING);
    return new Store(new Keyspace(this.keyspace.client, joined, this.codec), this.sessions);
  }

  /** A view with UTF-8 text values, which is the default. */
  text(): Store<string> {
    return this.withCodec(TEXT_CODEC);
  }

  /** A view with binary values. */
  bytes(): Store<Uint8Array> {
    return this.withCodec(BYTES_CODEC);
  }

  /** A view with JSON values. A schema validates every read and write, and supplies the type. */
  json<W = unknown>(schema?: Schema<W>): Store<W> {
    return this.withCodec(jsonCodec(schema));
  }

  /** A view with values in any other format. */
  withCodec<W>(codec: ValueCodec<W>): Store<W> {
    check("codec.encode", codec?.encode, FUNCTION);
    check("codec.decode", codec.decode, FUNCTION);
    return new Store(new Keyspace(this.keyspace.client, this.prefix, codec), this.sessions);
  }

  /** Reads a key. Returns undefined if it does not exist. */
  async get(key: Key, options: ReadOptions = {}): Promise<Entry<V> | undefined> {
    const request = createRangeRequest();
    request.key = this.keyspace.key(key);
    const { kvs } = await this.read(request, checkOptions(options, READ_RULES));
    return this.keyspace.maybeEntry(kvs[0]);
  }

  /**
   * Writes a key. If the request fails, the error's `outcome` says whether it may have happened.
   */
  async put(key: Key, value: V, options: LeaseOption & WriteOptions = {}): Promise<WriteResult> {
    const request = this.keyspace.putRequest(key, value, checkOptions(options, PUT_RULES));
    const { header } = await (options.guard === undefined
      ? this.keyspace.client.invoke(KVService.methods.put, request, options)
      : this.commit({ case: "requestPut", value: request }, options));
    return { revision: header!.revision };
  }

  /** Deletes a key, if it exists. */
  async delete(key: Key, options: WriteOptions = {}): Promise<DeleteResult> {
    return await this.remove({ key: this.keyspace.key(key) }, options);
  }

  /**
   * Deletes `{ prefix }`, `{ from, to }` or `{ all: true }` atomically. Empty bounds are an error.
   */
  async deleteRange(range: ExplicitRange, options: WriteOptions = {}): Promise<DeleteResult> {
    return await this.remove(this.keyspace.explicitRange(range), options);
  }

  /** The entries of a range in key order, all from one revision. */
  list(options: ListOptions = {}): Listing<Entry<V>> {
    const { keyspace } = this;
    const range = keyspace.range(checkOptions(options, LIST_RULES));
    const pages = () => readPages(keyspace.client, range, options);
    return createListing(pages, (pair) => keyspace.validEntry(pair, options.onInvalid));
  }

  /** Like `list`, without transferring values. */
  keys(options: Omit<ListOptions, "onInvalid"> = {}): Listing<KeyInfo> {
    const { keyspace } = this;
    const range = keyspace.range(checkOptions(options, KEYS_RULES));
    const pages = () => readPages(keyspace.client, { ...range, keysOnly: true }, options);
    return createListing(pages, (pair) => keyspace.info(pair));
  }

  /** The number of keys in a range. */
  async count(options: KeyRange & ReadOptions = {}): Promise<number> {
    const range = this.keyspace.range(checkOptions(options, COUNT_RULES));
    return (await this.read(createRangeRequest({ ...range, countOnly: true }), options)).count;
  }

  /** Starts building a transaction. */
  txn(): Transaction<V> {
    return new Transaction(this.keyspace);
  }

  /**
   * Replaces a value with the result of `change`, which receives undefined for an absent key, and
   * can also return `DELETE` or `KEEP`. The key keeps its lease. `change` runs again after a
   * concurrent write, but never after an error. `timeoutMs` limits all attempts together.
   */
  async update<Next extends V | UpdateAction = V>(
    key: Key,
    change: (current: V | undefined) => Next | Promise<Next>,
    options: WriteOptions = {},
  ): Promise<UpdateResult<Next extends symbol ? V | undefined : V>> {
    const result = await runUpdate(this.keyspace, key, check("the callback", change, FUNCTION), options);
    // Only `DELETE` and `KEEP` can leave the key absent.
    return result as UpdateResult<Next extends symbol ? V | undefined : V>;
  }

  /**
   * Like `update`, for several keys: runs `body` as a serializable transaction. It runs again if a
   * key that it read has changed, so it must have no other side effects. If it throws, nothing is
   * written. The server's `--max-txn-ops` (128) limits the keys read, and the keys written.
   */
  async transact<Result>(
    body: (view: TransactionView<V>) => Result | Promise<Result>,
    options: WriteOptions = {},
  ): Promise<Result> {
    check("the callback", body, FUNCTION);
    return await runTransact(this.keyspace, body, options);
  }

  /**
   * Delivers every revision that changes the selected keys, once and in order, across reconnects.
   * Throws a `WatchGapError` if that has become impossible.
   */
  watch(options: WatchOptions): Watcher<V>;
  watch(options: WatchOptions = {}, callback?: unknown): Watcher<V> {
    rejectCallback(callback);
    return watch(this.keyspace, checkOptions(options, WATCH_RULES));
  }

  /** Delivers the current entries as a reset, then every change, and a new reset after a gap. */
  follow(options: FollowOptions): Subscription<Reset<V> | Change<V>>;
  follow(options: FollowOptions = {}, callback?: unknown): Subscription<Reset<V> | Change<V>> {
    rejectCallback(callback);
    return follow(this.keyspace, checkOptions(options, FOLLOW_RULES));
  }

  /**
   * Keeps a local copy of a range, through any outage, until it is closed. Resolves when the copy
   * is complete.
   */
  async cache(options: CacheOptions<V> = {}): Promise<Cache<V>> {
    return await new Cache(this.keyspace, checkOptions(options, CACHE_RULES)).start();
  }

  /**
   * Keeps a key in existence, through any outage, until the registration is closed. Resolves when
   * the key is first stored. It outlives the process by `ttlSeconds` (default: 30).
   */
  async register(
    key: Key,
    value: V,
    options: WaitOptions & { readonly ttlSeconds?: number | undefined } = {},
  ): Promise<Registration<V>> {
    checkOptions(options, { ...REQUEST_RULES, ttlSeconds: POSITIVE });
    return await new Registration(this.keyspace, key, value).start(this.sessions, options);
  }

  /**
   * Waits for a lock, in order of arrival. It excludes Go's `concurrency.Mutex` and `etcdctl lock`
   * of the same name, and is not reentrant. Store nothing else under `NAME/`, including other
   * locks.
   */
  async lock(name: Key, options: LockOptions = {}): Promise<Lock> {
    const claim = { name, value: EMPTY_BYTES, holder: "handle" } as const;
    return new Lock(await acquire(this.keyspace, this.sessions, claim, options));
  }

  /** Runs `body` with a lock. Rejects with a `LeaseLostError` if the lock was lost meanwhile. */
  async withLock<Result>(
    name: Key,
    body: (lock: Lock) => Result | Promise<Result>,
    options: LockOptions = {},
  ): Promise<Result> {
    check("the callback", body, FUNCTION);
    const claim = { name, value: EMPTY_BYTES, holder: "callback" } as const;
    return await whileHolding(new Lock(await acquire(this.keyspace, this.sessions, claim, options)), body);
  }

  /** The election of this name. Its candidates publish values of this store's type. */
  election(name: Key): Election<V> {
    return new Election(this.keyspace, this.sessions, name);
  }

  private read(request: RangeRequest, options: ReadOptions) {
    request.revision = options.revision ?? 0;
    request.serializable = options.serializable ?? false;
    return this.keyspace.client.invoke(KVService.methods.range, request, options);
  }

  private async remove(range: Partial<ByteRange>, options: WriteOptions): Promise<DeleteResult> {
    const request = createDeleteRangeRequest(range);
    if (checkOptions(options, WRITE_RULES).guard === undefined) {
      const response = await this.keyspace.client.invoke(KVService.methods.deleteRange, request, options);
      return { revision: response.header!.revision, deleted: response.deleted };
    }
    const { header, responses } = await this.commit({ case: "requestDeleteRange", value: request }, options);
    return { revision: header!.revision, deleted: (responses[0]!.value as DeleteRangeResponse).deleted };
  }

  private commit(operation: RequestOp, options: WriteOptions) {
    return commitGuarded(this.keyspace.client, { compare: [], success: [operation], failure: [] }, options);
  }
}

function rejectCallback(callback: unknown): void {
  if (typeof callback === "function")
    throw new TypeError("a watch takes no callback; read it with for await");
}
