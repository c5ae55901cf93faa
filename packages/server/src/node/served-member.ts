/**
 * The views of a member for the code around it. They hide raft and the paths of writes and reads,
 * which only the turn loop may drive.
 */

import type { Member } from "./member.ts";

type Settings = "id" | "options" | "maxRequestBytes" | "requestTimeoutMs";
type ReplicatedState = "store" | "lessor" | "alarms" | "auth" | "logins" | "membership" | "headers";
type CurrentStatus =
  | "status"
  | "hasLeader"
  | "isLearner"
  | "leadership"
  | "leaderMonitor"
  | "hasQuotaFor"
  | "databaseSizes"
  | "reachableForMs"
  | "shareOfLog";
type Facilities = "clock" | "nowMs" | "metrics" | "memberLogger" | "watches" | "newLeaseId";
type Readable = Settings | ReplicatedState | CurrentStatus | Facilities;
/** These take effect at the end of a turn, which somebody must schedule. */
type Requests =
  | "read"
  | "resumeRead"
  | "propose"
  | "changeMembership"
  | "moveLeader"
  | "raiseNoSpace"
  | "atTurnEnd"
  | "expiryClock"
  | "jobs"
  | "forwarder";
type ForHost =
  | "backend"
  | "committed"
  | "observeApplied"
  | "slow"
  | "isLeader"
  | "isPublished"
  | "hasAppliedInTerm"
  | "raftStatus"
  | "successor"
  | "pendingProposals"
  | "openDatabaseReaders";

/** What the services use. */
export type ServedMember = Readonly<Pick<Member, Readable | Requests>>;

/** A member without its requests, which must go through a `MemberHandle`. */
export type MemberView = Readonly<Pick<Member, Readable | ForHost>>;
