/** A transaction on several keys, and its response. */

import { keyBytes, utf8Bytes, utf8String } from "@etcd-ts/base";
import {
  type Compare,
  CompareResult,
  CompareTarget,
  createCompare,
  createDeleteRangeRequest,
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  decodeKeyValue,
  type RequestOp,
  type ResponseOp,
  type TxnRequest,
  type TxnResponse,
} from "@etcd-ts/proto";

export interface TxnOperation {
  readonly kind: "txn";
  readonly compares: readonly TxnCompare[];
  readonly success: readonly TxnStep[];
  readonly failure: readonly TxnStep[];
}

/** True if the key has this value. If `value` is undefined: true if the key does not exist. */
export interface TxnCompare {
  readonly key: string;
  readonly value: string | undefined;
}

export type TxnStep =
  | { readonly kind: "put"; readonly key: string; readonly value: string }
  | { readonly kind: "delete"; readonly key: string }
  /** With `atRevision` 0, it sees the changes of earlier steps. */
  | { readonly kind: "get"; readonly key: string; readonly atRevision: number };

export interface TxnOutcome {
  readonly succeeded: boolean;
  /** For each step: the value that it read, or the number of keys that it deleted. */
  readonly results: readonly (string | number | undefined)[];
}

export function txnRequestOf({ compares, success, failure }: TxnOperation): TxnRequest {
  return createTxnRequest({
    compare: compares.map(compareOf),
    success: success.map(requestOf),
    failure: failure.map(requestOf),
  });
}

export function txnOutcomeOf({ succeeded, responses }: TxnResponse): TxnOutcome {
  return { succeeded, results: responses.map(resultOf) };
}

function compareOf({ key, value }: TxnCompare): Compare {
  const common = { key: keyBytes(key), result: CompareResult.EQUAL };
  return value === undefined
    ? createCompare({ ...common, target: CompareTarget.CREATE, targetUnion: "createRevision" })
    : createCompare({
        ...common,
        target: CompareTarget.VALUE,
        targetUnion: "value",
        value: utf8Bytes(value),
      });
}

function requestOf(step: TxnStep): RequestOp {
  const key = keyBytes(step.key);
  switch (step.kind) {
    case "put":
      return { case: "requestPut", value: createPutRequest({ key, value: utf8Bytes(step.value) }) };
    case "delete":
      return { case: "requestDeleteRange", value: createDeleteRangeRequest({ key }) };
    case "get":
      return { case: "requestRange", value: createRangeRequest({ key, revision: step.atRevision }) };
  }
}

function resultOf(response: ResponseOp): string | number | undefined {
  if (response.case === "responseDeleteRange") return response.value.deleted;
  const kv = response.case === "responseRange" ? response.value.kvs[0] : undefined;
  return kv === undefined ? undefined : utf8String(decodeKeyValue(kv).value);
}
