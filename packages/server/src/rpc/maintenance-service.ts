/**
 * The service `etcdserverpb.Maintenance` (`api-semantics.md` 14, 15): alarms, status, hashes,
 * snapshots, defragmentation, change of leader, and downgrades.
 */

import { Code, type GrpcServer, type StreamCall, type UnaryCall } from "@etcd-ts/grpc";
import type { HashOutcome } from "@etcd-ts/mvcc";
import {
  type AlarmRequest,
  createDowngradeInfo,
  decodeAlarmRequest,
  decodeDefragmentRequest,
  decodeDowngradeRequest,
  decodeHashKVRequest,
  decodeHashRequest,
  decodeMoveLeaderRequest,
  decodeSnapshotRequest,
  decodeStatusRequest,
  ERRORS,
  encodeAlarmResponse,
  encodeDefragmentResponse,
  encodeHashKVResponse,
  encodeHashResponse,
  encodeMoveLeaderResponse,
  encodeStatusResponse,
  MaintenanceService,
  RaftRequestField,
  type Status,
} from "@etcd-ts/proto";
import { ALARM_CORRUPT, ALARM_NONE, ALARM_NOSPACE, type AlarmRecord } from "../alarm/alarm-store.ts";
import { encodedBytes } from "../apply/encoded-bytes.ts";
import { refusalOf } from "../auth/request-rights.ts";
import type { ServedMember } from "../node/served-member.ts";
import { SERVER_VERSION } from "../version.ts";
import { admit, admitToChange, identify, proposeFor } from "./callers.ts";
import { decodeMessage, decodeRequest } from "./decode.ts";
import { answerDowngrade } from "./downgrade.ts";
import { guardCall, guardStream } from "./guard.ts";
import { HashKvRead } from "./hash-kv-read.ts";
import type { HealthStatus } from "./health-service.ts";
import { SnapshotStream } from "./snapshot-stream.ts";
import { refuse, respond } from "./unary.ts";

const ALARM_ACTION_GET = 0;
const ALARM_ACTION_MAX = 2;

/**
 * `stopped`: the health status to change while the server defragments and accepts no requests.
 * Undefined: it continues to serve.
 */
export function serveMaintenance(server: GrpcServer, member: ServedMember, stopped?: HealthStatus): void {
  const methods = MaintenanceService.methods;
  server.addUnary(methods.alarm.path, (call, bytes) => onAlarm(member, call, bytes));
  server.addUnary(methods.status.path, (call, bytes) => onStatus(member, call, bytes));
  server.addUnary(methods.hash.path, (call, bytes) => onHash(member, call, bytes));
  server.addUnary(methods.hashKv.path, (call, bytes) => onHashKv(member, call, bytes));
  server.addServerStream(methods.snapshot.path, (call, bytes) => onSnapshot(member, call, bytes));
  server.addUnary(methods.defragment.path, (call, bytes) => onDefragment(member, call, bytes, stopped));
  server.addUnary(methods.moveLeader.path, (call, bytes) => onMoveLeader(member, call, bytes));
  server.addUnary(methods.downgrade.path, (call, bytes) => onDowngrade(member, call, bytes));
}

function onAlarm(member: ServedMember, call: UnaryCall, bytes: Buffer): void {
  const request = decodeRequest(call, decodeAlarmRequest, bytes);
  if (request === undefined) return;
  const refused = guardCall(member, call.metadata, false);
  if (refused !== undefined) return refuse(call, refused);
  if (request.action < ALARM_ACTION_GET || request.action > ALARM_ACTION_MAX) {
    // The original's process exits on such a request (known bugs). This server refuses it.
    return call.fail(Code.InvalidArgument, `etcdserver: unknown alarm action ${request.action}`);
  }
  if (request.action === ALARM_ACTION_GET)
    return admit(member, call, "user", () => answerAlarms(member, call, request));
  proposeFor(member, call, RaftRequestField.alarm, request, bytes);
}

/** GET returns the alarms that this member has applied. */
function answerAlarms(member: ServedMember, call: UnaryCall, request: AlarmRequest): void {
  const alarms = [...member.alarms.list(request.alarm)];
  respond(call, encodedBytes(encodeAlarmResponse({ header: member.headers.current(), alarms })));
}

function onStatus(member: ServedMember, call: UnaryCall, bytes: Buffer): void {
  if (decodeRequest(call, decodeStatusRequest, bytes) === undefined) return;
  const refused = guardCall(member, call.metadata, true);
  if (refused !== undefined) return refuse(call, refused);
  admit(member, call, "user", () => respond(call, encodedBytes(statusResponse(member))));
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

/** In the original's protobuf text, which leaves out fields with default values. */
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

function onHash(member: ServedMember, call: UnaryCall, bytes: Buffer): void {
  if (decodeRequest(call, decodeHashRequest, bytes) === undefined) return;
  const refused = guardCall(member, call.metadata, false);
  if (refused !== undefined) return refuse(call, refused);
  admit(member, call, "admin", () => {
    const header = member.headers.current();
    const { metrics } = member;
    const begunAtMs = metrics.clock.nowMs();
    member.jobs.hash((hash) => {
      metrics.hashWhole.observe((metrics.clock.nowMs() - begunAtMs) / 1000);
      respond(call, encodedBytes(encodeHashResponse({ header, hash })));
    });
  });
}

function onSnapshot(member: ServedMember, call: StreamCall, bytes: Buffer): SnapshotStream | undefined {
  if (decodeMessage(call, decodeSnapshotRequest, bytes) === undefined) return undefined;
  const refused = guardStream(member, call.metadata, true) ?? adminRefusal(member, call);
  if (refused === undefined) return new SnapshotStream(call, member);
  call.end(refused.code, refused.message);
  return undefined;
}

/** Does not wait: a token that this member does not know yet is refused. */
function adminRefusal(member: ServedMember, call: StreamCall): Status | undefined {
  let refused: Status | undefined = ERRORS.invalidAuthToken;
  identify(
    member,
    call,
    (identity) => {
      refused = refusalOf(member.auth, identity, "admin");
    },
    (status) => {
      refused = status;
    },
  );
  return refused;
}

function onDefragment(
  member: ServedMember,
  call: UnaryCall,
  bytes: Buffer,
  stopped: HealthStatus | undefined,
): void {
  if (decodeRequest(call, decodeDefragmentRequest, bytes) === undefined) return;
  const refused = guardCall(member, call.metadata, false);
  if (refused !== undefined) return refuse(call, refused);
  admit(member, call, "admin", () => {
    const { metrics, lines } = member;
    const before = member.databaseSizes();
    const beganAtMs = member.nowMs;
    lines.defragmentationBegins(before);
    if (stopped !== undefined) lines.serviceStatus("NOT_SERVING");
    stopped?.setServing(false);
    const begunAtMs = metrics.clock.nowMs();
    metrics.defragmentationsUnderWay++;
    member.jobs.defragment((failure) => {
      stopped?.setServing(true);
      if (failure !== undefined) lines.defragmentationFailed(failure);
      else lines.defragmentationEnded(before, member.databaseSizes(), member.nowMs - beganAtMs);
      lines.serviceStatus("SERVING");
      metrics.defragmentationsUnderWay--;
      metrics.defragmentation.observe((metrics.clock.nowMs() - begunAtMs) / 1000);
      if (failure !== undefined) call.fail(Code.Unknown, failure);
      else respond(call, encodedBytes(encodeDefragmentResponse({ header: undefined })));
    });
  });
}

function onMoveLeader(member: ServedMember, call: UnaryCall, bytes: Buffer): void {
  const request = decodeRequest(call, decodeMoveLeaderRequest, bytes);
  if (request === undefined) return;
  const refused = guardCall(member, call.metadata, false);
  if (refused !== undefined) return refuse(call, refused);
  admitToChange(member, call, () => {
    member.moveLeader(request.targetId, (error) => {
      if (error !== undefined) refuse(call, error);
      else respond(call, encodedBytes(encodeMoveLeaderResponse({ header: undefined })));
    });
  });
}

function onDowngrade(member: ServedMember, call: UnaryCall, bytes: Buffer): void {
  const request = decodeRequest(call, decodeDowngradeRequest, bytes);
  if (request === undefined) return;
  const refused = guardCall(member, call.metadata, false);
  if (refused !== undefined) return refuse(call, refused);
  admitToChange(member, call, () => {
    answerDowngrade(member, call, request);
  });
}

function onHashKv(member: ServedMember, call: UnaryCall, bytes: Buffer): void {
  const request = decodeRequest(call, decodeHashKVRequest, bytes);
  if (request === undefined) return;
  const refused = guardCall(member, call.metadata, false);
  if (refused !== undefined) return refuse(call, refused);
  admit(member, call, "admin", () => {
    member.read(
      new HashKvRead(member, request.revision, {
        isGone: () => call.cancelled,
        onEnd: (outcome) => {
          if (outcome.error !== undefined) refuse(call, outcome.error);
          else respond(call, encodedBytes(encodeHashKVResponse(hashKvResponse(member, outcome.result))));
        },
      }),
    );
  });
}

function hashKvResponse(
  member: ServedMember,
  { hash, hashRevision, compactRevision, currentRevision }: HashOutcome,
) {
  return { header: member.headers.at(currentRevision), hash, compactRevision, hashRevision };
}
