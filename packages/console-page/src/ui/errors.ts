/**
 * Errors in Chinese. They are found by their English message, because those of other members and
 * of the doctor arrive as mere text.
 */

import { ERRORS } from "@etcd-ts/proto";

const COMPACTED = "所需的修订版本已被压缩，这段历史已不存在。";
const FUTURE = "集群还没有到达这个修订版本。";
const CANCELED = "请求已取消。";
const TIMED_OUT = "请求超时。";
const STOPPED = "该成员已停止。";
const TOO_MANY = "请求过多，请稍后重试。";

const BY_NAME: Record<keyof typeof ERRORS, string> = {
  emptyKey: "键不能为空。",
  keyNotFound: "该键不存在。",
  valueProvided: "保留原值时不能再指定值。",
  leaseProvided: "保留原租约时不能再指定租约。",
  tooManyOps: "事务中的操作过多。",
  duplicateKey: "事务多次写入了同一个键。",
  invalidClientApiVersion: "客户端的 API 版本无效。",
  invalidSortOption: "排序选项无效。",
  compacted: COMPACTED,
  futureRev: FUTURE,
  noSpace: "数据库已达到配额，写入被拒绝。",
  requestTooLarge: "请求超过了成员允许的大小。",
  tooManyRequests: TOO_MANY,
  corrupt: "集群的数据已损坏，请求被拒绝。",
  watchCanceled: "监听已取消。",
  leaseNotFound: "该租约不存在，可能已过期或被撤销。",
  leaseExist: "该租约已存在。",
  leaseTtlTooLarge: "租约的 TTL 过大。",
  memberExist: "该成员 ID 已存在。",
  peerUrlExist: "该 peer URL 已被其他成员使用。",
  memberNotEnoughStarted: "已启动的成员不足，无法变更成员。",
  memberBadUrls: "成员的 URL 无效。",
  memberNotFound: "该成员不存在。",
  memberNotLearner: "只有学习者才能被提升。",
  learnerNotReady: "该学习者还没有追上领导者，暂时不能提升。",
  tooManyLearners: "集群中的学习者已达到上限。",
  clusterIdMismatch: "集群 ID 不匹配。",
  rootUserNotExist: "root 用户不存在。",
  rootRoleNotExist: "root 用户没有 root 角色。",
  userAlreadyExist: "该用户已存在。",
  userEmpty: "尚未登录，或用户名为空。",
  userNotFound: "该用户不存在。",
  roleAlreadyExist: "该角色已存在。",
  roleNotFound: "该角色不存在。",
  roleEmpty: "角色名不能为空。",
  authFailed: "用户名或密码错误。",
  permissionNotGiven: "没有指定要授予的权限。",
  permissionDenied: "没有执行此操作的权限。",
  roleNotGranted: "该用户没有这个角色。",
  permissionNotGranted: "该角色没有这项权限。",
  permissionNotReplaced: "无法替换该角色在此范围上的权限，请先撤销它。",
  authNotEnabled: "认证未启用。",
  invalidAuthToken: "登录已失效，请重新登录。",
  invalidAuthMgmt: "不允许这项修改：权限的范围无效，或者它会在认证启用期间移除 root。",
  authOldRevision: "用户或权限已变更，请重试或重新登录。",
  noLeader: "该成员没有领导者。",
  notLeader: "该成员不是领导者。",
  leaderChanged: "领导者已变更，请重试。",
  notCapable: "集群不支持此功能。",
  stopped: STOPPED,
  timeout: TIMED_OUT,
  timeoutDueToLeaderFail: "请求超时，可能是因为前任领导者发生了故障。",
  timeoutDueToConnectionLost: "请求超时，可能是因为该成员与其他成员失去了连接。",
  timeoutWaitAppliedIndex: "请求超时，该成员还没有应用完已提交的条目。",
  unhealthy: "集群状态不健康，无法执行此操作。",
  notSupportedForLearner: "学习者不处理这类请求。",
  badLeaderTransferee: "不能把领导权移交给该成员。",
  wrongDowngradeVersionFormat: "降级目标版本的格式有误。",
  invalidDowngradeTargetVersion: "不能降级到该版本。",
  clusterVersionUnavailable: "集群版本尚未确定，无法降级。",
  downgradeInProcess: "集群已有正在进行的降级。",
  noInflightDowngrade: "没有正在进行的降级。",
  requestCanceled: CANCELED,
  requestDeadlineExceeded: TIMED_OUT,
  rangeStreamSortOrder: "流式读取不支持自定义排序。",
  rangeStreamRevisionFilters: "流式读取不支持按修订版本过滤。",
  contextCanceled: CANCELED,
  contextDeadlineExceeded: TIMED_OUT,
  requestCancelledUnmapped: CANCELED,
  unknownMethod: "该成员不支持此操作。",
  timeoutLeaderTransfer: "移交领导权超时。",
  notPrimaryLessor: "该成员已不是领导者，无法续约。",
  leaseRenewIdMismatch: "续约的响应属于另一个租约。",
  noPasswordUser: "该用户没有密码，只能通过客户端证书登录。",
  verifyOnlyKey: "该成员只有 JWT 公钥，无法签发令牌。",
  passwordTooLong: "密码不能超过 72 字节。",
  proposalDropped: "提案被丢弃，可能是因为正在移交领导权。请重试。",
  raftStopped: STOPPED,
  applyTxnCompacted: COMPACTED,
  applyTxnFutureRev: FUTURE,
  sessionExpired: "等待锁期间，租约已过期。",
  electionNotLeader: "调用者不是这场选举的当选者。",
  electionNoLeader: "这场选举还没有当选者。",
  leaderFieldMissing: "请求缺少 leader 字段。",
  lostWatcher: "等待期间监听中断了。",
};

/** The first match counts. `$1` is its first group. */
const BY_PATTERN: readonly (readonly [RegExp, string])[] = [
  // The plan of an undo.
  [/cluster is only at revision (\d+)/, "集群目前只到修订版本 $1。"],
  [/plan exceeds (\d+ \w+)/, "要撤销的数据超过了 $1，请分批撤销。"],
  [/changes of revision (\d+) are in neither/, "历史中已找不到修订版本 $1 的修改。"],
  [/changed none of these keys/, "这些键在所选的修订版本中没有被修改。"],
  [/source is not from this cluster/, "这份数据不是来自本集群的历史。"],
  // The client.
  [/was compacted to revision (\d+)/, "历史已压缩到修订版本 $1，监听无法继续。"],
  [/was restored to revision (\d+)/, "集群已恢复到修订版本 $1，监听无法继续。"],
  [/key must not be empty/, BY_NAME.emptyKey],
  [/member has closed the watch/, "该成员关闭了监听。"],
  [/client is closed/, CANCELED],
  [/message larger than max|body too large/, "请求或响应超过了允许的大小。"],
  // The console's server.
  [/does not relay to this URL/, "控制台不会把请求转发到这个 URL。"],
  [/relays no more requests/, "控制台不再转发此流上的更多请求。"],
  [/link has expired/, "链接已失效，请重新运行 etcdctl console。"],
  [/console is read-only/, "控制台处于只读模式。"],
  [/cross-origin request/, "不接受来自其他站点的请求。"],
  [/too many requests/, TOO_MANY],
  [/not found$|unknown (service|method)/i, "该成员不支持此操作。"],
  // The network, in the words of Go, Node and the browsers.
  [/connection refused|ECONNREFUSED/, "连接被拒绝，该成员可能没有运行。"],
  [/no such host|ENOTFOUND|EAI_AGAIN/, "无法解析该成员的主机名。"],
  [/certificate required|bad certificate/, "该成员要求提供受信任的客户端证书。"],
  [/x509|certificate/, "无法验证该成员的证书。"],
  [/handshake failed/, "与该成员的 TLS 握手失败。"],
  [/cannot connect|connection error|connection takes too long/, "无法连接到该成员。"],
  [/error reading from server|connection reset|ECONNRESET|network error/, "与该成员的连接中断了。"],
  [/Failed to fetch|NetworkError|Load failed/, "无法连接到控制台所在的服务器。"],
  [/deadline exceeded|timed out|timeout/, TIMED_OUT],
  [/aborted/, CANCELED],
  [/HTTP (\d+)/, "服务器返回了 HTTP $1 错误。"],
];

/** Undefined if the message is unknown. */
export function errorInChinese(message: string): string | undefined {
  const bare = message.replace(/^rpc error: code = \w+ desc = /, "");
  const name = (Object.keys(ERRORS) as (keyof typeof ERRORS)[]).find((it) => ERRORS[it].message === bare);
  if (name !== undefined) return BY_NAME[name];
  const [pattern, chinese] = BY_PATTERN.find(([it]) => it.test(bare)) ?? [];
  return chinese?.replace("$1", () => pattern!.exec(bare)![1]!);
}
