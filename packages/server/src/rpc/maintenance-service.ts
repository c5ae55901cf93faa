/**
 * The service `etcdserverpb.Maintenance` (`api-semantics.md`): alarms, status, hashes,
 * snapshots, defragmentation, change of leader, and downgrades.
 */

import { Code, type UnaryCall } from "@etcd-ts/grpc";
import type { HashOutcome } from "@etcd-ts/mvcc";
import {
  type AlarmRequest,
  createDowngradeInfo,
  ERRORS,
  encodeAlarmResponse,
  encodeDefragmentResponse,
  encodeHashKVResponse,
  encodeHashResponse,
  encodeMoveLeaderResponse,
  encodeStatusResponse,
  type HashKVRequest,
  MaintenanceService,
  type MoveLeaderRequest,
  RaftRequestField,
} from "@etcd-ts/proto";
import { ALARM_CORRUPT, ALARM_NONE, ALARM_NOSPACE, type AlarmRecord } from "../alarm/alarm-store.ts";
import type { ServedMember } from "../node/served-member.ts";
import { SERVER_VERSION } from "../version.ts";
import { type MethodRow, serverStream, unary } from "./admission.ts";
import { authorize, proposeFor } from "./authorization.ts";
import { onDowngrade } from "./downgrade.ts";
import { HashKvRead } from "./hash-kv-read.ts";
import type { HealthStatus } from "./health-service.ts";
import { SnapshotStream } from "./snapshot-stream.ts";
import { reject } from "./unary.ts";

const ALARM_ACTION_GET = 0;
const ALARM_ACTION_MAX = 2;

/**
 * `stopped`: the health status to change while the server defragments and accepts no requests.
 * Undefined: it continues to serve.
 */
export function maintenanceMethods(stopped: HealthStatus | undefined): MethodRow[] {
  const { alarm, status, hash, hashKv, snapshot, defragment, moveLeader, downgrade } =
    MaintenanceService.methods;
  return [
    unary(alarm, { access: "per-request", handle: onAlarm }),
    unary(status, {
      access: "user",
      onLearner: () => true,
      handle: (member, call) => call.respond(statusResponse(member)),
    }),
    unary(hash, { access: "admin", handle: onHash }),
    // Unlike upstream, so that a learner can be compared with the voters before its promotion.
    unary(hashKv, { access: "admin", onLearner: () => true, handle: onHashKv }),
    serverStream(snapshot, {
      access: "admin",
      onLearner: () => true,
      handle: (member, call) => new SnapshotStream(call, member),
    }),
    unary(defragment, { access: "admin", handle: (member, call) => onDefragment(member, call, stopped) }),
    unary(moveLeader, { access: "current-admin", handle: onMoveLeader }),
    unary(downgrade, { access: "current-admin", handle: onDowngrade }),
  ];
}

function onAlarm(member: ServedMember, call: UnaryCall, request: AlarmRequest): void {
  if (request.action < ALARM_ACTION_GET || request.action > ALARM_ACTION_MAX) {
    // No member could apply such an entry.
    return call.fail(Code.InvalidArgument, `etcdserver: unknown alarm action ${request.action}`);
  }
  if (request.action === ALARM_ACTION_GET)
    return authorize(member, call, "user", () => listAlarms(member, call, request));
  proposeFor(member, call, { field: RaftRequestField.alarm, request });
}

/** GET returns the alarms that this member has applied. */
function listAlarms(member: ServedMember, call: UnaryCall, request: AlarmRequest): void {
  const alarms = [...member.alarms.list(request.alarm)];
  call.respond(encodeAlarmResponse({ header: member.headers.current(), alarms }));
}

function statusResponse(member: ServedMember): Uint8Array {
  const status = member.status;
  const downgrade = member.membership.downgrade;
  return encodeStatusResponse({
    header: member.headers.current(),
    version: SERVER_VERSION,
    dbSize: status.databaseBytes,
    leader: status.leader,
    raftIndex: status.committedIndex,
    raftTerm: status.term,
    raftAppliedIndex: status.appliedIndex,
    errors: statusErrors(member),
    dbSizeInUse: status.databaseBytesInUse,
    isLearner: member.isLearner,
    storageVersion: status.storageVersion,
    dbSizeQuota: status.quotaBytes,
    downgradeInfo: createDowngradeInfo({
      enabled: downgrade.enabled,
      targetVersion: downgrade.targetVersion,
    }),
  });
}

function statusErrors(member: ServedMember): string[] {
  const alarms = member.alarms.list(ALARM_NONE).map(alarmText);
  return member.hasLeader ? alarms : [ERRORS.noLeader.message, ...alarms];
}

/** Returns upstream's protobuf text, which leaves out fields with default values. */
function alarmText(alarm: AlarmRecord): string {
  const fields: string[] = [];
  if (alarm.memberId !== 0n) fields.push(`memberID:${alarm.memberId}`);
  if (alarm.alarm !== ALARM_NONE) fields.push(`alarm:${alarmName(alarm.alarm)}`);
  return fields.join(" ");
}

function alarmName(type: number): string {
  if (type === ALARM_NOSPACE) return "NOSPACE";
  return type === ALARM_CORRUPT ? "CORRUPT" : String(type);
}

function onHash(member: ServedMember, call: UnaryCall): void {
  const { metrics } = member;
  const begunAtMs = metrics.clock.nowMs();
  member.jobs.hash((hash, revision) => {
    metrics.hashWhole.observe((metrics.clock.nowMs() - begunAtMs) / 1000);
    call.respond(encodeHashResponse({ header: member.headers.at(revision), hash }));
  });
}

function onDefragment(member: ServedMember, call: UnaryCall, stopped: HealthStatus | undefined): void {
  runDefragmentation(member, stopped, (failure) => {
    if (failure !== undefined) call.fail(Code.Unknown, failure);
    else call.respond(encodeDefragmentResponse({ header: undefined }));
  });
}

/** Defragments the database, with log lines and metrics. `onEnd` gets the reason of a failure. */
export function runDefragmentation(
  member: ServedMember,
  stopped: HealthStatus | undefined,
  onEnd: (failure: string | undefined) => void,
): void {
  const { metrics, memberLogger } = member;
  const before = member.databaseSizes();
  const beganAtMs = member.nowMs;
  memberLogger.defragmentationBegins(before);
  if (stopped !== undefined) memberLogger.serviceStatus("NOT_SERVING");
  stopped?.setServing(false);
  const begunAtMs = metrics.clock.nowMs();
  metrics.defragmentationsInFlight++;
  member.jobs.defragment((failure) => {
    stopped?.setServing(true);
    if (failure !== undefined) memberLogger.defragmentationFailed(failure);
    else memberLogger.defragmentationEnded(before, member.databaseSizes(), member.nowMs - beganAtMs);
    memberLogger.serviceStatus("SERVING");
    metrics.defragmentationsInFlight--;
    metrics.defragmentation.observe((metrics.clock.nowMs() - begunAtMs) / 1000);
    onEnd(failure);
  });
}

function onMoveLeader(member: ServedMember, call: UnaryCall, request: MoveLeaderRequest): void {
  member.moveLeader(request.targetId, (error) => {
    if (error !== undefined) reject(call, error);
    else call.respond(encodeMoveLeaderResponse({ header: undefined }));
  });
}

function onHashKv(member: ServedMember, call: UnaryCall, request: HashKVRequest): void {
  member.read(
    new HashKvRead(member, request.revision, {
      isGone: () => call.cancelled,
      onEnd: (outcome) => {
        if (outcome.error !== undefined) reject(call, outcome.error);
        else call.respond(encodeHashKVResponse(hashKvResponse(member, outcome.result)));
      },
    }),
  );
}

function hashKvResponse(
  member: ServedMember,
  { hash, hashRevision, compactRevision, currentRevision }: HashOutcome,
) {
  return { header: member.headers.at(currentRevision), hash, compactRevision, hashRevision };
}
