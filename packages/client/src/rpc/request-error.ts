/** The error of a failed request, and the rule that decides whether a write can have happened. */

import { errorMessage } from "@etcd-ts/base";
import { Code, describeStatus, ERRORS, EtcdError, errorByMessage, type Status } from "@etcd-ts/proto";
import { brand } from "../runtime/brand.ts";

/**
 * What a failed write did. `"not-applied"`: it has had no effect and never will, so it is safe to
 * repeat. `"unknown"`: it may have been applied, or may still be.
 */
export type Outcome = "not-applied" | "unknown";

/** The causes that a program can act on. Later releases can add more. */
export type ErrorReason =
  | "timeout"
  | "unreachable"
  | "closed"
  | "noLeader"
  | "tooManyRequests"
  | "noSpace"
  | "tooLarge"
  | "compacted"
  | "futureRevision"
  | "keyNotFound"
  | "leaseNotFound"
  | "authFailed"
  | "permissionDenied"
  | "learnerNotReady";

/** A row of the table of etcd's errors. These names are not public. */
export type ErrorName = keyof typeof ERRORS;

const REASONS: Partial<Record<ErrorName, ErrorReason>> = {
  timeout: "timeout",
  timeoutDueToLeaderFail: "timeout",
  timeoutDueToConnectionLost: "timeout",
  timeoutWaitAppliedIndex: "timeout",
  timeoutLeaderTransfer: "timeout",
  contextDeadlineExceeded: "timeout",
  noLeader: "noLeader",
  tooManyRequests: "tooManyRequests",
  noSpace: "noSpace",
  requestTooLarge: "tooLarge",
  tooManyOps: "tooLarge",
  compacted: "compacted",
  futureRev: "futureRevision",
  keyNotFound: "keyNotFound",
  leaseNotFound: "leaseNotFound",
  authFailed: "authFailed",
  permissionDenied: "permissionDenied",
  learnerNotReady: "learnerNotReady",
};

/** The start of the message for the reason `"unreachable"`. */
export const UNREACHABLE = "cannot connect to ";

/** A request failed. `message` is the server's text, and `code` is the gRPC status code. */
export class RequestError extends EtcdError {
  static {
    brand(RequestError, "RequestError");
  }

  override readonly name = "RequestError";
  /** Whether the request can have changed anything. */
  readonly outcome: Outcome;
  /** Undefined for other causes, such as a broken connection. */
  readonly reason: ErrorReason | undefined;
  /** @internal Undefined if the error is not one of etcd's. */
  readonly errorName: ErrorName | undefined;
  /** @internal Whether the last attempt reached no server. */
  readonly isUnsent: boolean;

  constructor(status: Status, isUnsent: boolean, outcome?: Outcome, cause?: unknown) {
    super(status, cause);
    const { row } = this;
    this.errorName = row && (Object.keys(ERRORS) as ErrorName[]).find((name) => ERRORS[name] === row);
    this.reason = this.errorName ? REASONS[this.errorName] : undefined;
    this.reason ??= transportReason(status, isUnsent);
    this.isUnsent = isUnsent;
    this.outcome = outcome ?? (isUnsent || isRejection(status) ? "not-applied" : "unknown");
  }
}

export const CLIENT_CLOSED: Status = { code: Code.Canceled, message: "the client is closed" };

function transportReason({ code, message }: Status, isUnsent: boolean): ErrorReason | undefined {
  if (isUnsent && message.startsWith(UNREACHABLE)) return "unreachable";
  if (message === CLIENT_CLOSED.message) return "closed";
  if (code === Code.ResourceExhausted && message.includes("larger than max")) return "tooLarge";
  return code === Code.DeadlineExceeded ? "timeout" : undefined;
}

/**
 * The codes with which etcd rejects a request before applying it. ResourceExhausted is absent,
 * because upstream can apply a write and then report NOSPACE.
 */
const REJECTION_CODES: readonly Code[] = [
  Code.InvalidArgument,
  Code.NotFound,
  Code.PermissionDenied,
  Code.FailedPrecondition,
  Code.OutOfRange,
  Code.Unauthenticated,
];

/** Only etcd's own errors count. A proxy can produce any code after it has forwarded a request. */
function isRejection({ code, message }: Status): boolean {
  const row = errorByMessage(message);
  if (row === undefined) return false;
  if (row === ERRORS.noLeader) return code === Code.Unavailable;
  if (row === ERRORS.tooManyRequests || row === ERRORS.proposalDropped) return true;
  return row.retry === "elsewhere" || REJECTION_CODES.includes(code);
}

export function isError(error: unknown, name: ErrorName): boolean {
  return error instanceof RequestError && error.errorName === name;
}

/** Whether the call that failed with this error reached no server. */
export function isUnsent(error: unknown): boolean {
  return error instanceof RequestError && error.isUnsent;
}

/** An error as Go's client prints it: etcd's own message, or else the whole status. */
export function errorText(error: unknown): string {
  if (!(error instanceof EtcdError)) return errorMessage(error);
  if (error.code === Code.DeadlineExceeded) return "context deadline exceeded";
  if (error.code === Code.Canceled) return "context canceled";
  return error.row?.typed ? error.message : describeStatus(error.status);
}
