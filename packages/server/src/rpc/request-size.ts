/**
 * Counts the list items of encoded requests: txn operations, URLs and watch filters. A request of
 * 2 MB can have a million, and decoding them would take a tenth of a second.
 */

import { BYTES, eachField, NESTING_DEPTH_MAX, Reader } from "@etcd-ts/proto";
import { VALUES_IN_LIST } from "../limits.ts";

/** Smaller requests are decoded quickly, whatever they contain. */
const SMALL_BYTES = 16_384;
/** Fields of TxnRequest: compare, success, failure. */
const [COMPARE, FAILURE] = [1, 3];
/** The last field of RequestOp. All of them are requests. */
const NESTED_TXN = 4;
/** Key, range end and value. */
const VALUES_OF_AN_OP = 3;

/**
 * Counts the comparisons and operations of a TxnRequest on all levels, and stops at `countMax + 1`.
 * A repeated request or key within an operation is decoded each time, so it counts as one more.
 * It reads in the decoder's order, so everything that is decoded before an error is counted.
 */
export function countTxnOps(bytes: Uint8Array, countMax: number): number {
  const reader = new Reader();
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

/** Fields of WatchRequest and WatchCreateRequest. */
const CREATE_REQUEST = 1;
const FILTERS = 5;

/** For a request with a list of strings, such as the URLs of a member. */
export function hasTooManyFields(bytes: Uint8Array): boolean {
  let count = 0;
  return !search(bytes, () => ++count <= VALUES_IN_LIST.value);
}

/** For a WatchRequest. */
export function hasTooManyFilters(bytes: Uint8Array): boolean {
  let count = 0;
  return !search(bytes, (field, type, reader) => {
    if (++count > VALUES_IN_LIST.value) return false;
    if (field !== CREATE_REQUEST || type !== BYTES) return true;
    return eachField(reader, (inner, innerType) => {
      count += inner === FILTERS && innerType === BYTES ? reader.end - reader.pos : 1;
      return count <= VALUES_IN_LIST.value;
    });
  });
}

function search(bytes: Uint8Array, visit: (field: number, type: number, reader: Reader) => boolean): boolean {
  if (bytes.length <= SMALL_BYTES) return true;
  const reader = new Reader();
  reader.open(bytes, 0, bytes.length);
  return eachField(reader, (field, type) => visit(field, type, reader));
}
