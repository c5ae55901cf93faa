/** Measures a txn before it is decoded. One of 2 MB can have a million operations. */

import {
  BYTES,
  eachField,
  FIELDS_PER_TXN_OP,
  NESTING_DEPTH_MAX,
  Reader,
  TXN_OPS_IN_TOTAL_MAX,
} from "@etcd-ts/proto";

/** Times `--max-txn-ops`. A txn without nested txns has at most three times as many. */
export const LARGE_TXN_FACTOR = 8;
/** Fields of TxnRequest: compare, success, failure. */
const [COMPARE, FAILURE] = [1, 3];
/** The last field of RequestOp. All of them are requests. */
const NESTED_TXN = 4;
/** Key, range end and value. */
const VALUES_OF_AN_OP = 3;

/** The limit on all levels together, for this value of `--max-txn-ops`. */
export function txnOpsInTotalMax(maxTxnOps: number): number {
  return Math.max(TXN_OPS_IN_TOTAL_MAX, LARGE_TXN_FACTOR * maxTxnOps);
}

/**
 * Counts the comparisons and operations of a TxnRequest on all levels, and stops at `countMax + 1`.
 * A repeated request or key within an operation is decoded each time, so it counts as one more.
 * It reads in the decoder's order, so everything that is decoded before an error is counted.
 */
export function countTxnOps(bytes: Uint8Array, countMax: number): number {
  const reader = Reader.limitedTo(FIELDS_PER_TXN_OP * countMax);
  reader.open(bytes, 0, bytes.length);
  let count = 0;
  const visitTxn = (depth: number): boolean =>
    eachField(reader, (list, type) => {
      if (type !== BYTES || list > FAILURE) return true;
      return ++count <= countMax && (list === COMPARE ? visitValues() : visitOp(depth + 1));
    });
  const visitOp = (depth: number): boolean => {
    let requests = 0;
    return eachField(reader, (field, type) => {
      if (type !== BYTES || field > NESTED_TXN) return true;
      if (++requests > 1 && ++count > countMax) return false;
      return field === NESTED_TXN ? depth < NESTING_DEPTH_MAX && visitTxn(depth + 1) : visitValues();
    });
  };
  const visitValues = (): boolean => {
    let values = 0;
    return eachField(
      reader,
      (_, type) => type !== BYTES || ++values <= VALUES_OF_AN_OP || ++count <= countMax,
    );
  };
  visitTxn(0);
  return count;
}
