/** The part of the public API that is the same in every runtime. */

export type { HashKVResponse, Member, StatusResponse } from "@etcd-ts/proto";
export type { Access, Auth, PermissionRange, RolePermission } from "./admin/auth.ts";
export type { Alarm, Maintenance, MemberOptions } from "./admin/maintenance.ts";
export type { Members } from "./admin/members.ts";
export type { Election, Leadership, RunOptions } from "./concurrency/election.ts";
export { type Lock, LockedError, type LockOptions } from "./concurrency/lock.ts";
export type { Etcd } from "./etcd.ts";
export { type GatewayOptions, gateway } from "./gateway/gateway-channel.ts";
export type { Cache, CacheOptions } from "./kv/cache.ts";
export type {
  Change,
  DeleteEvent,
  FollowOptions,
  PutEvent,
  Reset,
  Watcher,
  WatchOptions,
} from "./kv/changes.ts";
export type { Guard, WriteOptions } from "./kv/guard.ts";
export type { Entry, Key, KeyInfo, KeyRange, LeaseOption } from "./kv/keyspace.ts";
export type { Listing, ListOptions, ReadOptions } from "./kv/listing.ts";
export type { TransactionView } from "./kv/transact.ts";
export type { Transaction, TransactionResult } from "./kv/transaction.ts";
export { DELETE, KEEP, type UpdateAction, type UpdateResult } from "./kv/update.ts";
export { InvalidValueError, type Schema, type ValueCodec } from "./kv/value-codec.ts";
export { LeaseLostError } from "./lease/keep-alive.ts";
export type { Lease } from "./lease/lease-id.ts";
export type { LeaseInfo, Leases } from "./lease/leases.ts";
export type { Registration } from "./lease/registration.ts";
export type { Session, SessionOptions } from "./lease/session.ts";
export type { CallTrace } from "./rpc/call-trace.ts";
export type { Credentials } from "./rpc/credentials.ts";
export { type ErrorReason, type Outcome, RequestError } from "./rpc/request-error.ts";
export type { FailedAttempt, RequestOptions } from "./rpc/rpc-client.ts";
export type { WaitOptions } from "./rpc/time-budget.ts";
export type { DeleteResult, Store, WriteResult } from "./store.ts";
export { WatchGapError } from "./watch/resumable-watch.ts";
export type { Subscription } from "./watch/subscription.ts";
