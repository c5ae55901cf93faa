/**
 * The quota on the size of the database (`api-semantics.md`). A request fits if the size of the
 * file plus the request's estimated cost is below the quota. A request without cost always fits.
 */

import {
  type PutRequest,
  type RaftCommand,
  RaftRequestField,
  type RequestOp,
  type TxnRequest,
  withNestedTxns,
} from "@etcd-ts/proto";
import type { ControlField } from "./raft-request.ts";

const QUOTA_BYTES_DEFAULT = 2 * 1024 * 1024 * 1024;
/** Estimated overhead of a stored key. */
const PUT_COST_BYTES = 256;
const LEASE_COST_BYTES = 64;

/**
 * The limit for a value of `--quota-backend-bytes`: 0 means the default, and a negative number no
 * limit.
 */
export function effectiveQuota(configured: number): number {
  if (configured < 0) return Number.POSITIVE_INFINITY;
  return configured === 0 ? QUOTA_BYTES_DEFAULT : configured;
}

/** The quota in a member's status: the limit, or a negative number for none. */
export function reportedQuota(configured: number): number {
  return configured < 0 ? configured : effectiveQuota(configured);
}

/** Estimated number of bytes that a request adds to the database. */
export function costOf({ field, request }: RaftCommand): number {
  switch (field) {
    case RaftRequestField.put:
      return costOfPut(request);
    case RaftRequestField.txn:
      return costOfTxn(request);
    case RaftRequestField.leaseGrant:
      return LEASE_COST_BYTES;
    case RaftRequestField.range:
    case RaftRequestField.deleteRange:
    case RaftRequestField.compaction:
    case RaftRequestField.leaseRevoke:
      return 0;
    default:
      field satisfies ControlField;
      return 0;
  }
}

export function costOfPut(request: PutRequest): number {
  return PUT_COST_BYTES + request.key.length + request.value.length;
}

/** The cost of the more expensive branch, including nested txns. */
export function costOfTxn(request: TxnRequest): number {
  const txns = withNestedTxns(request);
  const nestedCosts = txns.length > 1 ? new Map<TxnRequest, number>() : undefined;
  let cost = 0;
  for (let txn = txns.pop(); txn !== undefined; txn = txns.pop()) {
    cost = Math.max(costOfOps(txn.success, nestedCosts), costOfOps(txn.failure, nestedCosts));
    nestedCosts?.set(txn, cost);
  }
  return cost;
}

function costOfOps(ops: readonly RequestOp[], nestedCosts: Map<TxnRequest, number> | undefined): number {
  let cost = 0;
  for (const op of ops) {
    if (op.case === "requestPut") cost += costOfPut(op.value);
    else if (op.case === "requestTxn") cost += nestedCosts!.get(op.value)!;
  }
  return cost;
}
