/** Put (`api-semantics.md`): reads all that it needs before it changes anything. */

import type { PutRequest } from "@etcd-ts/proto";
import { MISS } from "@etcd-ts/storage";
import { LIVE } from "../index/key-slots.ts";
import { KeyValueList } from "../read/key-value-list.ts";
import { newestKv } from "../read/key-value-reader.ts";
import { KVS_TAG } from "../read/responses.ts";
import { parsed, parseKeyValue } from "../records/key-value.ts";
import type { StoreState } from "../state/store-state.ts";
import type { StoreError } from "../state/store-types.ts";
import type { Writer } from "./writer.ts";

/** Why the state before the write rejects the put. Undefined if it does not. */
export function putError(state: StoreState, request: PutRequest): StoreError | undefined {
  if (request.lease !== 0n && !state.leases.exists(request.lease)) return "ErrGRPCLeaseNotFound";
  if (!request.ignoreValue && !request.ignoreLease) return undefined;
  return liveSlot(state, request.key) < 0 ? "ErrGRPCKeyNotFound" : undefined;
}

/**
 * Puts, and returns the previous key-value if the request wants it (undefined if there was none).
 * MISS: nothing has changed, because the previous key-value must first come from disk. Call only if
 * the put is not rejected.
 */
export function applyPut(
  state: StoreState,
  writer: Writer,
  request: PutRequest,
): KeyValueList | undefined | typeof MISS {
  const { index } = state;
  const slot = needsPreviousKv(request) ? liveSlot(state, request.key) : -1;
  if (slot < 0) {
    writer.put(request.key, request.value, request.lease);
    return undefined;
  }
  let { value } = request;
  let previous: KeyValueList | undefined;
  if (request.prevKv || request.ignoreValue) {
    const kv = newestKv(state, slot);
    if (kv === MISS) return MISS;
    if (request.ignoreValue) {
      parseKeyValue(kv, 0, kv.length);
      value = kv.subarray(parsed.valueStart, parsed.valueEnd);
    }
    if (request.prevKv) {
      previous = new KeyValueList(index.arena, KVS_TAG);
      previous.addBytes(kv);
    }
  }
  writer.put(request.key, value, request.ignoreLease ? index.records.lease(slot) : request.lease);
  return previous;
}

/** Whether the put depends on the existing key-value. */
export function needsPreviousKv(request: PutRequest): boolean {
  return request.prevKv || request.ignoreValue || request.ignoreLease;
}

/** The slot of a key that exists; −1 if it does not. */
export function liveSlot(state: StoreState, key: Uint8Array): number {
  const { index } = state;
  const slot = index.find(key);
  return slot >= 0 && (index.slots.flags(slot) & LIVE) !== 0 ? slot : -1;
}
