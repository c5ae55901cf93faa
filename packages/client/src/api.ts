/** The part of the public API that is the same in every runtime. */

export {
  AlarmAction,
  AlarmType,
  Code,
  CompareResult,
  CompareTarget,
  DowngradeAction,
  decodeEvent,
  decodeKeyValue,
  EventType,
  FilterType,
  type HashKVResponse,
  type Member,
  PermissionType,
  type ResponseHeader,
  SortOrder,
  SortTarget,
  type StatusResponse,
} from "@etcd-ts/proto";
export type { Access, Auth, PermissionRange, RolePermission } from "./admin/auth.ts";
export type { Alarm, Maintenance, MemberOptions } from "./admin/maintenance.ts";
export type { Members } from "./admin/members.ts";
export type { Election, Leadership } from "./concurrency/election.ts";
export type { Lock, LockOptions } from "./concurrency/lock.ts";
export type { CommonOptions, Etcd } from "./etcd.ts";
export { type GatewayOptions, gateway } from "./gateway/gateway-channel.ts";
export type {
  Change,
  DeleteEvent,
  FollowOptions,
  PutEvent,
  Reset,
  Watcher,
  WatchOptions,
} from "./kv/changes.ts";
export type {
  Entry,
  ExplicitRange,
  Key,
  KeyInfo,
  KeyRange,
  LeaseOption,
  StoreReference,
} from "./kv/keyspace.ts";
export type { Listing, ListOptions, ReadOptions } from "./kv/listing.ts";
export type { Mirror, MirrorOptions } from "./kv/mirror.ts";
export type { UpdateOptions } from "./kv/optimistic.ts";
export type { Stm } from "./kv/stm.ts";
export type { Comparable, Guard, Transaction, TransactionResult } from "./kv/transaction.ts";
export { DELETE, KEEP, type UpdateAction, type UpdateResult } from "./kv/update.ts";
export { InvalidValueError, type Schema, type SchemaResult, type ValueCodec } from "./kv/value-codec.ts";
export { LeaseLostError } from "./lease/keep-alive.ts";
export type { Lease, LeaseInfo, LeaseReference, Leases } from "./lease/leases.ts";
export type { Registration, RunOptions } from "./lease/registration.ts";
export type { Session, SessionOptions } from "./lease/session.ts";
export type { CallTrace } from "./rpc/call-trace.ts";
export type { Channel, ChannelCall, ChannelCallOptions, ChannelListener } from "./rpc/channel.ts";
export type { ClientStream } from "./rpc/client-stream.ts";
export type { Credentials } from "./rpc/credentials.ts";
export type { RawApi, RawService } from "./rpc/raw-api.ts";
export { type ErrorReason, type Outcome, RequestError } from "./rpc/request-error.ts";
export type { PartialMessage } from "./rpc/request-message.ts";
export type { Provider } from "./rpc/rotating-secret.ts";
export type { CallOptions, FailedAttempt, RequestOptions } from "./rpc/rpc-client.ts";
export type { DeleteResult, PutOptions, Store, WriteResult } from "./store.ts";
export { WatchGapError } from "./watch/resumable-watch.ts";
export type { Subscription } from "./watch/subscription.ts";
