/**
 * The service `etcdserverpb.Lease` (`api-semantics.md`). Grants and revocations go through the
 * log. Only the leader keeps the deadlines, so it serves renewals and queries of the remaining
 * time; other members ask it.
 */

import { EMPTY_BYTES, keyBytes } from "@etcd-ts/base";
import type { UnaryCall } from "@etcd-ts/grpc";
import {
  createLeaseLeasesResponse,
  createLeaseTimeToLiveResponse,
  ERRORS,
  encodeLeaseLeasesResponse,
  encodeLeaseTimeToLiveResponse,
  type LeaseGrantRequest,
  LeaseService,
  type LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
  RaftRequestField,
  type Status,
} from "@etcd-ts/proto";
import { costOf } from "../apply/quota.ts";
import type { PermissionCheck } from "../auth/permission-check.ts";
import type { LeaderTask } from "../leader/leader-forwarder.ts";
import type { LeaseTimes, PeerRequest, PeerResponse } from "../leader/peer-calls.ts";
import type { ServedMember } from "../node/served-member.ts";
import type { Read, ReadProgress } from "../read/read.ts";
import { bidiStream, type MethodRow, replicated, unary } from "./admission.ts";
import { proposeFor, readFor } from "./authorization.ts";
import { ChunkedRead, type ChunkedResponse, lengthOf, listResponse } from "./chunked-read.ts";
import { KeepAliveCall } from "./keep-alive-call.ts";
import { CallMemory, reject } from "./unary.ts";

const { leaseGrant, leaseRevoke, leaseKeepAlive, leaseTimeToLive, leaseLeases } = LeaseService.methods;

export const LEASE_METHODS: readonly MethodRow[] = [
  unary(leaseGrant, {
    access: "per-request",
    cost: (request) => costOf({ field: RaftRequestField.leaseGrant, request }),
    handle: onGrant,
  }),
  replicated(leaseRevoke, RaftRequestField.leaseRevoke),
  bidiStream(leaseKeepAlive, (member, call) => new KeepAliveCall(member, call)),
  unary(leaseTimeToLive, { access: "per-request", handle: onTimeToLive }),
  unary(leaseLeases, { access: "per-request", handle: onLeases }),
];

function onGrant(member: ServedMember, call: UnaryCall, request: LeaseGrantRequest): void {
  const chosen: LeaseGrantRequest = request.id === 0n ? { ...request, id: member.newLeaseId() } : request;
  proposeFor(member, call, { field: RaftRequestField.leaseGrant, request: chosen });
}

function onTimeToLive(member: ServedMember, call: UnaryCall, request: LeaseTimeToLiveRequest): void {
  // At the end of the turn the time is exact.
  member.atTurnEnd(() => {
    readFor(member, call, new TimeToLiveRead(member, call, request), (checked) =>
      checked.timeToLive(request),
    );
  });
}

/** Only the leader knows how long a lease will live. Other members ask it. */
class TimeToLiveRead implements Read, LeaderTask {
  /**
   * The leader serves after the read barrier. A member that asks it must only wait for its own to
   * know who may see the keys.
   */
  readonly linearizable: boolean;
  arrivedAtMs = 0;
  readonly request: PeerRequest;
  private readonly member: ServedMember;
  readonly call: UnaryCall;
  private readonly lease: bigint;
  private readonly withKeys: boolean;

  constructor(member: ServedMember, call: UnaryCall, { id, keys }: LeaseTimeToLiveRequest) {
    this.linearizable = member.leadership.isCertain || (keys && member.auth.enabled);
    this.member = member;
    this.call = call;
    this.lease = id;
    this.withKeys = keys;
    this.request = { kind: "time-to-live", lease: id, withKeys: keys };
  }

  get gone(): boolean {
    return this.call.cancelled;
  }

  run(): ReadProgress {
    this.member.forwarder.send(this);
    return "done";
  }

  runLocally(): void {
    const { lessor, nowMs, expiryClock } = this.member;
    const status = lessor.status(this.lease, nowMs, expiryClock.timeMs);
    this.respond(status, this.withKeys ? lessor.keysOf(this.lease) : []);
  }

  onResponse(response: PeerResponse): boolean {
    const isUnknown = response.kind === "rejected" && response.error === ERRORS.leaseNotFound;
    if (isUnknown) this.respond(undefined, []);
    else if (response.kind === "time-to-live") this.respond(response.status, response.keys);
    else return false;
    return true;
  }

  /** `status` is undefined if the lease does not exist. */
  private respond(status: LeaseTimes | undefined, keys: readonly (string | Uint8Array)[]): void {
    const { ttlSeconds: grantedTtl, remainingSeconds: ttl } = status ?? NO_LEASE;
    const { member, call, lease: id } = this;
    const times = { header: member.headers.current(), id, ttl, grantedTtl };
    let permissions: PermissionCheck | undefined; // while auth is off
    const read = new ChunkedRead(call, false, () => keysResponse(times, keys, permissions));
    // Auth may have been enabled while the leader was asked.
    readFor(member, call, read, (checked) => {
      permissions = checked;
      return checked.timeToLive({ id, keys: false });
    });
  }

  fail(error: Status): void {
    reject(this.call, error);
  }

  close(): void {}
}

const NO_LEASE: LeaseTimes = { ttlSeconds: 0, remainingSeconds: -1 };

/** `times`: the response without keys. `permissions`: undefined while auth is off. */
export function keysResponse(
  times: Partial<LeaseTimeToLiveResponse>,
  keys: readonly (string | Uint8Array)[],
  permissions: PermissionCheck | undefined,
): ChunkedResponse {
  return listResponse(keys, lengthOf, (items, isFirst) => {
    const shown = items.map((key) => (typeof key === "string" ? keyBytes(key) : key));
    const rejection = shown.length > 0 ? permissions?.showKeys(shown) : undefined;
    if (rejection !== undefined) return rejection;
    const fields = isFirst ? { ...times, keys: shown } : { keys: shown };
    return encodeLeaseTimeToLiveResponse(createLeaseTimeToLiveResponse(fields));
  });
}

function onLeases(member: ServedMember, call: UnaryCall): void {
  let permissions: PermissionCheck | undefined; // while auth is off
  const read = new ChunkedRead(call, false, () => leasesResponse(member, call, () => permissions));
  readFor(member, call, read, (checked) => {
    permissions = checked;
    return checked.leases([]);
  });
}

/** What the sorted list takes for each lease. */
const LISTED_LEASE_BYTES = 8;

function* leasesResponse(
  { headers, lessor }: ServedMember,
  call: UnaryCall,
  permissions: () => PermissionCheck | undefined,
): ChunkedResponse {
  const memory = new CallMemory(call);
  memory.set(lessor.count * LISTED_LEASE_BYTES);
  yield encodeLeaseLeasesResponse(createLeaseLeasesResponse({ header: headers.current() }));
  for (const ids of lessor.list()) {
    const rejection = permissions()?.leases(ids);
    if (rejection !== undefined) return rejection;
    yield encodeLeaseLeasesResponse(createLeaseLeasesResponse({ leases: ids.map((id) => ({ id })) }));
  }
  memory.set(0);
  return EMPTY_BYTES;
}
