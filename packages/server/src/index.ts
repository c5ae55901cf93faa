/**
 * One member of a cluster: its state machine and its services. Start at
 * `node/member.ts`.
 */

export { AlarmStore } from "./alarm/alarm-store.ts";
export { MalformedEntryError } from "./apply/raft-request.ts";
export { UnsupportedEntryError } from "./apply/request.ts";
export { AuditTrail } from "./audit/audit-trail.ts";
export { JwtTokens } from "./auth/jwt-tokens.ts";
export { Logins, type TokenKind } from "./auth/logins.ts";
export { Passwords, type PasswordWork } from "./auth/passwords.ts";
export { unaryOperation, WatchReader } from "./concurrency/local-client.ts";
export { type Operation, type Outcome, type Procedure, Running, result } from "./concurrency/procedure.ts";
export type { LogAppend, SnapshotCommand, SnapshotRecord } from "./disk/log-records.ts";
export type { StorageCommand } from "./disk/storage-jobs.ts";
export { storageVersionOf } from "./disk/storage-layout.ts";
export type {
  CheckpointPort,
  DatabasePort,
  HostClock,
  HostPorts,
  HostTimer,
  PeerPort,
  SnapshotPort,
  WhenCommitted,
} from "./host/host-ports.ts";
export { MemberHost, type MemberHostOptions } from "./host/member-host.ts";
export { MemberHandle } from "./host/real-member-handle.ts";
export type { AutoCompactionMode } from "./leader/auto-compaction.ts";
export type { LeaseTimes, PeerCall, PeerRequest, PeerResponse } from "./leader/peer-calls.ts";
export type { LeaseRecord } from "./lease/lease.ts";
export { Lessor, type LessorOptions } from "./lease/lessor.ts";
export { requestTimeoutMs } from "./limits.ts";
export { type DatabaseSizes, hex, MemberLogger, sizeFields } from "./log/member-logger.ts";
export { isExactFor, type SlowRequestLimits, SlowRequests } from "./log/slow-requests.ts";
export { computeClusterId, computeMemberId } from "./membership/identity.ts";
export {
  decodeMemberList,
  encodeMemberRecord,
  type MemberRecord,
  memberKey,
} from "./membership/member-record.ts";
export { confStateOf, Membership } from "./membership/membership.ts";
export { quorumOf } from "./membership/reconfiguration-rules.ts";
export { isAbove as isVersionAbove } from "./membership/version-order.ts";
export { serverFamilies } from "./metric-families/server-families.ts";
export { OperationTable } from "./metrics/operation-times.ts";
export { PeerMetrics, ServerMetrics } from "./metrics/server-metrics.ts";
export type { CatchUpCommand, CatchUpMode } from "./node/catch-ups.ts";
export { type Effects, type MemberEvent, newEffects, type SnapshotToSend } from "./node/events.ts";
export { Member } from "./node/member.ts";
export type { MemberOptions } from "./node/member-options.ts";
export type { RaftStart, RaftStatus } from "./node/raft-driver.ts";
export type { MemberView, ServedMember } from "./node/served-member.ts";
export { contentsOf, type RestoredState, StateMachine } from "./node/state-machine.ts";
export { TurnLoop } from "./node/turn-loop.ts";
export { InternalProposal, type Proposal } from "./proposal/proposal.ts";
export { BarrierRead, type Read, type ReadProgress } from "./read/read.ts";
export { addMethods, type MethodRow, unary } from "./rpc/admission.ts";
export {
  adminError,
  authorize,
  type CalledBy,
  isAuthenticatedCall,
  whenCancelled,
} from "./rpc/authorization.ts";
export { HashKvRead } from "./rpc/hash-kv-read.ts";
export { type RenewalResult, renewLease } from "./rpc/lease-renewal.ts";
export { runDefragmentation } from "./rpc/maintenance-service.ts";
export { addMember, promoteMember, removeMember } from "./rpc/member-change.ts";
export { ProbeRead } from "./rpc/probe-read.ts";
export { bootstrapCluster, type InitialMember, initialMemberRecords } from "./start/bootstrap.ts";
export { forceNewCluster } from "./start/force-new-cluster.ts";
export { type MembershipSnapshot, membershipAt, NO_MEMBERS } from "./start/log-membership.ts";
export { type LogSettings, type MemberLog, openMemberLog, recoverDatabase } from "./start/member-log.ts";
export { methodTable } from "./start/method-table.ts";
export { CannotStartError, type FoundLog, type Recovery, storedMembership } from "./start/recovery.ts";
export { startMember } from "./start/start-member.ts";
export { indexDemandOf, type MemberSettings, StateRestore } from "./start/state-restore.ts";
export { findV2Data, SKIP_V2_CHECK, v2DataError, v2DataInSnapshot } from "./start/v2-data.ts";
export { CLUSTER_VERSION, SERVER_VERSION } from "./version.ts";
export { NO_END, ONE_KEY, type WatchSink } from "./watch/watcher.ts";
