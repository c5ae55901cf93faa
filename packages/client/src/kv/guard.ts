/** Writes that the server applies only while a lock or a leadership is held. */

import { utf8Bytes } from "@etcd-ts/base";
import {
  createRangeRequest,
  decodeKeyValue,
  KVService,
  type RequestOp,
  type TxnRequest,
  type TxnResponse,
} from "@etcd-ts/proto";
import { LeaseLostError } from "../lease/keep-alive.ts";
import type { RequestOptions, RpcClient } from "../rpc/rpc-client.ts";
import { isObject, POSITIVE, REQUEST_RULES, type Rules, TEXT_OR_BYTES } from "../runtime/arguments.ts";
import { comparison } from "./comparison.ts";
import type { Key } from "./keyspace.ts";

/** A lock or a leadership. */
export interface Guard {
  /** The key that represents it, including the namespace. */
  readonly fullKey: Key;
  /** The revision that created the key. */
  readonly createRevision: number;
  /**
   * Higher for each later holder: the revision at which it was won. It is comparable with
   * `ETCD_LOCK_REV` of `etcdctl lock`, and with `Mutex.Header().Revision` in Go.
   */
  readonly fencingToken: number;
  /** The ID of its lease. Keys that are attached to it are deleted together with it. */
  readonly leaseId: string;
  /** Aborts only when it is no longer held. It limits the cleanup that follows a request to stop. */
  readonly lossSignal?: AbortSignal;
}

/** Accepted by every method that writes keys. */
export interface WriteOptions extends RequestOptions {
  /**
   * Writes only while this lock or leadership is held, and otherwise rejects with a
   * `LeaseLostError`. Unlike other options, it must not be `undefined`.
   */
  readonly guard?: Guard;
}

export const WRITE_RULES: Rules = {
  ...REQUEST_RULES,
  guard: [
    "a lock or a leadership",
    (v) =>
      isObject(v) && TEXT_OR_BYTES[1](v.fullKey) && [v.createRevision, v.fencingToken].every(POSITIVE[1]),
    "rejects undefined",
  ],
};

/**
 * Sends a transaction. If the guard is lost, neither branch runs. The `success` branch is not
 * nested under the guard, because upstream exempts nested writes from its quota.
 */
export async function commitGuarded(
  client: RpcClient,
  request: TxnRequest,
  options: WriteOptions,
): Promise<TxnResponse> {
  const { guard } = options;
  if (guard === undefined) return await client.invoke(KVService.methods.txn, request, options);
  // A restore can bring back the key of a holder that has had a successor.
  if (guard.lossSignal?.aborted)
    throw new LeaseLostError(guard.leaseId, "has ended", guard.lossSignal.reason);
  const key = typeof guard.fullKey === "string" ? utf8Bytes(guard.fullKey) : guard.fullKey;
  const isHeld = comparison(key, "createRevision", "==", guard.createRevision);
  // The read tells a lost guard from a failed condition, and makes a transaction without writes
  // linearizable.
  const failure: RequestOp[] = [{ case: "requestRange", value: createRangeRequest({ key }) }];
  if (request.failure.length > 0)
    failure.push({ case: "requestTxn", value: { compare: [isHeld], success: request.failure, failure: [] } });
  const guarded = { compare: [...request.compare, isHeld], success: request.success, failure };
  const response = await client.invoke(KVService.methods.txn, guarded, options);
  if (response.succeeded) return response;
  const [read, nested] = response.responses;
  const pair = read?.case === "responseRange" ? read.value.kvs[0] : undefined;
  if (pair === undefined || decodeKeyValue(pair).createRevision !== guard.createRevision)
    throw new LeaseLostError(guard.leaseId, "no longer holds its key");
  return { ...response, responses: nested?.case === "responseTxn" ? nested.value.responses : [] };
}
