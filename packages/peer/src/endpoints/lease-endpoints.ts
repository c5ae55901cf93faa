/**
 * Requests about leases from other members for their clients (`peer-protocol.md`), since only the
 * leader keeps the deadlines. A response waits until everything that was committed at the request's
 * arrival is applied.
 */

import { concatBytes, currentActivity, keyBytes } from "@etcd-ts/base";
import type { Routes } from "@etcd-ts/http";
import { type Exchange, type Handler, respondWithError } from "@etcd-ts/http";
import {
  createLeaseTimeToLiveResponse,
  decodeLeaseInternalRequest,
  decodeLeaseKeepAliveRequest,
  ERRORS,
  encodeLeaseInternalResponse,
  encodeLeaseKeepAliveResponse,
  type LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
  type Status,
} from "@etcd-ts/proto";
import { BarrierRead, type Read, type ReadProgress, renewLease, type ServedMember } from "@etcd-ts/server";
import type { PeerHttpParts } from "./endpoint-context.ts";

const BODY_BYTES_MAX = 64 * 1024;
const PROTOBUF = [["Content-Type", "application/protobuf"]] as const;
const NOT_CAUGHT_UP = "waiting for node to catch up its applied index has timed out";
/** How many keys are encoded at a time. That takes less than a millisecond. */
const SLICE_KEYS = 2000;

export function addLeaseEndpoints(routes: Routes, parts: PeerHttpParts): void {
  routes.add("/leases", leaseHandler(parts, decodeLeaseKeepAliveRequest, renew));
  routes.add("/leases/internal", leaseHandler(parts, decodeLeaseInternalRequest, timeToLive));
}

type Responder<R> = (exchange: Exchange, member: ServedMember, request: R) => void;

/** When these endpoints reject a method, they do not list the allowed ones. */
function leaseHandler<R>(
  { handle }: PeerHttpParts,
  decode: (bytes: Uint8Array) => R,
  respond: Responder<R>,
): Handler {
  return (exchange) => {
    if (exchange.method !== "POST") return respondWithError(exchange, 405, "Method Not Allowed");
    exchange.readBody(BODY_BYTES_MAX, (body) => {
      if (body === undefined) return respondWithError(exchange, 413, "request body too large");
      const request = decoded(decode, body);
      if (request === undefined) return respondWithError(exchange, 400, "error unmarshalling request");
      // These requests do not name the cluster.
      exchange.peer.gate?.open();
      handle.submit((member) => respond(exchange, member, request));
    });
  };
}

/** Calls `then` when everything that is committed now is applied, or with an error. */
function whenCurrent(member: ServedMember, lease: bigint, then: (error: Status | undefined) => void): void {
  // The member's time, on which its certainty depends, is exact only at the end of a turn.
  member.atTurnEnd(() => {
    if (isCurrent(member, lease)) then(undefined);
    else member.read(new BarrierRead(then));
  });
}

/**
 * Whether the leader can respond without the read barrier. A keep-alive stream forwards one renewal
 * at a time, so a second round trip would halve the number of leases that it can keep alive. That
 * a lease does not exist is only reported after the barrier.
 */
function isCurrent({ leadership, status, lessor, nowMs }: ServedMember, lease: bigint): boolean {
  const isCaughtUp = leadership.isCertain && status.appliedIndex >= status.committedIndex;
  return isCaughtUp && lessor.status(lease, nowMs) !== undefined;
}

function decoded<R>(decode: (bytes: Uint8Array) => R, body: Uint8Array): R | undefined {
  try {
    return decode(body);
  } catch {
    return undefined;
  }
}

function renew(exchange: Exchange, member: ServedMember, { id }: { id: bigint }): void {
  const { lessor, expiryClock } = member;
  const held = lessor.hold(id, expiryClock.timeMs);
  whenCurrent(member, id, (error) => {
    if (error !== undefined) {
      lessor.release(held);
      return respondWithError(exchange, 408, NOT_CAUGHT_UP);
    }
    renewLease(member, id, (outcome) => {
      lessor.release(held);
      if (outcome.error === undefined)
        exchange.respond(
          200,
          PROTOBUF,
          encodeLeaseKeepAliveResponse({ header: undefined, id, ttl: outcome.ttlSeconds }),
        );
      else if (outcome.error === ERRORS.leaseNotFound) respondWithError(exchange, 404, "lease not found");
      else respondWithError(exchange, 400, "not a primary lessor");
    });
  });
}

function timeToLive(
  exchange: Exchange,
  member: ServedMember,
  { leaseTimeToLiveRequest: request }: { leaseTimeToLiveRequest: LeaseTimeToLiveRequest | undefined },
): void {
  whenCurrent(member, request?.id ?? 0n, (error) => {
    if (error === undefined) serveTimeToLive(exchange, member, request);
    else respondWithError(exchange, 408, NOT_CAUGHT_UP);
  });
}

function serveTimeToLive(
  exchange: Exchange,
  member: ServedMember,
  request: LeaseTimeToLiveRequest | undefined,
): void {
  // If the request is empty, upstream never responds (known bugs).
  if (request === undefined) return respondWithError(exchange, 400, "error unmarshalling request");
  const { lessor, nowMs, leadership, expiryClock } = member;
  if (!leadership.isCertain) return respondWithError(exchange, 500, "not a primary lessor");
  const status = lessor.status(request.id, nowMs, expiryClock.timeMs);
  if (status === undefined) return respondWithError(exchange, 404, "lease not found");
  const times = {
    header: { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 },
    id: request.id,
    ttl: status.remainingSeconds,
    grantedTtl: status.ttlSeconds,
  };
  member.read(new LeaseKeysResponse(exchange, times, request.keys ? lessor.keysOf(request.id) : []));
}

/** Responds with a lease and its keys. There can be millions, so every turn encodes only some. */
export class LeaseKeysResponse implements Read {
  readonly call = currentActivity();
  readonly linearizable = false;
  arrivedAtMs = 0;
  private readonly parts: Uint8Array[] = [];

  /** `times`: the response without keys. */
  constructor(
    private readonly exchange: Exchange,
    private readonly times: Partial<LeaseTimeToLiveResponse>,
    private readonly keys: readonly string[],
  ) {}

  get gone(): boolean {
    return this.exchange.gone;
  }

  /** The client merges the parts of the response when it decodes them. */
  run(): ReadProgress {
    const from = this.parts.length * SLICE_KEYS;
    const keys = this.keys.slice(from, from + SLICE_KEYS).map(keyBytes);
    const part = createLeaseTimeToLiveResponse(from === 0 ? { ...this.times, keys } : { keys });
    this.parts.push(encodeLeaseInternalResponse({ leaseTimeToLiveResponse: part }));
    if (from + SLICE_KEYS < this.keys.length) return "more";
    this.exchange.respond(200, PROTOBUF, concatBytes(this.parts));
    return "done";
  }

  fail(): void {
    respondWithError(this.exchange, 408, NOT_CAUGHT_UP);
  }

  /** If it runs again, it goes on: the response does not depend on the state any more. */
  close(): void {}
}
