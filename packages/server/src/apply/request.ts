/**
 * Applies one request of the log. This file makes the checks that look at the
 * request (corrupt, auth, quota), and passes it to the part of the state machine that owns it.
 *
 * All requests are completed here, except for writes that can take several slices. Those are
 * returned as an {@link OpenWrite} or a {@link Preparation}, which the applier finishes.
 */

import { AssertionError, assert, keyBytes } from "@etcd-ts/base";
import type { KeyValueStore, WriteTask } from "@etcd-ts/mvcc";
import {
  type AlarmRequest,
  type ClusterMemberAttrSetRequest,
  type ClusterVersionSetRequest,
  type CompactionRequest,
  type DowngradeInfoSetRequest,
  ERRORS,
  encodeAlarmResponse,
  encodeLeaseGrantResponse,
  type LeaseCheckpointRequest,
  type LeaseGrantRequest,
  type PutRequest,
  type RaftCommand,
  type RaftField,
  RaftRequestField,
  raftRequestBodyCodecs,
  type Status,
} from "@etcd-ts/proto";
import {
  ALARM_CORRUPT,
  ALARM_NONE,
  ALARM_NOSPACE,
  type AlarmRecord,
  type AlarmStore,
} from "../alarm/alarm-store.ts";
import { checkPermissions } from "../auth/permission-check.ts";
import type { Lessor } from "../lease/lessor.ts";
import type { MemberLogger } from "../log/member-logger.ts";
import type { Membership } from "../membership/membership.ts";
import type { ServerMetrics } from "../metrics/server-metrics.ts";
import type { Proposal } from "../proposal/proposal.ts";
import { type AuthCommand, type AuthContext, applyAuthRequest } from "./auth-request.ts";
import { costOf } from "./quota.ts";
import type { ControlField, RaftRequest } from "./raft-request.ts";
import type { Headers, Responses } from "./responses.ts";
import { settle, settleWithError, settleWithHeader, statusOfStoreError, tooLargeToSend } from "./settle.ts";

export interface RequestContext extends AuthContext {
  readonly metrics: ServerMetrics;
  readonly store: KeyValueStore;
  readonly lessor: Lessor;
  readonly alarms: AlarmStore;
  readonly membership: Membership;
  readonly memberLogger: MemberLogger;
  readonly headers: Headers;
  readonly responses: Responses;
  /** Clock of the turn. It moves the leader's lease deadlines, but nothing that is replicated. */
  readonly nowMs: number;
  /** Whether the database has quota left for a request of this cost. */
  hasQuotaFor(cost: number): boolean;
  /**
   * Called when a request was applied although there was no quota left for it. Raises the alarm,
   * then calls `then`.
   */
  raiseNoSpace(then: () => void): void;
  /**
   * Calls `then` when the records that were compacted so far are removed, and the removal is
   * committed.
   */
  afterCompactions(then: () => void): void;
  /** Called when the current entry has scheduled a compaction. */
  onCompactionScheduled(): void;
  onClusterVersion(version: string): void;
  /**
   * Limit of a txn's response. One that is longer than the database contains the same key-value
   * pairs repeatedly.
   */
  readonly txnResponseBytesMax: number;
}

/** A write that has begun. When its task is done, `finishWrite` completes its proposal. */
export interface OpenWrite {
  readonly task: WriteTask;
  readonly request: RaftRequest;
  readonly proposal: Proposal | undefined;
  /** Whether the write was applied although it exceeds the quota. */
  readonly overQuota: boolean;
}

/** Work that precedes a request. After its last slice, the request is applied again. */
export interface Preparation {
  readonly slices: Generator<void>;
  readonly request: RaftRequest;
  readonly proposal: Proposal | undefined;
}

/** This build cannot apply the entry. The member stops before its applied index moves. */
export class UnsupportedEntryError extends Error {
  override readonly name = "UnsupportedEntryError";
}

/** Whether this build knows the kind of request. The compiler checks that it applies them all. */
export function canApply(field: number): boolean {
  return raftRequestBodyCodecs.has(field);
}

export function applyRequest(
  context: RequestContext,
  request: RaftRequest,
  proposal: Proposal | undefined,
): OpenWrite | Preparation | undefined {
  const { auth } = context;
  // A request of an older auth revision is rejected without a look at the permissions.
  const merge =
    request.authRevision === auth.revision ? auth.preparationFor(request.username ?? "") : undefined;
  if (merge !== undefined) return { slices: merge, request, proposal };
  const rejected = alarmError(context.alarms, request) ?? permissionError(context, request);
  if (rejected !== undefined) {
    context.metrics.applies.add(request.field, false);
    settleWithError(proposal, rejected);
    return undefined;
  }
  const overQuota = !context.hasQuotaFor(costOf(request));
  if (request.field === RaftRequestField.put && !overQuota) {
    const isApplied = applyPlainPut(context, request.request, proposal);
    if (isApplied) return undefined;
  }
  if (request.field === RaftRequestField.leaseRevoke) return applyLeaseRevocation(context, request, proposal);
  if (request.field === RaftRequestField.authRoleDelete) {
    const slices = auth.preparationToDeleteRole(request.request.role);
    if (slices !== undefined) return { slices, request, proposal };
  }
  const task = writeTaskOf(context, request, proposal);
  if (task !== undefined) return { task, request, proposal, overQuota };
  const succeeded = applyOther(context, request, proposal, overQuota);
  context.metrics.applies.add(request.field, succeeded);
  return undefined;
}

/** Checks the proposer's permissions as they are at this entry. */
function permissionError({ auth, lessor }: RequestContext, request: RaftRequest): Status | undefined {
  if (!auth.enabled) return undefined;
  const { username = "", authRevision = 0 } = request;
  return checkPermissions(auth, lessor, { user: username, authRevision }, request);
}

/** The error of a request that an active alarm forbids, or undefined. CORRUPT takes precedence. */
export function alarmError(alarms: AlarmStore, request: RaftCommand): Status | undefined {
  if (alarms.isActive(ALARM_CORRUPT) && BLOCKED_WHEN_CORRUPT.has(request.field)) return ERRORS.corrupt;
  if (!alarms.isActive(ALARM_NOSPACE)) return undefined;
  switch (request.field) {
    case RaftRequestField.put:
    case RaftRequestField.leaseGrant:
      return ERRORS.noSpace;
    case RaftRequestField.txn:
      return costOf(request) > 0 ? ERRORS.noSpace : undefined;
    case RaftRequestField.range:
    case RaftRequestField.deleteRange:
    case RaftRequestField.compaction:
    case RaftRequestField.leaseRevoke:
      return undefined;
    default:
      request.field satisfies ControlField;
      return undefined;
  }
}

const BLOCKED_WHEN_CORRUPT: ReadonlySet<RaftField> = new Set([
  RaftRequestField.range,
  RaftRequestField.put,
  RaftRequestField.deleteRange,
  RaftRequestField.txn,
  RaftRequestField.compaction,
  RaftRequestField.leaseGrant,
  RaftRequestField.leaseRevoke,
]);

/** The hot path: a put without options needs no task. Returns false if the put has options. */
function applyPlainPut(context: RequestContext, put: PutRequest, proposal: Proposal | undefined): boolean {
  if (put.prevKv || put.ignoreValue || put.ignoreLease) return false;
  const revision = context.store.putOne(put.key, put.value, put.lease);
  context.metrics.applies.add(RaftRequestField.put, revision !== 0);
  if (proposal === undefined || proposal.settled) return true;
  proposal.settled = true;
  if (revision === 0) proposal.fail(ERRORS.leaseNotFound);
  else proposal.succeed(context.responses.put(revision));
  return true;
}

function writeTaskOf(
  context: RequestContext,
  request: RaftRequest,
  proposal: Proposal | undefined,
): WriteTask | undefined {
  switch (request.field) {
    case RaftRequestField.put:
      return context.store.put(request.request);
    case RaftRequestField.deleteRange:
      return context.store.deleteRange(request.request);
    case RaftRequestField.txn:
      return context.store.txn(request.request, (responseBytes) =>
        awaitsResponse(context, proposal, responseBytes),
      );
    case RaftRequestField.range:
    case RaftRequestField.compaction:
    case RaftRequestField.leaseGrant:
    case RaftRequestField.leaseRevoke:
      return undefined;
    default:
      request.field satisfies ControlField;
      return undefined;
  }
}

/** Rejects a response that is too long at once. The txn is applied all the same. */
function awaitsResponse(
  { txnResponseBytesMax }: RequestContext,
  proposal: Proposal | undefined,
  responseBytes: number,
): boolean {
  if (proposal === undefined || proposal.settled || proposal.gone) return false;
  if (responseBytes <= txnResponseBytesMax) return true;
  settleWithError(proposal, tooLargeToSend(responseBytes, txnResponseBytesMax));
  return false;
}

/**
 * Deletes the keys of a lease in one revision, and then the lease. Most leases have one key or
 * none; those are finished here.
 */
function applyLeaseRevocation(
  context: RequestContext,
  request: RaftCommand<typeof RaftRequestField.leaseRevoke>,
  proposal: Proposal | undefined,
): OpenWrite | undefined {
  const { id } = request.request;
  const keys = context.lessor.takeKeys(id);
  if (keys !== undefined && keys.length > 1)
    return { task: context.store.deleteKeys(keys), request, proposal, overQuota: false };
  context.metrics.applies.add(request.field, keys !== undefined);
  if (keys === undefined) {
    settleWithError(proposal, ERRORS.leaseNotFound);
    return undefined;
  }
  if (keys.length === 1) context.store.deleteOne(keyBytes(keys[0] as string));
  finishRevocation(context, id, proposal);
  return undefined;
}

/** Removes the lease after its keys were deleted. */
function finishRevocation(
  context: Pick<RequestContext, "lessor" | "metrics" | "responses">,
  id: bigint,
  proposal: Proposal | undefined,
): void {
  const isRemoved = context.lessor.remove(id);
  assert(isRemoved, "a lease exists until its keys are deleted");
  context.metrics.leasesRevoked++;
  settleWithHeader(context, proposal);
}

/** Returns false if metrics must count the request as failed. */
function applyOther(
  context: RequestContext,
  request: RaftRequest,
  proposal: Proposal | undefined,
  overQuota: boolean,
): boolean {
  switch (request.field) {
    case RaftRequestField.range:
      // Nothing to apply: the caller reads the response after the read barrier.
      settleWithHeader(context, proposal);
      return true;
    case RaftRequestField.compaction:
      applyCompaction(context, request.request, proposal);
      return true;
    case RaftRequestField.leaseGrant:
      return applyLeaseGrant(context, request.request, proposal, overQuota);
    case RaftRequestField.leaseCheckpoint:
      applyLeaseCheckpoint(context, request.request, proposal);
      return true;
    case RaftRequestField.alarm:
      applyAlarm(context, request.request, proposal);
      return true;
    case RaftRequestField.clusterVersionSet:
      applyClusterVersion(context, request.request, proposal);
      return true;
    case RaftRequestField.clusterMemberAttrSet:
      applyMemberAttributes(context, request.request, proposal);
      return true;
    case RaftRequestField.downgradeInfoSet:
      applyDowngrade(context, request.request, proposal);
      return true;
    case RaftRequestField.downgradeVersionTest:
      settleWithHeader(context, proposal);
      return true;
    case RaftRequestField.put:
    case RaftRequestField.deleteRange:
    case RaftRequestField.txn:
    case RaftRequestField.leaseRevoke:
      throw new AssertionError("writes of keys are applied as tasks");
    default:
      if (canApply(request.field)) return applyAuth(context, request, proposal);
      throw new UnsupportedEntryError(
        `the log holds a request of kind ${request.field} (see InternalRaftRequest), which this version cannot apply`,
      );
  }
}

function applyAuth(context: RequestContext, request: AuthCommand, proposal: Proposal | undefined): boolean {
  const outcome = applyAuthRequest(context, request);
  if (outcome === undefined) settleWithHeader(context, proposal);
  else if (outcome instanceof Uint8Array) settle(proposal, outcome);
  else settleWithError(proposal, outcome);
  return outcome === undefined || outcome instanceof Uint8Array;
}

function applyCompaction(
  context: RequestContext,
  request: CompactionRequest,
  proposal: Proposal | undefined,
): void {
  const error = context.store.compact(request.revision);
  if (error === undefined) context.onCompactionScheduled();
  const respond = () =>
    error === undefined
      ? settleWithHeader(context, proposal)
      : settleWithError(proposal, statusOfStoreError(error));
  if (error !== undefined || !request.physical || proposal === undefined) return respond();
  context.afterCompactions(respond);
}

function applyLeaseGrant(
  context: RequestContext,
  request: LeaseGrantRequest,
  proposal: Proposal | undefined,
  overQuota: boolean,
): boolean {
  const granted = context.lessor.grant(request.id, request.ttl, context.nowMs);
  if (!granted.ok) {
    settleWithError(proposal, granted.error);
    return false;
  }
  context.metrics.grantLease(granted.ttlSeconds);
  if (overQuota) {
    context.raiseNoSpace(() => settleWithError(proposal, ERRORS.noSpace));
    return false;
  }
  const header = context.headers.current();
  settle(proposal, encodeLeaseGrantResponse({ header, id: request.id, ttl: granted.ttlSeconds, error: "" }));
  return true;
}

function applyLeaseCheckpoint(
  context: RequestContext,
  request: LeaseCheckpointRequest,
  proposal: Proposal | undefined,
): void {
  for (const { id, remainingTtl } of request.checkpoints) {
    context.lessor.checkpoint(id, remainingTtl);
  }
  settleWithHeader(context, proposal);
}

const ALARM_GET = 0;
const ALARM_ACTIVATE = 1;
const ALARM_DEACTIVATE = 2;

function applyAlarm(context: RequestContext, request: AlarmRequest, proposal: Proposal | undefined): void {
  const alarms = changedAlarms(context.alarms, request);
  settle(proposal, encodeAlarmResponse({ header: context.headers.current(), alarms: [...alarms] }));
}

/** An unknown action changes nothing. The API rejects it, but a log may contain it. */
function changedAlarms(store: AlarmStore, request: AlarmRequest): readonly AlarmRecord[] {
  switch (request.action) {
    case ALARM_GET:
      return store.list(request.alarm);
    case ALARM_ACTIVATE:
      return request.alarm === ALARM_NONE ? [] : [store.activate(request.memberId, request.alarm)];
    case ALARM_DEACTIVATE: {
      const record = store.deactivate(request.memberId, request.alarm);
      return record === undefined ? [] : [record];
    }
    default:
      return [];
  }
}

function applyClusterVersion(
  context: RequestContext,
  request: ClusterVersionSetRequest,
  proposal: Proposal | undefined,
): void {
  context.memberLogger.versionSet(context.membership.version, request.ver);
  context.membership.setVersion(request.ver);
  context.onClusterVersion(request.ver);
  settleWithHeader(context, proposal);
}

function applyMemberAttributes(
  context: RequestContext,
  request: ClusterMemberAttrSetRequest,
  proposal: Proposal | undefined,
): void {
  const attributes = request.memberAttributes;
  context.membership.setAttributes(request.memberId, attributes?.name ?? "", attributes?.clientUrls ?? []);
  settleWithHeader(context, proposal);
}

function applyDowngrade(
  context: RequestContext,
  request: DowngradeInfoSetRequest,
  proposal: Proposal | undefined,
): void {
  if (request.enabled) context.memberLogger.readyToDowngrade(request.ver);
  context.membership.setDowngrade({ targetVersion: request.ver, enabled: request.enabled });
  settleWithHeader(context, proposal);
}

/** Called when the task of the write is done. */
export function finishWrite(context: RequestContext, write: OpenWrite): void {
  const { proposal, task, request } = write;
  const { outcome } = task;
  assert(outcome !== undefined, "a write that is done has an outcome");
  context.metrics.applies.add(request.field, outcome.error === undefined);
  if (request.field === RaftRequestField.leaseRevoke)
    return finishRevocation(context, request.request.id, proposal);
  // Every member that applies the write raises its own alarm, whether a caller waits or not.
  if (write.overQuota && outcome.error === undefined)
    return context.raiseNoSpace(() => settleWithError(proposal, ERRORS.noSpace));
  if (proposal === undefined || proposal.settled) return;
  if (outcome.error !== undefined) return settleWithError(proposal, statusOfStoreError(outcome.error));
  const { size } = outcome.response;
  if (request.field === RaftRequestField.txn && size > context.txnResponseBytesMax)
    return settleWithError(proposal, tooLargeToSend(size, context.txnResponseBytesMax));
  proposal.settled = true;
  proposal.succeed(outcome.response);
}
