/** Which calls may be sent twice, and which errors are worth another attempt. */

import { Code, type Method } from "@etcd-ts/proto";
import type { CallKind } from "./link.ts";
import { CLIENT_CLOSED, RequestError } from "./request-error.ts";

const READS: ReadonlySet<string> = new Set([
  "Range",
  "LeaseTimeToLive",
  "LeaseLeases",
  "MemberList",
  "Status",
  "Hash",
  "HashKV",
  "AuthStatus",
  "UserGet",
  "UserList",
  "RoleGet",
  "RoleList",
  "Prefixes",
  "Clients",
]);

/** Writes that do no harm if they are applied twice, as in clientv3. */
const REPEATABLE_WRITES: ReadonlySet<string> = new Set([
  "LeaseGrant",
  "LeaseRevoke",
  "LeaseKeepAlive",
  "Alarm",
  "MoveLeader",
]);

export function isRead({ name }: Method): boolean {
  return READS.has(name);
}

export function isLogin({ name }: Method): boolean {
  return name === "Authenticate";
}

export function isRepeatable(method: Method): boolean {
  return isRead(method) || REPEATABLE_WRITES.has(method.name);
}

/** Streams that never finish, and that their callers resume after a lost connection. */
const ENDLESS_STREAMS: ReadonlySet<string> = new Set(["Watch", "LeaseKeepAlive", "Observe"]);

/** `isStream` is false for a call that ends with its first response. */
export function callKind(method: Method, isStream: boolean): CallKind {
  if (isStream) return ENDLESS_STREAMS.has(method.name) ? "stream" : "write";
  return isRead(method) || isLogin(method) || method.name === "LeaseKeepAlive" ? "read" : "write";
}

/** Whether a failed attempt can have changed anything. */
export function mayHaveApplied(method: Method, error: RequestError): boolean {
  if (error.isUnsent) return false;
  // The server runs these in several steps, and can reject one after an earlier one has written.
  if (method.name === "Lock" || method.name === "Campaign") return true;
  if (method.name === "MemberPromote" && error.reason === "noLeader") return true;
  return error.outcome === "unknown";
}

/** Status, member list and serializable reads must stay available without a quorum. */
export function needsLeader(method: Method, request: unknown): boolean {
  if (method.name === "Range") return !(request as { serializable: boolean }).serializable;
  return /^\/etcdserverpb\.(KV|Lease)\//.test(method.path) || isLogin(method);
}

/** Whether the next call should go to another member. */
export function isMemberFault(error: RequestError): boolean {
  const { code, row } = error;
  return code === Code.Unavailable || code === Code.DeadlineExceeded || row?.retry === "elsewhere";
}

/** These errors arrive with the code Unknown, during a leader change, a shutdown or an overload. */
const TRANSIENT_ERRORS: readonly RequestError["errorName"][] = [
  "tooManyRequests",
  "proposalDropped",
  "raftStopped",
  "notPrimaryLessor",
  "requestCancelledUnmapped",
  "contextCanceled",
  "contextDeadlineExceeded",
];

/**
 * Whether the same call may succeed later. A stopping member cancels calls, so Canceled counts;
 * callers check their own signal first.
 */
export function isTransient(error: unknown): boolean {
  if (!(error instanceof RequestError)) return false;
  const { code, message, errorName, row } = error;
  if (code === Code.Canceled) return message !== CLIENT_CLOSED.message;
  if (code === Code.Unavailable || code === Code.DeadlineExceeded || code === Code.Internal) return true;
  // Upstream's gRPC proxy changes the code of a member's error to Unknown.
  return row?.code === Code.Unavailable || TRANSIENT_ERRORS.includes(errorName);
}
