/**
 * Sends the core's calls to other members over HTTP (`peer-protocol.md`): versions, leases
 * and promotions. The URLs of a member are tried in order, starting with the one that last worked.
 */

import { setImmediate as nextTurn } from "node:timers/promises";
import {
  decodeLeaseInternalResponse,
  decodeLeaseKeepAliveResponse,
  ERRORS,
  encodeLeaseInternalRequest,
  encodeLeaseKeepAliveRequest,
  Reader,
  type Status,
} from "@etcd-ts/proto";
import { decodeMemberList, type LeaseTimes, type PeerRequest, type PeerResponse } from "@etcd-ts/server";
import type { FailoverUrls } from "@etcd-ts/transport";
import type { HttpRequest, PeerClient } from "./transport/peer-client.ts";

interface HttpCall extends Omit<HttpRequest, "timeoutMs"> {
  /** Returns undefined if the body is not a valid response, so that the next URL is tried. */
  read(body: Buffer): PeerResponse | undefined | Promise<PeerResponse | undefined>;
  /** The errors for status codes other than 200. */
  readonly errors?: ReadonlyMap<string, Status>;
}

const UNAVAILABLE: PeerResponse = { kind: "unavailable" };

export async function sendPeerRequest(
  client: PeerClient,
  urls: FailoverUrls | undefined,
  request: PeerRequest,
  timeoutMs: number,
): Promise<PeerResponse> {
  const { read, errors, ...query } = httpCallOf(request);
  const deadlineMs = performance.now() + timeoutMs;
  for (const url of urls?.candidates ?? []) {
    const leftMs = deadlineMs - performance.now();
    if (leftMs <= 0) return UNAVAILABLE;
    const reply = await client.request(url, { ...query, timeoutMs: leftMs });
    if (!reply.ok) {
      urls?.failed(url);
      continue;
    }
    if (reply.status !== 200) {
      const error = errors?.get(`${reply.status} ${reply.body.toString().trim()}`);
      if (error !== undefined) return { kind: "rejected", error };
      continue;
    }
    const response = await orUndefined(() => read(reply.body));
    if (response !== undefined) return response;
  }
  return UNAVAILABLE;
}

function httpCallOf(request: PeerRequest): HttpCall {
  switch (request.kind) {
    case "versions":
      return { path: "/version", read: versionsOf };
    case "renew-lease":
      return {
        path: "/leases",
        headers: PROTOBUF,
        body: encodeLeaseKeepAliveRequest({ id: request.lease }),
        errors: LEASE_ERRORS,
        read: (body) => ({ kind: "lease-renewed", ttlSeconds: decodeLeaseKeepAliveResponse(body).ttl }),
      };
    case "time-to-live":
      return {
        path: "/leases/internal",
        headers: PROTOBUF,
        body: encodeLeaseInternalRequest({
          leaseTimeToLiveRequest: { id: request.lease, keys: request.withKeys },
        }),
        errors: LEASE_ERRORS,
        read: timeToLiveOf,
      };
    case "promote":
      return {
        path: `/members/promote/${request.learner}`,
        headers: request.token === undefined ? {} : { Authorization: request.token },
        body: new Uint8Array(0),
        errors: PROMOTION_ERRORS,
        read: promotionOf,
      };
  }
}

const PROTOBUF = { "Content-Type": "application/protobuf" };

const LEASE_ERRORS: ReadonlyMap<string, Status> = new Map([
  ["404 lease not found", ERRORS.leaseNotFound],
  ["408 waiting for node to catch up its applied index has timed out", ERRORS.timeoutWaitAppliedIndex],
  ["400 not a primary lessor", ERRORS.notPrimaryLessor],
  ["500 not a primary lessor", ERRORS.notPrimaryLessor],
]);

const PROMOTION_ERRORS: ReadonlyMap<string, Status> = new Map([
  ["404 membership: ID not found", ERRORS.memberNotFound],
  ["412 membership: can only promote a learner member", ERRORS.memberNotLearner],
  [`412 ${ERRORS.learnerNotReady.message}`, ERRORS.learnerNotReady],
]);

function versionsOf(body: Buffer): PeerResponse | undefined {
  const { etcdserver, etcdcluster } = JSON.parse(body.toString()) as Readonly<Record<string, unknown>>;
  if (typeof etcdserver !== "string") return undefined;
  const isDecided = typeof etcdcluster === "string" && /^\d/.test(etcdcluster);
  return { kind: "versions", server: etcdserver, cluster: isDecided ? etcdcluster : undefined };
}

/**
 * There can be millions of keys. A leader sends them in parts, and each part is decoded in a turn
 * of its own. The times are in the first part.
 */
async function timeToLiveOf(body: Buffer): Promise<PeerResponse | undefined> {
  const reader = new Reader();
  reader.open(body, 0, body.length);
  let status: LeaseTimes | undefined;
  const keys: Uint8Array[] = [];
  while (reader.pos < reader.end) {
    const start = reader.pos;
    reader.skip(reader.tag());
    const { leaseTimeToLiveResponse: part } = decodeLeaseInternalResponse(body, start, reader.pos);
    if (part === undefined) continue;
    status ??= { ttlSeconds: part.grantedTtl, remainingSeconds: part.ttl };
    for (const key of part.keys) keys.push(key);
    if (reader.pos < reader.end) await nextTurn();
  }
  return status && { kind: "time-to-live", status, keys };
}

function promotionOf(body: Buffer): PeerResponse | undefined {
  const members = decodeMemberList(body.toString());
  return members && { kind: "promoted", members };
}

/** Another release, or another program, could return anything. */
async function orUndefined(read: () => ReturnType<HttpCall["read"]>): Promise<PeerResponse | undefined> {
  try {
    return await read();
  } catch {
    return undefined;
  }
}
