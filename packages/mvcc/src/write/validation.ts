/**
 * Checks of a request that need nothing but the request (`api-semantics.md`). They run in
 * upstream's order, which decides which of several errors the sender sees.
 */

import {
  type DeleteRangeRequest,
  ERRORS,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  SortOrder,
  SortTarget,
  type Status,
  type TxnRequest,
} from "@etcd-ts/proto";
import { hasOverlaps } from "./overlaps.ts";

export function validateRange(request: RangeRequest): Status | undefined {
  if (request.key.length === 0) return ERRORS.emptyKey;
  const { sortOrder, sortTarget } = request;
  if (sortOrder < SortOrder.NONE || sortOrder > SortOrder.DESCEND) return ERRORS.invalidSortOption;
  if (sortTarget < SortTarget.KEY || sortTarget > SortTarget.VALUE) return ERRORS.invalidSortOption;
  return undefined;
}

export function validatePut(request: PutRequest): Status | undefined {
  if (request.key.length === 0) return ERRORS.emptyKey;
  if (request.ignoreValue && request.value.length > 0) return ERRORS.valueProvided;
  if (request.ignoreLease && request.lease !== 0n) return ERRORS.leaseProvided;
  return undefined;
}

export function validateDeleteRange(request: DeleteRangeRequest): Status | undefined {
  return request.key.length === 0 ? ERRORS.emptyKey : undefined;
}

export function validateTxn(request: TxnRequest, opsMax: number): Status | undefined {
  return (
    validateOps(request, opsMax) ?? validateOverlaps(request.success) ?? validateOverlaps(request.failure)
  );
}

/**
 * Checks sizes, keys and options on all levels. A nested txn may use as many operations as its
 * parent has left.
 */
function validateOps(request: TxnRequest, opsMax: number): Status | undefined {
  const ops = Math.max(request.compare.length, request.success.length, request.failure.length);
  if (ops > opsMax) return ERRORS.tooManyOps;
  for (const compare of request.compare) {
    if (compare.key.length === 0) return ERRORS.emptyKey;
  }
  for (const op of request.success) {
    const status = validateOp(op, opsMax - ops);
    if (status !== undefined) return status;
  }
  for (const op of request.failure) {
    const status = validateOp(op, opsMax - ops);
    if (status !== undefined) return status;
  }
  return undefined;
}

function validateOp(op: RequestOp, opsLeft: number): Status | undefined {
  switch (op.case) {
    case "requestRange":
      return validateRange(op.value);
    case "requestPut":
      return validatePut(op.value);
    case "requestDeleteRange":
      return validateDeleteRange(op.value);
    case "requestTxn":
      return validateOps(op.value, opsLeft);
    case undefined:
      return ERRORS.keyNotFound;
  }
}

function validateOverlaps(ops: readonly RequestOp[]): Status | undefined {
  // The most common lists need no further check.
  if (ops.length === 0 || (ops.length === 1 && ops[0]!.case !== "requestTxn")) return undefined;
  return hasOverlaps(ops) ? ERRORS.duplicateKey : undefined;
}
