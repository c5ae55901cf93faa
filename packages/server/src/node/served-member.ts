/** The parts of a member that the services use. */

import type { Clock } from "@etcd-ts/base";
import type { KeyValueStore } from "@etcd-ts/mvcc";
import type { Status } from "@etcd-ts/proto";
import type { AlarmStore } from "../alarm/alarm-store.ts";
import type { Headers } from "../apply/responses.ts";
import type { AuthStore } from "../auth/auth-store.ts";
import type { Logins } from "../auth/logins.ts";
import type { LeaseKeys } from "../auth/permission-check.ts";
import type { StorageJobs } from "../disk/storage-jobs.ts";
import type { LeaderForwarder } from "../leader/leader-forwarder.ts";
import type { LeaderMonitor } from "../leader/leader-monitor.ts";
import type { Leadership } from "../leader/leadership.ts";
import type { Lessor } from "../lease/lessor.ts";
import type { DatabaseSizes, MemberLogger } from "../log/member-logger.ts";
import type { Membership } from "../membership/membership.ts";
import type { ServerMetrics } from "../metrics/server-metrics.ts";
import type { MembershipChange } from "../proposal/membership-changes.ts";
import type { Proposal } from "../proposal/proposal.ts";
import type { Read } from "../read/read.ts";
import type { WatchHub } from "../watch/watch-hub.ts";
import type { MemberOptions } from "./member-options.ts";

export interface ServedMember extends GuardedMember, AuthMember {
  readonly id: bigint;
  readonly store: KeyValueStore;
  readonly membership: Membership;
  readonly alarms: AlarmStore;
  readonly headers: Headers;
  readonly maxRequestBytes: number;
  readonly options: MemberOptions;
  readonly status: MemberStatus;
  readonly lessor: Lessor;
  readonly watches: WatchHub;
  readonly leaderMonitor: LeaderMonitor;
  readonly leadership: Leadership;
  /** Runs work that only the leader can do. */
  readonly forwarder: LeaderForwarder;
  /** Long work on committed pages. */
  readonly jobs: StorageJobs;
  /** The member's log lines. */
  readonly memberLogger: MemberLogger;
  readonly clock: Clock;
  /** The host's clock at the last event with a time. It is exact at the end of a turn. */
  readonly nowMs: number;
  /** Runs `then` at the end of this turn, or of the next turn if this one is ending. */
  atTurnEnd(then: () => void): void;
  /** An unused positive id for a lease whose client did not choose one. */
  newLeaseId(): bigint;
  propose(proposal: Proposal): void;
  read(read: Read): void;
  /** Continues a suspended read. It has already passed the barrier. */
  resumeRead(read: Read): void;
  hasQuotaFor(cost: number): boolean;
  databaseSizes(): DatabaseSizes;
  changeMembership(change: MembershipChange): void;
  /** For how long this member could reach the other one. Undefined if it cannot. */
  reachableForMs(member: bigint): number | undefined;
  /**
   * The share of the leader's log that a member has, from 0 to 1. Undefined if raft does not know
   * the member, or if this member does not lead.
   */
  shareOfLog(member: bigint): number | undefined;
  /** `onEnd` gets undefined if the target leads, or else the error. */
  moveLeader(target: bigint, onEnd: (error: Status | undefined) => void): void;
  /** Raises this member's NOSPACE alarm, then calls `then`. */
  raiseNoSpace(then: () => void): void;
}

/** The member's state at one moment. */
export interface MemberStatus {
  readonly leader: bigint;
  readonly term: number;
  readonly committedIndex: number;
  readonly appliedIndex: number;
  readonly databaseBytes: number;
  readonly databaseBytesInUse: number;
  readonly quotaBytes: number;
  readonly storageVersion: string;
}

/** The parts of the member that the guard checks. */
export interface GuardedMember {
  readonly isLearner: boolean;
  readonly hasLeader: boolean;
  readonly metrics: ServerMetrics;
}

export interface AuthMember {
  readonly auth: AuthStore;
  readonly logins: Logins;
  readonly lessor: LeaseKeys;
  readonly membership: { readonly cluster: { readonly isAlone: boolean } };
  readonly status: { readonly appliedIndex: number };
  readonly nowMs: number;
  readonly requestTimeoutMs: number;
  propose(proposal: Proposal): void;
  read(read: Read): void;
  resumeRead(read: Read): void;
}
