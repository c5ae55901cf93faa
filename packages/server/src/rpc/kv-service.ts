/**
 * The service `etcdserverpb.KV`: Range, RangeStream, Put, DeleteRange, Txn and Compact
 * (`api-semantics.md`).
 */

import type { Call, StreamCall, UnaryCall } from "@etcd-ts/grpc";
import { validateDeleteRange, validatePut, validateRange, validateTxn } from "@etcd-ts/mvcc";
import {
  ERRORS,
  KVService,
  RaftRequestField,
  type RangeRequest,
  type Status,
  type TxnRequest,
} from "@etcd-ts/proto";
import { costOfPut, costOfTxn } from "../apply/quota.ts";
import { READ_TXN } from "../metrics/server-metrics.ts";
import type { ServedMember } from "../node/served-member.ts";
import { type MethodRow, replicated, serverStream, unary } from "./admission.ts";
import { proposeFor, readFor } from "./authorization.ts";
import { readOfRange } from "./range-read.ts";
import { RangeStreamRead } from "./range-stream.ts";
import { countTxnOps, LARGE_TXN_FACTOR, txnOpsInTotalMax } from "./request-size.ts";
import { TaskRead } from "./unary.ts";

const { range, rangeStream, put, deleteRange, txn, compact } = KVService.methods;

export const KV_METHODS: readonly MethodRow[] = [
  unary(range, {
    access: "per-request",
    onLearner: (request) => request.serializable,
    validate: validateRange,
    handle: onRange,
  }),
  serverStream(rangeStream, { access: "per-request", validate: validateRangeStream, handle: onRangeStream }),
  replicated(put, RaftRequestField.put, { cost: costOfPut, validate: validatePut }),
  replicated(deleteRange, RaftRequestField.deleteRange, { validate: validateDeleteRange }),
  unary(txn, {
    access: "per-request",
    screen: screenTxn,
    cost: costOfTxn,
    validate: (request, member) => validateTxn(request, member.options.maxTxnOps),
    handle: onTxn,
  }),
  replicated(compact, RaftRequestField.compaction),
];

function onRange(member: ServedMember, call: UnaryCall, request: RangeRequest): void {
  const read = readOfRange(member, call, request);
  readFor(member, call, read, (permissions) => permissions.range(request));
}

function onRangeStream(member: ServedMember, call: StreamCall, request: RangeRequest): RangeStreamRead {
  const read = new RangeStreamRead(call, member, request);
  read.begin();
  return read;
}

const SORT_ASCEND = 1;
const SORT_NONE = 0;
const TARGET_KEY = 0;

function validateRangeStream(request: RangeRequest): Status | undefined {
  const invalid = validateRange(request);
  if (invalid !== undefined) return invalid;
  const inKeyOrder =
    request.sortOrder === SORT_NONE ||
    (request.sortOrder === SORT_ASCEND && request.sortTarget === TARGET_KEY);
  if (!inKeyOrder) return ERRORS.rangeStreamSortOrder;
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  const filtered =
    minModRevision !== 0 || maxModRevision !== 0 || minCreateRevision !== 0 || maxCreateRevision !== 0;
  return filtered ? ERRORS.rangeStreamRevisionFilters : undefined;
}

/** The fixed memory of a call covers this many operations. */
const UNCOUNTED_OPS = 8;
/** Approximate memory of a decoded operation, which can be two bytes of the request. */
const DECODED_OP_BYTES = 300;

/** Only large txns are rejected here, so all others get their errors in upstream's order. */
function screenTxn(bytes: Uint8Array, { options }: ServedMember, call: Call): Status | "large" | undefined {
  const opsMax = txnOpsInTotalMax(options.maxTxnOps);
  const ops = countTxnOps(bytes, opsMax);
  if (ops > opsMax) return ERRORS.tooManyOps;
  // The decoded txn may wait for a token, the barrier or the log. Holding also counts as work of
  // the connection, which spreads a burst of txns over many turns.
  if (ops > UNCOUNTED_OPS) call.hold(ops * DECODED_OP_BYTES);
  return ops > LARGE_TXN_FACTOR * options.maxTxnOps ? "large" : undefined;
}

function onTxn(member: ServedMember, call: UnaryCall, request: TxnRequest): void {
  if (isReadOnly(request) || (member.auth.enabled && hasNoKeys(request))) {
    const begin = () => member.store.readTxn(request);
    call.isRepeatable = true;
    const read = new TaskRead(call, member, READ_TXN, !isSerializable(request), begin);
    return void readFor(member, call, read, (permissions) => permissions.txn(request));
  }
  proposeFor(member, call, { field: RaftRequestField.txn, request });
}

/** Whether all operations are ranges. An empty list counts, a nested txn does not. */
function isReadOnly(request: TxnRequest): boolean {
  return [request.success, request.failure].every((ops) => ops.every((op) => op.case === "requestRange"));
}

/** Nested empty txns need no permission, so anybody could fill the log with them. */
function hasNoKeys({ compare, success, failure }: TxnRequest): boolean {
  return (
    compare.length === 0 &&
    [success, failure].every((ops) => ops.every((op) => op.case === "requestTxn" && hasNoKeys(op.value)))
  );
}

/** The txn must be read-only. A txn without operations is serializable. */
function isSerializable(request: TxnRequest): boolean {
  return [request.success, request.failure].every((ops) =>
    ops.every((op) => op.case === "requestRange" && op.value.serializable),
  );
}
