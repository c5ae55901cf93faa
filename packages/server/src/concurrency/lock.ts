/**
 * Lock and Unlock (`api-semantics.md`). The owner of the key at the front of the queue holds the
 * lock.
 */

import { EMPTY_BYTES } from "@etcd-ts/base";
import {
  createDeleteRangeRequest,
  createLockResponse,
  createUnlockResponse,
  ERRORS,
  type LockRequest,
  type LockResponse,
  type ResponseHeader,
  type UnlockRequest,
  type UnlockResponse,
} from "@etcd-ts/proto";
import type { LocalClient } from "./local-client.ts";
import { type Procedure, result } from "./procedure.ts";
import {
  confirmPlace,
  type Joined,
  join,
  leaving,
  placeIn,
  queueOf,
  reachFront,
  type WaitQueue,
} from "./wait-queue.ts";

/** Waits for the lock. If the call fails or is cancelled, it leaves the queue. */
export function* lock(client: LocalClient, { name, lease }: LockRequest): Procedure<LockResponse> {
  const queue = queueOf(name);
  const place = yield* placeIn(client, queue, lease);
  const joined = yield* join(client, queue, place, EMPTY_BYTES);
  let held = false;
  try {
    const header = yield* acquired(client, queue, joined, place.key);
    held = true;
    return createLockResponse({ header, key: place.key });
  } finally {
    if (!held) client.cleanUp(leaving(place.key, joined.revision));
  }
}

function* acquired(
  client: LocalClient,
  queue: WaitQueue,
  { header, revision, front }: Joined,
  key: Uint8Array,
): Procedure<ResponseHeader> {
  if (front.createRevision === revision) return header;
  yield* reachFront(client, queue, revision);
  return yield* confirmPlace(client, key, revision, ERRORS.sessionExpired);
}

/** A missing key is not an error. */
export function* unlock(client: LocalClient, { key }: UnlockRequest): Procedure<UnlockResponse> {
  const { header } = yield* result(client.deleteRange(createDeleteRangeRequest({ key })));
  return createUnlockResponse({ header });
}
