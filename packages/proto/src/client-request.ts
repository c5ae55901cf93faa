/**
 * Decodes the requests of clients, for members, proxies and relays. A request of 2 MB can repeat a
 * field a million times, and all other clients would wait while it is decoded.
 */

import { KVService } from "./gen/services.ts";
import type { Method } from "./service.ts";
import { Reader, withReader } from "./wire/reader.ts";

/** The limit on fields in a request other than a txn. Each item of a list counts as a field. */
export const REQUEST_FIELDS_MAX = 1000;
/** Enough for 64 nested txns with 64 comparisons and 64 writes each. */
export const TXN_OPS_IN_TOTAL_MAX = 10_000;
/** A range with all of its options has 15 fields, including the two that enclose it. */
export const FIELDS_PER_TXN_OP = 16;

/**
 * Throws `ProtoError` if the request is malformed or has too many fields. A txn may have as many
 * fields as `txnOpsMax` operations can need.
 */
export function decodeClientRequest<Request>(
  method: Method<Request>,
  bytes: Uint8Array,
  txnOpsMax = TXN_OPS_IN_TOTAL_MAX,
): Request {
  // A field takes at least one byte.
  if (bytes.length <= REQUEST_FIELDS_MAX) return method.request.decode(bytes);
  const isTxn = method.path === KVService.methods.txn.path;
  const reader = Reader.limitedTo(isTxn ? FIELDS_PER_TXN_OP * txnOpsMax : REQUEST_FIELDS_MAX);
  return withReader(reader, () => method.request.decode(bytes));
}
