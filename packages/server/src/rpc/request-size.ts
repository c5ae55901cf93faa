/**
 * Counts the list items of encoded requests: txn operations, URLs and watch filters. A request of
 * 2 MB can have a million, and decoding them would take a tenth of a second.
 */

import { BYTES, eachField, Reader } from "@etcd-ts/proto";
import { KEYLESS_TXNS, VALUES_IN_LIST } from "../limits.ts";

/** Smaller requests are decoded quickly, whatever they contain. */
const SMALL_BYTES = 16_384;
/** Deeper txns are rejected when they are decoded. */
const DEPTH_MAX = 500;
/** Fields of TxnRequest: compare, success, failure. */
const [FIRST_LIST, LAST_LIST] = [1, 3];
/** The field of RequestOp with a nested txn. */
const NESTED_TXN = 4;

/**
 * Applies the rule of `validateTxn`, and {@link KEYLESS_TXNS}. False if the bytes are malformed.
 */
export function hasTooManyOps(bytes: Uint8Array, opsMax: number): boolean {
  if (bytes.length <= SMALL_BYTES) return false;
  const reader = new Reader();
  reader.open(bytes, 0, bytes.length);
  return exceeds(reader, opsMax, 0, { keyless: Math.max(KEYLESS_TXNS.value, 2 * opsMax) });
}

/** Looks at the txn from `reader.pos` to `reader.end`. */
function exceeds(reader: Reader, opsMax: number, depth: number, budget: { keyless: number }): boolean {
  if (depth > DEPTH_MAX) return false;
  const counts = [0, 0, 0, 0];
  /** Start and end of each nested txn. */
  const nested: number[] = [];
  const isWhole = eachField(reader, (list, type) => {
    if (type !== BYTES || list < FIRST_LIST || list > LAST_LIST) return true;
    if (list !== FIRST_LIST) {
      eachField(reader, (field, opType) => {
        if (field === NESTED_TXN && opType === BYTES) nested.push(reader.pos, reader.end);
        return nested.length <= 2 * opsMax;
      });
    }
    return ++counts[list]! <= opsMax;
  });
  if (!isWhole) return true;
  const isKeyless = counts[1] === 0 && counts[2]! + counts[3]! <= nested.length / 2;
  if (isKeyless && depth > 0 && --budget.keyless < 0) return true;
  const opsLeft = opsMax - Math.max(...counts);
  for (let i = 0; i < nested.length; i += 2) {
    reader.pos = nested[i]!;
    reader.end = nested[i + 1]!;
    if (exceeds(reader, opsLeft, depth + 1, budget)) return true;
  }
  return false;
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
