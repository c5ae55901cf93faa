/**
 * Every error that users of the API can see, in one place. Clients match the texts, so they are
 * part of the wire format. Permanent.
 *
 * A row is itself the outcome that the core returns: a frozen value that is never allocated. The
 * edge puts its `code` and `message` into the trailers. Errors of the gRPC library (bad frames,
 * sizes, unknown methods) are not here, since the engine knows nothing of etcd.
 *
 * The docstring of a row says when it occurs. A comment in it names its constant in upstream's Go
 * package `rpctypes`. Both go into docs/reference/errors.md, and stay out of the client's bundle.
 */

import { Code } from "@etcd-ts/base";

/** The part of an error that is sent in the trailers of a call. */
export interface Status {
  readonly code: Code;
  readonly message: string;
}

/**
 * What upstream's client does after the error. `never`: does not repeat the call by itself.
 * `reads`: repeats reads, but not writes, which may have been applied. `elsewhere`: repeats the
 * call at another member, if it has other endpoints; this member did not begin with it.
 * `reauthenticate`: gets a new token and repeats the call, if it has credentials.
 */
export type RetryClass = "never" | "reads" | "elsewhere" | "reauthenticate";

export interface ErrorRow extends Status {
  /** The code that clients receive. */
  readonly code: Code;
  /** The code of upstream's constant, if the server sends another one. */
  readonly nominalCode: Code;
  /** The code that release 3.5 sends. */
  readonly codeIn35: Code;
  readonly retry: RetryClass;
  /** Whether upstream's client turns the text back into a typed error. */
  readonly typed: boolean;
}

type RowInput = Pick<ErrorRow, "code" | "message"> & Partial<ErrorRow>;

function row(input: RowInput): ErrorRow {
  return Object.freeze({
    code: input.code,
    message: input.message,
    nominalCode: input.nominalCode ?? input.code,
    codeIn35: input.codeIn35 ?? input.code,
    retry: input.retry ?? "never",
    typed: input.typed ?? true,
  });
}

export const ERRORS = {
  // ---- key-value --------------------------------------------------------------------------------
  /** Range/Put/DeleteRange/Compare with empty key */
  emptyKey: row({
    // ErrGRPCEmptyKey
    code: Code.InvalidArgument,
    message: "etcdserver: key is not provided",
  }),
  /** ignore_value/ignore_lease on a missing key; txn op with no request set */
  keyNotFound: row({
    // ErrGRPCKeyNotFound
    code: Code.InvalidArgument,
    message: "etcdserver: key not found",
  }),
  /** ignore_value with a value */
  valueProvided: row({
    // ErrGRPCValueProvided
    code: Code.InvalidArgument,
    message: "etcdserver: value is provided",
  }),
  /** ignore_lease with a lease */
  leaseProvided: row({
    // ErrGRPCLeaseProvided
    code: Code.InvalidArgument,
    message: "etcdserver: lease is provided",
  }),
  /** txn larger than max-txn-ops */
  tooManyOps: row({
    // ErrGRPCTooManyOps
    code: Code.InvalidArgument,
    message: "etcdserver: too many operations in txn request",
  }),
  /** same key written twice in a txn */
  duplicateKey: row({
    // ErrGRPCDuplicateKey
    code: Code.InvalidArgument,
    message: "etcdserver: duplicate key given in txn request",
  }),
  /** client-api-version metadata not UTF-8 (3.6+) */
  invalidClientApiVersion: row({
    // ErrGRPCInvalidClientAPIVersion
    code: Code.InvalidArgument,
    typed: false,
    message: "etcdserver: invalid client api version",
  }),
  /** unknown sort order/target (3.6+) */
  invalidSortOption: row({
    // ErrGRPCInvalidSortOption
    code: Code.InvalidArgument,
    message: "etcdserver: invalid sort option",
  }),
  /** read/compact/hash below the compacted revision */
  compacted: row({
    // ErrGRPCCompacted
    code: Code.OutOfRange,
    message: "etcdserver: mvcc: required revision has been compacted",
  }),
  /** revision above current */
  futureRev: row({
    // ErrGRPCFutureRev
    code: Code.OutOfRange,
    message: "etcdserver: mvcc: required revision is a future revision",
  }),
  /** quota / NOSPACE alarm */
  noSpace: row({
    // ErrGRPCNoSpace
    code: Code.ResourceExhausted,
    message: "etcdserver: mvcc: database space exceeded",
  }),
  /** encoded proposal > max-request-bytes */
  requestTooLarge: row({
    // ErrGRPCRequestTooLarge
    code: Code.InvalidArgument,
    message: "etcdserver: request is too large",
  }),
  /** more than 5000 committed entries wait to be applied */
  tooManyRequests: row({
    // ErrGRPCRequestTooManyRequests
    code: Code.Unknown,
    nominalCode: Code.ResourceExhausted,
    message: "etcdserver: too many requests",
  }),
  /** CORRUPT alarm */
  corrupt: row({
    // ErrGRPCCorrupt
    code: Code.DataLoss,
    message: "etcdserver: corrupt cluster",
  }),
  /** watch stream context cancelled */
  watchCanceled: row({
    // ErrGRPCWatchCanceled
    code: Code.Canceled,
    typed: false,
    message: "etcdserver: watch canceled",
  }),

  // ---- lease ------------------------------------------------------------------------------------
  /** Put/LeaseRevoke with unknown lease */
  leaseNotFound: row({
    // ErrGRPCLeaseNotFound
    code: Code.NotFound,
    message: "etcdserver: requested lease not found",
  }),
  /** LeaseGrant with a used id */
  leaseExist: row({
    // ErrGRPCLeaseExist
    code: Code.FailedPrecondition,
    message: "etcdserver: lease already exists",
  }),
  /** TTL > 9000000000 */
  leaseTtlTooLarge: row({
    // ErrGRPCLeaseTTLTooLarge
    code: Code.OutOfRange,
    message: "etcdserver: too large lease TTL",
  }),

  // ---- cluster ----------------------------------------------------------------------------------
  /**
   * MemberAdd, computed id in use (checked before the URL: adding the same URLs twice within one
   * second)
   */
  memberExist: row({
    // ErrGRPCMemberExist
    code: Code.FailedPrecondition,
    message: "etcdserver: member ID already exist",
  }),
  /** add/update with a used peer URL */
  peerUrlExist: row({
    // ErrGRPCPeerURLExist
    code: Code.FailedPrecondition,
    message: "etcdserver: Peer URLs already exists",
  }),
  /** strict reconfiguration check */
  memberNotEnoughStarted: row({
    // ErrGRPCMemberNotEnoughStarted
    code: Code.Unknown,
    nominalCode: Code.FailedPrecondition,
    message: "etcdserver: re-configuration failed due to not enough started members",
  }),
  /** MemberAdd */
  memberBadUrls: row({
    // ErrGRPCMemberBadURLs
    code: Code.InvalidArgument,
    message: "etcdserver: given member URLs are invalid",
  }),
  /** unknown or removed member id */
  memberNotFound: row({
    // ErrGRPCMemberNotFound
    code: Code.NotFound,
    message: "etcdserver: member not found",
  }),
  /** promote a voter */
  memberNotLearner: row({
    // ErrGRPCMemberNotLearner
    code: Code.FailedPrecondition,
    message: "etcdserver: can only promote a learner member",
  }),
  /** promote, < 90 % */
  learnerNotReady: row({
    // ErrGRPCLearnerNotReady
    code: Code.FailedPrecondition,
    message: "etcdserver: can only promote a learner member which is in sync with leader",
  }),
  /** above max-learners */
  tooManyLearners: row({
    // ErrGRPCTooManyLearners
    code: Code.FailedPrecondition,
    message: "etcdserver: too many learner members in cluster",
  }),
  /** peer hash requests only */
  clusterIdMismatch: row({
    // ErrGRPCClusterIDMismatch
    code: Code.FailedPrecondition,
    message: "etcdserver: cluster ID mismatch",
  }),

  // ---- auth -------------------------------------------------------------------------------------
  /** AuthEnable */
  rootUserNotExist: row({
    // ErrGRPCRootUserNotExist
    code: Code.FailedPrecondition,
    message: "etcdserver: root user does not exist",
  }),
  /** AuthEnable */
  rootRoleNotExist: row({
    // ErrGRPCRootRoleNotExist
    code: Code.FailedPrecondition,
    message: "etcdserver: root user does not have root role",
  }),
  /** UserAdd */
  userAlreadyExist: row({
    // ErrGRPCUserAlreadyExist
    code: Code.FailedPrecondition,
    message: "etcdserver: user name already exists",
  }),
  /** UserAdd without name; call without identity while auth is on */
  userEmpty: row({
    // ErrGRPCUserEmpty
    code: Code.InvalidArgument,
    retry: "reauthenticate",
    message: "etcdserver: user name is empty",
  }),
  /** user ops; admin check of a deleted user */
  userNotFound: row({
    // ErrGRPCUserNotFound
    code: Code.FailedPrecondition,
    message: "etcdserver: user name not found",
  }),
  /** RoleAdd */
  roleAlreadyExist: row({
    // ErrGRPCRoleAlreadyExist
    code: Code.FailedPrecondition,
    message: "etcdserver: role name already exists",
  }),
  /** role ops */
  roleNotFound: row({
    // ErrGRPCRoleNotFound
    code: Code.FailedPrecondition,
    message: "etcdserver: role name not found",
  }),
  /** RoleAdd */
  roleEmpty: row({
    // ErrGRPCRoleEmpty
    code: Code.InvalidArgument,
    message: "etcdserver: role name is empty",
  }),
  /** Authenticate */
  authFailed: row({
    // ErrGRPCAuthFailed
    code: Code.InvalidArgument,
    message: "etcdserver: authentication failed, invalid user ID or password",
  }),
  /** RoleGrantPermission without perm */
  permissionNotGiven: row({
    // ErrGRPCPermissionNotGiven
    code: Code.InvalidArgument,
    typed: false,
    message: "etcdserver: permission not given",
  }),
  /** missing permission */
  permissionDenied: row({
    // ErrGRPCPermissionDenied
    code: Code.PermissionDenied,
    message: "etcdserver: permission denied",
  }),
  /** UserRevokeRole */
  roleNotGranted: row({
    // ErrGRPCRoleNotGranted
    code: Code.FailedPrecondition,
    message: "etcdserver: role is not granted to the user",
  }),
  /** RoleRevokePermission */
  permissionNotGranted: row({
    // ErrGRPCPermissionNotGranted
    code: Code.FailedPrecondition,
    message: "etcdserver: permission is not granted to the role",
  }),
  /** RoleGrantPermission that would not lower a permission (only etcd-ts) */
  permissionNotReplaced: row({
    code: Code.FailedPrecondition,
    message: "etcdserver: the role's permission for this range cannot be replaced; revoke it first",
    typed: false,
  }),
  /** Authenticate while off */
  authNotEnabled: row({
    // ErrGRPCAuthNotEnabled
    code: Code.FailedPrecondition,
    message: "etcdserver: authentication is not enabled",
  }),
  /** token unknown, expired, malformed */
  invalidAuthToken: row({
    // ErrGRPCInvalidAuthToken
    code: Code.Unauthenticated,
    retry: "reauthenticate",
    message: "etcdserver: invalid auth token",
  }),
  /** removing root user/role while on; bad permission range */
  invalidAuthMgmt: row({
    // ErrGRPCInvalidAuthMgmt
    code: Code.InvalidArgument,
    message: "etcdserver: invalid auth management",
  }),
  /** auth store changed since the token/check */
  authOldRevision: row({
    // ErrGRPCAuthOldRevision
    code: Code.InvalidArgument,
    retry: "reauthenticate",
    message: "etcdserver: revision of auth store is old",
  }),

  // ---- server state -----------------------------------------------------------------------------
  /** hasleader metadata; lease forwarding */
  noLeader: row({
    // ErrGRPCNoLeader
    code: Code.Unavailable,
    retry: "reads",
    message: "etcdserver: no leader",
  }),
  /** MoveLeader on a follower */
  notLeader: row({
    // ErrGRPCNotLeader
    code: Code.FailedPrecondition,
    message: "etcdserver: not leader",
  }),
  /** a RangeStream during a snapshot's installation; upstream: any linearizable read */
  leaderChanged: row({
    // ErrGRPCLeaderChanged
    code: Code.Unavailable,
    retry: "reads",
    message: "etcdserver: leader changed",
  }),
  /** practically never */
  notCapable: row({
    // ErrGRPCNotCapable
    code: Code.FailedPrecondition,
    codeIn35: Code.Unavailable,
    message: "etcdserver: not capable",
  }),
  /** shutdown */
  stopped: row({
    // ErrGRPCStopped
    code: Code.Unavailable,
    retry: "reads",
    message: "etcdserver: server stopped",
  }),
  /** ReqTimeout */
  timeout: row({
    // ErrGRPCTimeout
    code: Code.Unavailable,
    retry: "reads",
    message: "etcdserver: request timed out",
  }),
  /** a write that cannot be proposed again after a change of leader */
  timeoutDueToLeaderFail: row({
    // ErrGRPCTimeoutDueToLeaderFail
    code: Code.Unavailable,
    retry: "reads",
    message: "etcdserver: request timed out, possibly due to previous leader failure",
  }),
  /** the member has lost touch with the others */
  timeoutDueToConnectionLost: row({
    // ErrGRPCTimeoutDueToConnectionLost
    code: Code.Unavailable,
    retry: "reads",
    message: "etcdserver: request timed out, possibly due to connection lost",
  }),
  /** lease ops, promote (> 1 s) */
  timeoutWaitAppliedIndex: row({
    // ErrGRPCTimeoutWaitAppliedIndex
    code: Code.Unavailable,
    retry: "reads",
    typed: false,
    message: "etcdserver: request timed out, waiting for the applied index took too long",
  }),
  /** strict reconfig check */
  unhealthy: row({
    // ErrGRPCUnhealthy
    code: Code.Unavailable,
    retry: "reads",
    message: "etcdserver: unhealthy cluster",
  }),
  /** any RPC a learner rejects */
  notSupportedForLearner: row({
    // ErrGRPCNotSupportedForLearner
    code: Code.FailedPrecondition,
    codeIn35: Code.Unavailable,
    retry: "elsewhere",
    message: "etcdserver: rpc not supported for learner",
  }),
  /** MoveLeader */
  badLeaderTransferee: row({
    // ErrGRPCBadLeaderTransferee
    code: Code.FailedPrecondition,
    message: "etcdserver: bad leader transferee",
  }),
  /** Downgrade with a version that does not parse */
  wrongDowngradeVersionFormat: row({
    // ErrGRPCWrongDowngradeVersionFormat
    code: Code.InvalidArgument,
    message: "etcdserver: wrong downgrade target version format",
  }),
  /** Downgrade to anything but one minor version below */
  invalidDowngradeTargetVersion: row({
    // ErrGRPCInvalidDowngradeTargetVersion
    code: Code.InvalidArgument,
    message: "etcdserver: invalid downgrade target version",
  }),
  /** Downgrade before the cluster version is known */
  clusterVersionUnavailable: row({
    // ErrGRPCClusterVersionUnavailable
    code: Code.FailedPrecondition,
    codeIn35: Code.Unavailable,
    message: "etcdserver: cluster version not found during downgrade",
  }),
  /** Downgrade enable or validate while one is running */
  downgradeInProcess: row({
    // ErrGRPCDowngradeInProcess
    code: Code.FailedPrecondition,
    message: "etcdserver: cluster has a downgrade job in progress",
  }),
  /** Downgrade cancel with none running; 3.5 in practice */
  noInflightDowngrade: row({
    // ErrGRPCNoInflightDowngrade
    code: Code.FailedPrecondition,
    message: "etcdserver: no inflight downgrade job",
  }),
  /** 3.7: proposal cancelled by the client; otherwise unused */
  requestCanceled: row({
    // ErrGRPCCanceled
    code: Code.Canceled,
    typed: false,
    message: "etcdserver: request canceled",
  }),
  /** unused */
  requestDeadlineExceeded: row({
    // ErrGRPCDeadlineExceeded
    code: Code.DeadlineExceeded,
    typed: false,
    message: "etcdserver: context deadline exceeded",
  }),

  // ---- RangeStream ------------------------------------------------------------------------------
  /** RangeStream with a sort order or target */
  rangeStreamSortOrder: row({
    code: Code.Unimplemented,
    message: "RangeStream does not support custom sort orders",
    typed: false,
  }),
  /** RangeStream with a minimum or maximum revision */
  rangeStreamRevisionFilters: row({
    code: Code.Unimplemented,
    message: "RangeStream does not support revision filters",
    typed: false,
  }),

  // ---- the caller's own deadline and cancellation -----------------------------------------------
  /** the caller went away */
  contextCanceled: row({
    code: Code.Canceled,
    message: "context canceled",
    typed: false,
  }),
  /** the caller's deadline passed */
  contextDeadlineExceeded: row({
    code: Code.DeadlineExceeded,
    message: "context deadline exceeded",
    typed: false,
  }),

  // ---- missing in upstream's mapping, so they arrive as Unknown ---------------------------------
  /** 3.5, 3.6: cancelled while the proposal was pending */
  requestCancelledUnmapped: row({
    code: Code.Unknown,
    message: "etcdserver: request cancelled",
    typed: false,
  }),
  /** Downgrade with an unknown action */
  unknownMethod: row({
    code: Code.Unknown,
    message: "etcdserver: unknown method",
    typed: false,
  }),
  /** MoveLeader */
  timeoutLeaderTransfer: row({
    code: Code.Unknown,
    message: "etcdserver: request timed out, leader transfer took too long",
    typed: false,
  }),
  /** keep-alive on a leader that lost leadership */
  notPrimaryLessor: row({
    code: Code.Unknown,
    message: "not a primary lessor",
    typed: false,
  }),
  /** a forwarded keep-alive response for another lease */
  leaseRenewIdMismatch: row({
    code: Code.Unknown,
    message: "lease: renew id mismatch",
    typed: false,
  }),
  /** Authenticate for a user without a password; bad base64 password */
  noPasswordUser: row({
    code: Code.Unknown,
    message: "auth: authentication failed, password was given for no password user",
    typed: false,
  }),
  /** Authenticate with a JWT public key only */
  verifyOnlyKey: row({
    code: Code.Unknown,
    message: "auth: token signing attempted with verify-only key",
    typed: false,
  }),
  /** UserAdd, UserChangePassword */
  passwordTooLong: row({
    code: Code.Unknown,
    message: "bcrypt: password length exceeds 72 bytes",
    typed: false,
  }),
  /** proposal during a leader transfer */
  proposalDropped: row({
    code: Code.Unknown,
    message: "raft proposal dropped",
    typed: false,
  }),
  /** proposal during the stop */
  raftStopped: row({
    code: Code.Unknown,
    message: "raft: stopped",
    typed: false,
  }),
  /** compaction overtakes a read-only txn */
  applyTxnCompacted: row({
    code: Code.Unknown,
    message: "applyTxn: failed Range: mvcc: required revision has been compacted",
    typed: false,
  }),
  /** a read-only txn reads ahead of its store */
  applyTxnFutureRev: row({
    code: Code.Unknown,
    message: "applyTxn: failed Range: mvcc: required revision is a future revision",
    typed: false,
  }),

  // ---- Lock and Election ------------------------------------------------------------------------
  /** Lock, its lease ended while waiting */
  sessionExpired: row({
    code: Code.Unknown,
    message: "mutex: session is expired",
    typed: false,
  }),
  /** Proclaim, Resign by another than the leader */
  electionNotLeader: row({
    code: Code.Unknown,
    message: "election: not leader",
    typed: false,
  }),
  /** Leader before an election */
  electionNoLeader: row({
    code: Code.Unknown,
    message: "election: no leader",
    typed: false,
  }),
  /** Proclaim, Resign without a leader key */
  leaderFieldMissing: row({
    code: Code.Unknown,
    message: '"leader" field must be provided',
    typed: false,
  }),
  /** Lock, Campaign when their watch ends */
  lostWatcher: row({
    code: Code.Unknown,
    message: "lost watcher waiting for delete",
    typed: false,
  }),
} as const satisfies Readonly<Record<string, ErrorRow>>;

const byMessage: ReadonlyMap<string, ErrorRow> = new Map(
  Object.values<ErrorRow>(ERRORS).map((error) => [error.message, error]),
);

/** Finds an error by its text, as clients do: the code may have been lost on the way. */
export function errorByMessage(message: string): ErrorRow | undefined {
  return byMessage.get(message);
}
