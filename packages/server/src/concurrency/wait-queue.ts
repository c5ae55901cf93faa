/**
 * A place in a queue of keys under a common prefix. Each lease has one key, and the keys are
 * ordered by creation. The owner of the oldest key is at the front: it holds the lock, or is the
 * leader. Everyone waits only for the key before its own, so that a deleted key wakes one waiter.
 *
 *     name/              the prefix
 *     name/694d77aa9e38  the place of the lease with this id (hexadecimal);
 *                        its create revision says when it joined
 */

import { assert, keyBytes, keyString } from "@etcd-ts/base";
import {
  type Compare,
  CompareResult,
  CompareTarget,
  createCompare,
  createDeleteRangeRequest,
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  decodeEvent,
  decodeKeyValue,
  EtcdError,
  EventType,
  type KeyValue,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  type ResponseHeader,
  type ResponseOp,
  SortOrder,
  SortTarget,
  type Status,
  type TxnRequest,
  type WatchResponse,
} from "@etcd-ts/proto";
import type { LocalClient } from "./local-client.ts";
import { type Procedure, result } from "./procedure.ts";

/** TTL of the lease that is granted if the client names none. */
const OWN_LEASE_TTL_SECONDS = 60;

/** The keys of one lock or election: from `low` to before `high`, as `keyString`s. */
export interface WaitQueue {
  readonly low: string;
  readonly high: string;
}

export interface Place {
  readonly key: Uint8Array;
  readonly lease: bigint;
}

/** A place that has been taken. */
export interface Joined {
  readonly header: ResponseHeader;
  /** When the place was taken: now, or by an earlier call. */
  readonly revision: number;
  /** The key that an earlier call wrote. Undefined if this call took the place. */
  readonly earlier: KeyValue | undefined;
  /** The key at the front when the place was taken. */
  readonly front: KeyValue;
}

export function queueOf(name: Uint8Array): WaitQueue {
  const text = keyString(name);
  return { low: `${text}/`, high: `${text}0` };
}

/** The place of a lease. If `lease` is 0, a new lease is granted. */
export function* placeIn(client: LocalClient, queue: WaitQueue, lease: bigint): Procedure<Place> {
  const owner = yield* leaseOrOwn(client, lease);
  return { key: keyBytes(queue.low + owner.toString(16)), lease: owner };
}

/** A client without a lease gets a new one, which nobody keeps alive. */
export function* leaseOrOwn(client: LocalClient, lease: bigint): Procedure<bigint> {
  if (lease !== 0n) return lease;
  return (yield* result(client.grantLease(OWN_LEASE_TTL_SECONDS))).id;
}

/**
 * Takes the place and writes `value`, unless an earlier call has taken it. If the call is cancelled
 * before it knows the result, the key may stay, as in upstream. A deletion could not tell it from
 * the key of the client's next call, which may hold the lock.
 */
export function* join(
  client: LocalClient,
  queue: WaitQueue,
  { key, lease }: Place,
  value: Uint8Array,
): Procedure<Joined> {
  const front: RequestOp = { case: "requestRange", value: frontOf(queue) };
  const request = createTxnRequest({
    compare: [creation(key, 0)],
    success: [{ case: "requestPut", value: createPutRequest({ key, value, lease }) }, front],
    failure: [{ case: "requestRange", value: createRangeRequest({ key }) }, front],
  });
  const response = yield* result(client.txn(request));
  const header = response.header!;
  const earlier = response.succeeded ? undefined : keyValueOf(response.responses[0]!);
  const joinedAt = earlier === undefined ? header.revision : earlier.createRevision;
  return { header, revision: joinedAt, earlier, front: keyValueOf(response.responses[1]!) };
}

/**
 * Leaves the place that was taken at `revision`. Does nothing if the key was created again since.
 */
export function leaving(key: Uint8Array, revision: number): TxnRequest {
  return createTxnRequest({
    compare: [creation(key, revision)],
    success: [{ case: "requestDeleteRange", value: createDeleteRangeRequest({ key }) }],
  });
}

/** Waits until everyone who joined before `revision` has left. */
export function* reachFront(client: LocalClient, queue: WaitQueue, revision: number): Procedure<void> {
  for (;;) {
    const response = yield* result(client.range(lastOf(queue, revision - 1)));
    const before = onlyKeyValue(response);
    if (before === undefined) return;
    yield* untilDeleted(client, before.key, response.header!);
  }
}

/**
 * Confirms that the key created at `revision` still exists: its lease may have ended during the
 * wait. A key that was created again is at the back of the queue, and does not count.
 */
export function* confirmPlace(
  client: LocalClient,
  key: Uint8Array,
  revision: number,
  ifLost: Status,
): Procedure<ResponseHeader> {
  const response = yield* result(client.range(createRangeRequest({ key })));
  if (onlyKeyValue(response)?.createRevision !== revision) throw new EtcdError(ifLost);
  return response.header!;
}

function* untilDeleted(client: LocalClient, key: Uint8Array, seen: ResponseHeader): Procedure<void> {
  const watch = client.watch({ key, startRevision: seen.revision + 1 });
  try {
    for (;;) {
      const response = yield* result(watch.next());
      if (hasDeletion(response)) return;
    }
  } finally {
    watch.close();
  }
}

function hasDeletion(response: WatchResponse): boolean {
  return response.events.some((event) => decodeEvent(event).type === EventType.DELETE);
}

/** Reads the key at the front of the queue. */
export function frontOf({ low, high }: WaitQueue): RangeRequest {
  return createRangeRequest({
    key: keyBytes(low),
    rangeEnd: keyBytes(high),
    sortTarget: SortTarget.CREATE,
    sortOrder: SortOrder.ASCEND,
    limit: 1,
  });
}

/** Reads the newest key that was created at or before a revision. */
function lastOf({ low, high }: WaitQueue, maxCreateRevision: number): RangeRequest {
  return createRangeRequest({
    key: keyBytes(low),
    rangeEnd: keyBytes(high),
    sortTarget: SortTarget.CREATE,
    sortOrder: SortOrder.DESCEND,
    maxCreateRevision,
    limit: 1,
  });
}

/** Compares the create revision of a key. It is 0 if the key does not exist. */
export function creation(key: Uint8Array, createRevision: number): Compare {
  return createCompare({
    key,
    target: CompareTarget.CREATE,
    result: CompareResult.EQUAL,
    targetUnion: "createRevision",
    createRevision,
  });
}

/** The key in a response that has at most one. */
function onlyKeyValue({ kvs }: RangeResponse): KeyValue | undefined {
  return kvs[0] === undefined ? undefined : decodeKeyValue(kvs[0]);
}

/** The key in a response of a txn that has exactly one. */
function keyValueOf(response: ResponseOp): KeyValue {
  const kv = response.case === "responseRange" ? onlyKeyValue(response.value) : undefined;
  assert(kv !== undefined, "a waiter that has joined is in the queue");
  return kv;
}
