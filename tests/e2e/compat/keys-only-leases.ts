/** 3.7 omits the leases from most ranges with `keys_only`, so comparisons leave them out too. */

import {
  decodeKeyValue,
  encodeKeyValue,
  KVService,
  type RangeRequest,
  type RangeResponse,
  SortTarget,
  type TxnRequest,
  type TxnResponse,
} from "@etcd-ts/proto";

/** Returns the response itself if it has no such lease. */
export function withoutKeysOnlyLeases(path: string, request: Uint8Array, response: Buffer): Buffer {
  const { range, txn } = KVService.methods;
  if (response.length === 0) return response;
  if (path === range.path) {
    const decoded = range.response.decode(response);
    if (clearRange(range.request.decode(request), decoded))
      return Buffer.from(range.response.encode(decoded));
  } else if (path === txn.path) {
    const decoded = txn.response.decode(response);
    if (clearTxn(txn.request.decode(request), decoded)) return Buffer.from(txn.response.encode(decoded));
  }
  return response;
}

/** Returns whether it has changed the response. */
function clearRange({ keysOnly, sortTarget }: RangeRequest, response: RangeResponse): boolean {
  if (!keysOnly || sortTarget === SortTarget.VALUE) return false;
  const kvs = response.kvs.map((kv) => decodeKeyValue(kv));
  response.kvs = kvs.map((kv) => encodeKeyValue({ ...kv, lease: 0n }));
  return kvs.some(({ lease }) => lease !== 0n);
}

function clearTxn({ success, failure }: TxnRequest, { succeeded, responses }: TxnResponse): boolean {
  const changes = responses.map((response, i) => {
    const request = (succeeded ? success : failure)[i];
    if (request?.case === "requestRange" && response.case === "responseRange")
      return clearRange(request.value, response.value);
    return (
      request?.case === "requestTxn" &&
      response.case === "responseTxn" &&
      clearTxn(request.value, response.value)
    );
  });
  return changes.includes(true);
}
