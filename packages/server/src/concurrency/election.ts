/**
 * Elections (`api-semantics.md`). The candidate at the front of the queue is the leader, and the
 * value of its key is what it has proclaimed.
 */

import { equalBytes, keyBytes } from "@etcd-ts/base";
import {
  type CampaignRequest,
  type CampaignResponse,
  createCampaignResponse,
  createLeaderKey,
  createLeaderResponse,
  createProclaimResponse,
  createPutRequest,
  createResignResponse,
  createResponseHeader,
  createTxnRequest,
  decodeEvent,
  decodeKeyValue,
  ERRORS,
  EtcdError,
  EventType,
  type LeaderKey,
  type LeaderRequest,
  type LeaderResponse,
  type ProclaimRequest,
  type ProclaimResponse,
  type ResignRequest,
  type ResignResponse,
  type ResponseHeader,
} from "@etcd-ts/proto";
import type { LocalClient } from "./local-client.ts";
import { type Procedure, result } from "./procedure.ts";
import {
  confirmPlace,
  creation,
  frontOf,
  join,
  leaseOrOwn,
  leaving,
  placeIn,
  queueOf,
  reachFront,
  type WaitQueue,
} from "./wait-queue.ts";

/** Waits for leadership. If the call fails or is cancelled, the candidate leaves the queue. */
export function* campaign(client: LocalClient, request: CampaignRequest): Procedure<CampaignResponse> {
  const { name, value } = request;
  const queue = queueOf(name);
  const { key, lease } = yield* placeIn(client, queue, request.lease);
  const { header, revision, earlier } = yield* join(client, queue, { key, lease }, value);
  const leader = createLeaderKey({ name, key, rev: revision, lease });
  let stays = false;
  try {
    if (earlier !== undefined && !equalBytes(earlier.value, value)) yield* proclaimAs(client, leader, value);
    yield* reachFront(client, queue, revision);
    yield* confirmPlace(client, key, revision, ERRORS.electionNotLeader);
    stays = true;
    return createCampaignResponse({ header, leader });
  } finally {
    if (!stays) client.cleanUp(leaving(key, revision));
  }
}

export function* proclaim(
  client: LocalClient,
  { leader, value }: ProclaimRequest,
): Procedure<ProclaimResponse> {
  const own = given(leader);
  const lease = yield* leaseOrOwn(client, own.lease);
  const header = yield* proclaimAs(client, { ...own, lease }, value);
  return createProclaimResponse({ header });
}

function* proclaimAs(client: LocalClient, leader: LeaderKey, value: Uint8Array): Procedure<ResponseHeader> {
  const { key, rev, lease } = leader;
  const request = createTxnRequest({
    compare: [creation(key, rev)],
    success: [{ case: "requestPut", value: createPutRequest({ key, value, lease }) }],
  });
  const { succeeded, header } = yield* result(client.txn(request));
  if (!succeeded) throw new EtcdError(ERRORS.electionNotLeader);
  return header!;
}

export function* resign(client: LocalClient, { leader }: ResignRequest): Procedure<ResignResponse> {
  const { key, rev } = given(leader);
  const { header } = yield* result(client.txn(leaving(key, rev)));
  return createResignResponse({ header });
}

function given(leader: LeaderKey | undefined): LeaderKey {
  if (leader === undefined) throw new EtcdError(ERRORS.leaderFieldMissing);
  return leader;
}

export function* currentLeader(client: LocalClient, { name }: LeaderRequest): Procedure<LeaderResponse> {
  const { header, kvs } = yield* result(client.range(frontOf(queueOf(name))));
  if (kvs[0] === undefined) throw new EtcdError(ERRORS.electionNoLeader);
  return createLeaderResponse({ header, kv: kvs[0] });
}

/** Sends a leader to the observer, and waits until the observer's stream accepts more. */
export type SendLeader = (leader: LeaderResponse) => Procedure<void>;

/** Reports each new leader and each of its proclamations, until the call is cancelled. */
export function* observe(client: LocalClient, { name }: LeaderRequest, send: SendLeader): Procedure<never> {
  const queue = queueOf(name);
  for (;;) {
    const leader = yield* leaderOrNext(client, queue);
    yield* send(leader);
    yield* followUntilGone(client, leader, send);
  }
}

/** The leader, or the next candidate if there is none. */
function* leaderOrNext(client: LocalClient, queue: WaitQueue): Procedure<LeaderResponse> {
  const { header, kvs } = yield* result(client.range(frontOf(queue)));
  if (kvs[0] !== undefined) return createLeaderResponse({ header, kv: kvs[0] });
  const watch = client.watch({
    key: keyBytes(queue.low),
    rangeEnd: keyBytes(queue.high),
    startRevision: header!.revision + 1,
  });
  try {
    for (;;) {
      const response = yield* result(watch.next());
      const put = response.events
        .map((event) => decodeEvent(event))
        .find(({ type }) => type === EventType.PUT);
      if (put === undefined) continue;
      const revision = decodeKeyValue(put.kv!).modRevision;
      return createLeaderResponse({
        header: createResponseHeader({ ...response.header!, revision }),
        kv: put.kv,
      });
    }
  } finally {
    watch.close();
  }
}

function* followUntilGone(
  client: LocalClient,
  { header, kv }: LeaderResponse,
  send: SendLeader,
): Procedure<void> {
  const { key } = decodeKeyValue(kv!);
  const watch = client.watch({ key, startRevision: header!.revision + 1 });
  try {
    for (;;) {
      const response = yield* result(watch.next());
      for (const bytes of response.events) {
        const event = decodeEvent(bytes);
        if (event.type === EventType.DELETE) return;
        yield* send(createLeaderResponse({ header: response.header, kv: event.kv }));
      }
    }
  } finally {
    watch.close();
  }
}
