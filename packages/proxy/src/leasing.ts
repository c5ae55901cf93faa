/**
 * `--experimental-leasing-prefix`: the writer's side of clientv3's leasing protocol. The owner of
 * the key PREFIX + K serves reads of K from its memory. A writer sets that key to `REVOKE`, and
 * waits until the owner deletes it or its lease expires.
 *
 * This proxy never becomes an owner. It could not authorize a read without a member, and its
 * linearizable reads would be stale after any write that ignores the protocol.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { EMPTY_BYTES, equalBytes, utf8Bytes } from "@etcd-ts/base";
import {
  CompareResult,
  CompareTarget,
  createCompare,
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  decodeClientRequest,
  decodeKeyValue,
  KVService,
  type Method,
  type RequestOp,
  type TxnRequest,
  withNestedTxns,
} from "@etcd-ts/proto";
import type { Forward } from "./caller.ts";
import { type KeyRange, Namespace } from "./namespace.ts";

const { put, deleteRange, txn } = KVService.methods;
const REVOKE = utf8Bytes("REVOKE");
const POLL_MS_MAX = 500;

export function withLeasing(forward: Forward, prefix: string): Forward {
  const leasingKeys = new Namespace(prefix);
  return async (call, method, bytes) => {
    const success = operationsOf(method, bytes);
    const guarded = writtenRanges(success).map((range) => leasingKeys.prefixRequest(range));
    if (guarded.length === 0) return forward(call, method, bytes);
    const commit = async (request: TxnRequest) =>
      txn.response.decode(await forward(call, txn, txn.request.encode(request)));
    const failure = guarded.map(
      (range): RequestOp => ({ case: "requestRange", value: createRangeRequest(range) }),
    );
    for (let delayMs = 2; ; delayMs = Math.min(2 * delayMs, POLL_MS_MAX)) {
      const { header, succeeded, responses } = await commit({
        compare: guarded.map(isAbsent),
        success,
        failure,
      });
      if (succeeded) return method.response.encode({ ...responses[0]!.value, header });
      for (const kv of responses.flatMap((op) => (op.case === "responseRange" ? op.value.kvs : []))) {
        const { key, value } = decodeKeyValue(kv);
        if (!equalBytes(value, REVOKE)) await commit(revocationOf(key));
      }
      await sleep(delayMs);
    }
  };
}

/** The request as a branch of a txn. Empty if the method writes no keys. */
function operationsOf(method: Method, bytes: Uint8Array): RequestOp[] {
  if (method === put) return [{ case: "requestPut", value: decodeClientRequest(put, bytes) }];
  if (method === deleteRange)
    return [{ case: "requestDeleteRange", value: decodeClientRequest(deleteRange, bytes) }];
  return method === txn ? [{ case: "requestTxn", value: decodeClientRequest(txn, bytes) }] : [];
}

function writtenRanges(success: RequestOp[]): KeyRange[] {
  return withNestedTxns(createTxnRequest({ success }))
    .flatMap((nested) => [...nested.success, ...nested.failure])
    .flatMap((op) => {
      if (op.case === "requestPut") return { key: op.value.key, rangeEnd: EMPTY_BYTES };
      return op.case === "requestDeleteRange" ? { key: op.value.key, rangeEnd: op.value.rangeEnd } : [];
    });
}

function isAbsent(range: KeyRange) {
  return createCompare({
    ...range,
    target: CompareTarget.CREATE,
    result: CompareResult.EQUAL,
    targetUnion: "createRevision",
  });
}

function revocationOf(key: Uint8Array): TxnRequest {
  const value = createPutRequest({ key, value: REVOKE, ignoreLease: true });
  return { compare: [isAbsent({ key })], success: [], failure: [{ case: "requestPut", value }] };
}
