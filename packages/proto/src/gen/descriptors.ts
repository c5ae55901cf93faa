/** Generated from proto/*.proto by `npm run generate -w @etcd-ts/proto`: change that, not this. */

import { byTypeName, type EnumDescriptor, field, type MessageDescriptor } from "../descriptor.ts";

const apiMessages: readonly MessageDescriptor[] = [
  { typeName: "mvccpb.KeyValue", fields: [
      /* @__PURE__ */ field("key", 1, "bytes"),
      /* @__PURE__ */ field("create_revision", 2, "int64"),
      /* @__PURE__ */ field("mod_revision", 3, "int64"),
      /* @__PURE__ */ field("version", 4, "int64"),
      /* @__PURE__ */ field("value", 5, "bytes"),
      /* @__PURE__ */ field("lease", 6, "int64", { big: true }),
    ], since: "3.0" },
  { typeName: "mvccpb.Event", fields: [
      /* @__PURE__ */ field("type", 1, "enum", { typeName: "mvccpb.Event.EventType" }),
      /* @__PURE__ */ field("kv", 2, "message", { typeName: "mvccpb.KeyValue", encoded: true }),
      /* @__PURE__ */ field("prev_kv", 3, "message", { typeName: "mvccpb.KeyValue", encoded: true }),
    ], since: "3.0" },
  { typeName: "authpb.UserAddOptions", fields: [
      /* @__PURE__ */ field("no_password", 1, "bool"),
    ], since: "3.4" },
  { typeName: "authpb.Permission", fields: [
      /* @__PURE__ */ field("permType", 1, "enum", { typeName: "authpb.Permission.Type" }),
      /* @__PURE__ */ field("key", 2, "bytes"),
      /* @__PURE__ */ field("range_end", 3, "bytes"),
    ] },
  { typeName: "etcdserverpb.ResponseHeader", fields: [
      /* @__PURE__ */ field("cluster_id", 1, "uint64", { big: true }),
      /* @__PURE__ */ field("member_id", 2, "uint64", { big: true }),
      /* @__PURE__ */ field("revision", 3, "int64"),
      /* @__PURE__ */ field("raft_term", 4, "uint64"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.RangeRequest", fields: [
      /* @__PURE__ */ field("key", 1, "bytes"),
      /* @__PURE__ */ field("range_end", 2, "bytes"),
      /* @__PURE__ */ field("limit", 3, "int64"),
      /* @__PURE__ */ field("revision", 4, "int64"),
      /* @__PURE__ */ field("sort_order", 5, "enum", { typeName: "etcdserverpb.RangeRequest.SortOrder" }),
      /* @__PURE__ */ field("sort_target", 6, "enum", { typeName: "etcdserverpb.RangeRequest.SortTarget" }),
      /* @__PURE__ */ field("serializable", 7, "bool"),
      /* @__PURE__ */ field("keys_only", 8, "bool"),
      /* @__PURE__ */ field("count_only", 9, "bool"),
      /* @__PURE__ */ field("min_mod_revision", 10, "int64", { since: "3.1" }),
      /* @__PURE__ */ field("max_mod_revision", 11, "int64", { since: "3.1" }),
      /* @__PURE__ */ field("min_create_revision", 12, "int64", { since: "3.1" }),
      /* @__PURE__ */ field("max_create_revision", 13, "int64", { since: "3.1" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.RangeResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("kvs", 2, "message", { typeName: "mvccpb.KeyValue", repeated: true, encoded: true }),
      /* @__PURE__ */ field("more", 3, "bool"),
      /* @__PURE__ */ field("count", 4, "int64"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.PutRequest", fields: [
      /* @__PURE__ */ field("key", 1, "bytes"),
      /* @__PURE__ */ field("value", 2, "bytes"),
      /* @__PURE__ */ field("lease", 3, "int64", { big: true }),
      /* @__PURE__ */ field("prev_kv", 4, "bool", { since: "3.1" }),
      /* @__PURE__ */ field("ignore_value", 5, "bool", { since: "3.2" }),
      /* @__PURE__ */ field("ignore_lease", 6, "bool", { since: "3.2" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.PutResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("prev_kv", 2, "message", { typeName: "mvccpb.KeyValue", encoded: true, since: "3.1" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.DeleteRangeRequest", fields: [
      /* @__PURE__ */ field("key", 1, "bytes"),
      /* @__PURE__ */ field("range_end", 2, "bytes"),
      /* @__PURE__ */ field("prev_kv", 3, "bool", { since: "3.1" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.DeleteRangeResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("deleted", 2, "int64"),
      /* @__PURE__ */ field("prev_kvs", 3, "message", { typeName: "mvccpb.KeyValue", repeated: true, encoded: true, since: "3.1" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.RequestOp", fields: [
      /* @__PURE__ */ field("request_range", 1, "message", { typeName: "etcdserverpb.RangeRequest", oneof: "request" }),
      /* @__PURE__ */ field("request_put", 2, "message", { typeName: "etcdserverpb.PutRequest", oneof: "request" }),
      /* @__PURE__ */ field("request_delete_range", 3, "message", { typeName: "etcdserverpb.DeleteRangeRequest", oneof: "request" }),
      /* @__PURE__ */ field("request_txn", 4, "message", { typeName: "etcdserverpb.TxnRequest", oneof: "request", since: "3.3" }),
    ], oneof: { form: "whole", property: "request" }, since: "3.0" },
  { typeName: "etcdserverpb.ResponseOp", fields: [
      /* @__PURE__ */ field("response_range", 1, "message", { typeName: "etcdserverpb.RangeResponse", oneof: "response" }),
      /* @__PURE__ */ field("response_put", 2, "message", { typeName: "etcdserverpb.PutResponse", oneof: "response" }),
      /* @__PURE__ */ field("response_delete_range", 3, "message", { typeName: "etcdserverpb.DeleteRangeResponse", oneof: "response" }),
      /* @__PURE__ */ field("response_txn", 4, "message", { typeName: "etcdserverpb.TxnResponse", oneof: "response", since: "3.3" }),
    ], oneof: { form: "whole", property: "response" }, since: "3.0" },
  { typeName: "etcdserverpb.Compare", fields: [
      /* @__PURE__ */ field("result", 1, "enum", { typeName: "etcdserverpb.Compare.CompareResult" }),
      /* @__PURE__ */ field("target", 2, "enum", { typeName: "etcdserverpb.Compare.CompareTarget" }),
      /* @__PURE__ */ field("key", 3, "bytes"),
      /* @__PURE__ */ field("version", 4, "int64", { oneof: "target_union" }),
      /* @__PURE__ */ field("create_revision", 5, "int64", { oneof: "target_union" }),
      /* @__PURE__ */ field("mod_revision", 6, "int64", { oneof: "target_union" }),
      /* @__PURE__ */ field("value", 7, "bytes", { oneof: "target_union" }),
      /* @__PURE__ */ field("lease", 8, "int64", { oneof: "target_union", big: true, since: "3.3" }),
      /* @__PURE__ */ field("range_end", 64, "bytes", { since: "3.3" }),
    ], oneof: { form: "flat", property: "targetUnion" }, since: "3.0" },
  { typeName: "etcdserverpb.TxnRequest", fields: [
      /* @__PURE__ */ field("compare", 1, "message", { typeName: "etcdserverpb.Compare", repeated: true }),
      /* @__PURE__ */ field("success", 2, "message", { typeName: "etcdserverpb.RequestOp", repeated: true }),
      /* @__PURE__ */ field("failure", 3, "message", { typeName: "etcdserverpb.RequestOp", repeated: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.TxnResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("succeeded", 2, "bool"),
      /* @__PURE__ */ field("responses", 3, "message", { typeName: "etcdserverpb.ResponseOp", repeated: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.CompactionRequest", fields: [
      /* @__PURE__ */ field("revision", 1, "int64"),
      /* @__PURE__ */ field("physical", 2, "bool"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.CompactionResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.HashRequest", fields: [], since: "3.0" },
  { typeName: "etcdserverpb.HashKVRequest", fields: [
      /* @__PURE__ */ field("revision", 1, "int64"),
    ], since: "3.3" },
  { typeName: "etcdserverpb.HashKVResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("hash", 2, "uint32"),
      /* @__PURE__ */ field("compact_revision", 3, "int64"),
      /* @__PURE__ */ field("hash_revision", 4, "int64", { since: "3.6" }),
    ], since: "3.3" },
  { typeName: "etcdserverpb.HashResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("hash", 2, "uint32"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.SnapshotRequest", fields: [], since: "3.3" },
  { typeName: "etcdserverpb.SnapshotResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("remaining_bytes", 2, "uint64"),
      /* @__PURE__ */ field("blob", 3, "bytes"),
      /* @__PURE__ */ field("version", 4, "string", { since: "3.6" }),
    ], since: "3.3" },
  { typeName: "etcdserverpb.WatchRequest", fields: [
      /* @__PURE__ */ field("create_request", 1, "message", { typeName: "etcdserverpb.WatchCreateRequest", oneof: "request_union" }),
      /* @__PURE__ */ field("cancel_request", 2, "message", { typeName: "etcdserverpb.WatchCancelRequest", oneof: "request_union" }),
      /* @__PURE__ */ field("progress_request", 3, "message", { typeName: "etcdserverpb.WatchProgressRequest", oneof: "request_union", since: "3.4" }),
    ], oneof: { form: "whole", property: "requestUnion" }, since: "3.0" },
  { typeName: "etcdserverpb.WatchCreateRequest", fields: [
      /* @__PURE__ */ field("key", 1, "bytes"),
      /* @__PURE__ */ field("range_end", 2, "bytes"),
      /* @__PURE__ */ field("start_revision", 3, "int64"),
      /* @__PURE__ */ field("progress_notify", 4, "bool"),
      /* @__PURE__ */ field("filters", 5, "enum", { typeName: "etcdserverpb.WatchCreateRequest.FilterType", repeated: true, since: "3.1" }),
      /* @__PURE__ */ field("prev_kv", 6, "bool", { since: "3.1" }),
      /* @__PURE__ */ field("watch_id", 7, "int64", { big: true, since: "3.4" }),
      /* @__PURE__ */ field("fragment", 8, "bool", { since: "3.4" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.WatchCancelRequest", fields: [
      /* @__PURE__ */ field("watch_id", 1, "int64", { big: true, since: "3.1" }),
    ], since: "3.1" },
  { typeName: "etcdserverpb.WatchProgressRequest", fields: [], since: "3.4" },
  { typeName: "etcdserverpb.WatchResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("watch_id", 2, "int64", { big: true }),
      /* @__PURE__ */ field("created", 3, "bool"),
      /* @__PURE__ */ field("canceled", 4, "bool"),
      /* @__PURE__ */ field("compact_revision", 5, "int64"),
      /* @__PURE__ */ field("cancel_reason", 6, "string", { since: "3.4" }),
      /* @__PURE__ */ field("fragment", 7, "bool", { since: "3.4" }),
      /* @__PURE__ */ field("events", 11, "message", { typeName: "mvccpb.Event", repeated: true, encoded: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.LeaseGrantRequest", fields: [
      /* @__PURE__ */ field("TTL", 1, "int64", { property: "ttl" }),
      /* @__PURE__ */ field("ID", 2, "int64", { property: "id", big: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.LeaseGrantResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("ID", 2, "int64", { property: "id", big: true }),
      /* @__PURE__ */ field("TTL", 3, "int64", { property: "ttl" }),
      /* @__PURE__ */ field("error", 4, "string"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.LeaseRevokeRequest", fields: [
      /* @__PURE__ */ field("ID", 1, "int64", { property: "id", big: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.LeaseRevokeResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.LeaseKeepAliveRequest", fields: [
      /* @__PURE__ */ field("ID", 1, "int64", { property: "id", big: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.LeaseKeepAliveResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("ID", 2, "int64", { property: "id", big: true }),
      /* @__PURE__ */ field("TTL", 3, "int64", { property: "ttl" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.LeaseTimeToLiveRequest", fields: [
      /* @__PURE__ */ field("ID", 1, "int64", { property: "id", big: true }),
      /* @__PURE__ */ field("keys", 2, "bool"),
    ], since: "3.1" },
  { typeName: "etcdserverpb.LeaseTimeToLiveResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("ID", 2, "int64", { property: "id", big: true }),
      /* @__PURE__ */ field("TTL", 3, "int64", { property: "ttl" }),
      /* @__PURE__ */ field("grantedTTL", 4, "int64", { property: "grantedTtl" }),
      /* @__PURE__ */ field("keys", 5, "bytes", { repeated: true }),
    ], since: "3.1" },
  { typeName: "etcdserverpb.LeaseLeasesRequest", fields: [], since: "3.3" },
  { typeName: "etcdserverpb.LeaseStatus", fields: [
      /* @__PURE__ */ field("ID", 1, "int64", { property: "id", big: true }),
    ], since: "3.3" },
  { typeName: "etcdserverpb.LeaseLeasesResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("leases", 2, "message", { typeName: "etcdserverpb.LeaseStatus", repeated: true }),
    ], since: "3.3" },
  { typeName: "etcdserverpb.Member", fields: [
      /* @__PURE__ */ field("ID", 1, "uint64", { property: "id", big: true }),
      /* @__PURE__ */ field("name", 2, "string"),
      /* @__PURE__ */ field("peerURLs", 3, "string", { property: "peerUrls", repeated: true }),
      /* @__PURE__ */ field("clientURLs", 4, "string", { property: "clientUrls", repeated: true }),
      /* @__PURE__ */ field("isLearner", 5, "bool", { since: "3.4" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.MemberAddRequest", fields: [
      /* @__PURE__ */ field("peerURLs", 1, "string", { property: "peerUrls", repeated: true }),
      /* @__PURE__ */ field("isLearner", 2, "bool", { since: "3.4" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.MemberAddResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("member", 2, "message", { typeName: "etcdserverpb.Member" }),
      /* @__PURE__ */ field("members", 3, "message", { typeName: "etcdserverpb.Member", repeated: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.MemberRemoveRequest", fields: [
      /* @__PURE__ */ field("ID", 1, "uint64", { property: "id", big: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.MemberRemoveResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("members", 2, "message", { typeName: "etcdserverpb.Member", repeated: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.MemberUpdateRequest", fields: [
      /* @__PURE__ */ field("ID", 1, "uint64", { property: "id", big: true }),
      /* @__PURE__ */ field("peerURLs", 2, "string", { property: "peerUrls", repeated: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.MemberUpdateResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("members", 2, "message", { typeName: "etcdserverpb.Member", repeated: true, since: "3.1" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.MemberListRequest", fields: [
      /* @__PURE__ */ field("linearizable", 1, "bool", { since: "3.5" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.MemberListResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("members", 2, "message", { typeName: "etcdserverpb.Member", repeated: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.MemberPromoteRequest", fields: [
      /* @__PURE__ */ field("ID", 1, "uint64", { property: "id", big: true }),
    ], since: "3.4" },
  { typeName: "etcdserverpb.MemberPromoteResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("members", 2, "message", { typeName: "etcdserverpb.Member", repeated: true }),
    ], since: "3.4" },
  { typeName: "etcdserverpb.DefragmentRequest", fields: [], since: "3.0" },
  { typeName: "etcdserverpb.DefragmentResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.MoveLeaderRequest", fields: [
      /* @__PURE__ */ field("targetID", 1, "uint64", { property: "targetId", big: true }),
    ], since: "3.3" },
  { typeName: "etcdserverpb.MoveLeaderResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.3" },
  { typeName: "etcdserverpb.AlarmRequest", fields: [
      /* @__PURE__ */ field("action", 1, "enum", { typeName: "etcdserverpb.AlarmRequest.AlarmAction" }),
      /* @__PURE__ */ field("memberID", 2, "uint64", { property: "memberId", big: true }),
      /* @__PURE__ */ field("alarm", 3, "enum", { typeName: "etcdserverpb.AlarmType" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AlarmMember", fields: [
      /* @__PURE__ */ field("memberID", 1, "uint64", { property: "memberId", big: true }),
      /* @__PURE__ */ field("alarm", 2, "enum", { typeName: "etcdserverpb.AlarmType" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AlarmResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("alarms", 2, "message", { typeName: "etcdserverpb.AlarmMember", repeated: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.DowngradeRequest", fields: [
      /* @__PURE__ */ field("action", 1, "enum", { typeName: "etcdserverpb.DowngradeRequest.DowngradeAction" }),
      /* @__PURE__ */ field("version", 2, "string"),
    ], since: "3.5" },
  { typeName: "etcdserverpb.DowngradeResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("version", 2, "string"),
    ], since: "3.5" },
  { typeName: "etcdserverpb.StatusRequest", fields: [], since: "3.0" },
  { typeName: "etcdserverpb.StatusResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("version", 2, "string"),
      /* @__PURE__ */ field("dbSize", 3, "int64"),
      /* @__PURE__ */ field("leader", 4, "uint64", { big: true }),
      /* @__PURE__ */ field("raftIndex", 5, "uint64"),
      /* @__PURE__ */ field("raftTerm", 6, "uint64"),
      /* @__PURE__ */ field("raftAppliedIndex", 7, "uint64", { since: "3.4" }),
      /* @__PURE__ */ field("errors", 8, "string", { repeated: true, since: "3.4" }),
      /* @__PURE__ */ field("dbSizeInUse", 9, "int64", { since: "3.4" }),
      /* @__PURE__ */ field("isLearner", 10, "bool", { since: "3.4" }),
      /* @__PURE__ */ field("storageVersion", 11, "string", { since: "3.6" }),
      /* @__PURE__ */ field("dbSizeQuota", 12, "int64", { since: "3.6" }),
      /* @__PURE__ */ field("downgradeInfo", 13, "message", { typeName: "etcdserverpb.DowngradeInfo", since: "3.6" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.DowngradeInfo", fields: [
      /* @__PURE__ */ field("enabled", 1, "bool"),
      /* @__PURE__ */ field("targetVersion", 2, "string"),
    ] },
  { typeName: "etcdserverpb.AuthEnableRequest", fields: [], since: "3.0" },
  { typeName: "etcdserverpb.AuthDisableRequest", fields: [], since: "3.0" },
  { typeName: "etcdserverpb.AuthStatusRequest", fields: [], since: "3.5" },
  { typeName: "etcdserverpb.AuthenticateRequest", fields: [
      /* @__PURE__ */ field("name", 1, "string"),
      /* @__PURE__ */ field("password", 2, "string"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserAddRequest", fields: [
      /* @__PURE__ */ field("name", 1, "string"),
      /* @__PURE__ */ field("password", 2, "string"),
      /* @__PURE__ */ field("options", 3, "message", { typeName: "authpb.UserAddOptions", since: "3.4" }),
      /* @__PURE__ */ field("hashedPassword", 4, "string", { since: "3.5" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserGetRequest", fields: [
      /* @__PURE__ */ field("name", 1, "string"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserDeleteRequest", fields: [
      /* @__PURE__ */ field("name", 1, "string"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserChangePasswordRequest", fields: [
      /* @__PURE__ */ field("name", 1, "string"),
      /* @__PURE__ */ field("password", 2, "string"),
      /* @__PURE__ */ field("hashedPassword", 3, "string", { since: "3.5" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserGrantRoleRequest", fields: [
      /* @__PURE__ */ field("user", 1, "string"),
      /* @__PURE__ */ field("role", 2, "string"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserRevokeRoleRequest", fields: [
      /* @__PURE__ */ field("name", 1, "string"),
      /* @__PURE__ */ field("role", 2, "string"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthRoleAddRequest", fields: [
      /* @__PURE__ */ field("name", 1, "string"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthRoleGetRequest", fields: [
      /* @__PURE__ */ field("role", 1, "string"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserListRequest", fields: [], since: "3.0" },
  { typeName: "etcdserverpb.AuthRoleListRequest", fields: [], since: "3.0" },
  { typeName: "etcdserverpb.AuthRoleDeleteRequest", fields: [
      /* @__PURE__ */ field("role", 1, "string"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthRoleGrantPermissionRequest", fields: [
      /* @__PURE__ */ field("name", 1, "string"),
      /* @__PURE__ */ field("perm", 2, "message", { typeName: "authpb.Permission" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthRoleRevokePermissionRequest", fields: [
      /* @__PURE__ */ field("role", 1, "string"),
      /* @__PURE__ */ field("key", 2, "bytes"),
      /* @__PURE__ */ field("range_end", 3, "bytes"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthEnableResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthDisableResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthStatusResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("enabled", 2, "bool"),
      /* @__PURE__ */ field("authRevision", 3, "uint64"),
    ], since: "3.5" },
  { typeName: "etcdserverpb.AuthenticateResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("token", 2, "string"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserAddResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserGetResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("roles", 2, "string", { repeated: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserDeleteResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserChangePasswordResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserGrantRoleResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserRevokeRoleResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthRoleAddResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthRoleGetResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader", since: "3.0" }),
      /* @__PURE__ */ field("perm", 2, "message", { typeName: "authpb.Permission", repeated: true, since: "3.0" }),
    ] },
  { typeName: "etcdserverpb.AuthRoleListResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("roles", 2, "string", { repeated: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthUserListResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("users", 2, "string", { repeated: true }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthRoleDeleteResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthRoleGrantPermissionResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.AuthRoleRevokePermissionResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.RangeStreamResponse", fields: [
      /* @__PURE__ */ field("range_response", 1, "message", { typeName: "etcdserverpb.RangeResponse" }),
    ], since: "3.7" },
  { typeName: "v3lockpb.LockRequest", fields: [
      /* @__PURE__ */ field("name", 1, "bytes"),
      /* @__PURE__ */ field("lease", 2, "int64", { big: true }),
    ], since: "3.2" },
  { typeName: "v3lockpb.LockResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("key", 2, "bytes"),
    ], since: "3.2" },
  { typeName: "v3lockpb.UnlockRequest", fields: [
      /* @__PURE__ */ field("key", 1, "bytes"),
    ], since: "3.2" },
  { typeName: "v3lockpb.UnlockResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.2" },
  { typeName: "v3electionpb.CampaignRequest", fields: [
      /* @__PURE__ */ field("name", 1, "bytes"),
      /* @__PURE__ */ field("lease", 2, "int64", { big: true }),
      /* @__PURE__ */ field("value", 3, "bytes"),
    ], since: "3.2" },
  { typeName: "v3electionpb.CampaignResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("leader", 2, "message", { typeName: "v3electionpb.LeaderKey" }),
    ], since: "3.2" },
  { typeName: "v3electionpb.LeaderKey", fields: [
      /* @__PURE__ */ field("name", 1, "bytes"),
      /* @__PURE__ */ field("key", 2, "bytes"),
      /* @__PURE__ */ field("rev", 3, "int64"),
      /* @__PURE__ */ field("lease", 4, "int64", { big: true }),
    ], since: "3.2" },
  { typeName: "v3electionpb.LeaderRequest", fields: [
      /* @__PURE__ */ field("name", 1, "bytes"),
    ], since: "3.2" },
  { typeName: "v3electionpb.LeaderResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("kv", 2, "message", { typeName: "mvccpb.KeyValue", encoded: true }),
    ], since: "3.2" },
  { typeName: "v3electionpb.ResignRequest", fields: [
      /* @__PURE__ */ field("leader", 1, "message", { typeName: "v3electionpb.LeaderKey" }),
    ], since: "3.2" },
  { typeName: "v3electionpb.ResignResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.2" },
  { typeName: "v3electionpb.ProclaimRequest", fields: [
      /* @__PURE__ */ field("leader", 1, "message", { typeName: "v3electionpb.LeaderKey" }),
      /* @__PURE__ */ field("value", 2, "bytes"),
    ], since: "3.2" },
  { typeName: "v3electionpb.ProclaimResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.2" },
  { typeName: "grpc.health.v1.HealthCheckRequest", fields: [
      /* @__PURE__ */ field("service", 1, "string"),
    ] },
  { typeName: "grpc.health.v1.HealthCheckResponse", fields: [
      /* @__PURE__ */ field("status", 1, "enum", { typeName: "grpc.health.v1.HealthCheckResponse.ServingStatus" }),
    ] },
  { typeName: "grpc.health.v1.HealthListRequest", fields: [] },
  { typeName: "grpc.health.v1.HealthListResponse", fields: [
      /* @__PURE__ */ field("statuses", 1, "message", { typeName: "grpc.health.v1.HealthListResponse.StatusesEntry", repeated: true }),
    ] },
  { typeName: "grpc.health.v1.HealthListResponse.StatusesEntry", fields: [
      /* @__PURE__ */ field("key", 1, "string"),
      /* @__PURE__ */ field("value", 2, "message", { typeName: "grpc.health.v1.HealthCheckResponse" }),
    ] },
  { typeName: "etcdtspb.PrefixesRequest", fields: [
      /* @__PURE__ */ field("prefix", 1, "bytes"),
      /* @__PURE__ */ field("depth", 2, "uint32"),
      /* @__PURE__ */ field("limit", 3, "uint32"),
    ] },
  { typeName: "etcdtspb.PrefixUsage", fields: [
      /* @__PURE__ */ field("prefix", 1, "bytes"),
      /* @__PURE__ */ field("keys", 2, "int64"),
      /* @__PURE__ */ field("live_bytes", 3, "int64"),
      /* @__PURE__ */ field("history_revisions", 4, "int64"),
      /* @__PURE__ */ field("history_bytes", 5, "int64"),
    ] },
  { typeName: "etcdtspb.PrefixesResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("prefixes", 2, "message", { typeName: "etcdtspb.PrefixUsage", repeated: true }),
      /* @__PURE__ */ field("total", 3, "message", { typeName: "etcdtspb.PrefixUsage" }),
      /* @__PURE__ */ field("approximate", 4, "bool"),
    ] },
  { typeName: "etcdtspb.ClientsRequest", fields: [
      /* @__PURE__ */ field("duration_ms", 1, "uint32"),
      /* @__PURE__ */ field("by_connection", 2, "bool"),
    ] },
  { typeName: "etcdtspb.ClientUsage", fields: [
      /* @__PURE__ */ field("user", 1, "string"),
      /* @__PURE__ */ field("address", 2, "string"),
      /* @__PURE__ */ field("requests", 3, "int64"),
      /* @__PURE__ */ field("received_bytes", 4, "int64"),
      /* @__PURE__ */ field("sent_bytes", 5, "int64"),
      /* @__PURE__ */ field("watchers", 6, "int64"),
      /* @__PURE__ */ field("slow_watchers", 7, "int64"),
      /* @__PURE__ */ field("method", 8, "string"),
    ] },
  { typeName: "etcdtspb.ClientsResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
      /* @__PURE__ */ field("clients", 2, "message", { typeName: "etcdtspb.ClientUsage", repeated: true }),
      /* @__PURE__ */ field("duration_ms", 3, "uint32"),
    ] },
];

const otherMessages: readonly MessageDescriptor[] = [
  { typeName: "authpb.User", fields: [
      /* @__PURE__ */ field("name", 1, "bytes"),
      /* @__PURE__ */ field("password", 2, "bytes"),
      /* @__PURE__ */ field("roles", 3, "string", { repeated: true }),
      /* @__PURE__ */ field("options", 4, "message", { typeName: "authpb.UserAddOptions" }),
    ] },
  { typeName: "authpb.Role", fields: [
      /* @__PURE__ */ field("name", 1, "bytes"),
      /* @__PURE__ */ field("keyPermission", 2, "message", { typeName: "authpb.Permission", repeated: true }),
    ] },
  { typeName: "membershippb.RaftAttributes", fields: [
      /* @__PURE__ */ field("peer_urls", 1, "string", { repeated: true }),
      /* @__PURE__ */ field("is_learner", 2, "bool"),
    ], since: "3.5" },
  { typeName: "membershippb.Attributes", fields: [
      /* @__PURE__ */ field("name", 1, "string"),
      /* @__PURE__ */ field("client_urls", 2, "string", { repeated: true }),
    ], since: "3.5" },
  { typeName: "membershippb.Member", fields: [
      /* @__PURE__ */ field("ID", 1, "uint64", { property: "id", big: true }),
      /* @__PURE__ */ field("raft_attributes", 2, "message", { typeName: "membershippb.RaftAttributes" }),
      /* @__PURE__ */ field("member_attributes", 3, "message", { typeName: "membershippb.Attributes" }),
    ], since: "3.5" },
  { typeName: "membershippb.ClusterVersionSetRequest", fields: [
      /* @__PURE__ */ field("ver", 1, "string"),
    ], since: "3.5" },
  { typeName: "membershippb.ClusterMemberAttrSetRequest", fields: [
      /* @__PURE__ */ field("member_ID", 1, "uint64", { property: "memberId", big: true }),
      /* @__PURE__ */ field("member_attributes", 2, "message", { typeName: "membershippb.Attributes" }),
    ], since: "3.5" },
  { typeName: "membershippb.DowngradeInfoSetRequest", fields: [
      /* @__PURE__ */ field("enabled", 1, "bool"),
      /* @__PURE__ */ field("ver", 2, "string"),
    ], since: "3.5" },
  { typeName: "etcdserverpb.LeaseCheckpoint", fields: [
      /* @__PURE__ */ field("ID", 1, "int64", { property: "id", big: true }),
      /* @__PURE__ */ field("remaining_TTL", 2, "int64", { property: "remainingTtl" }),
    ], since: "3.4" },
  { typeName: "etcdserverpb.LeaseCheckpointRequest", fields: [
      /* @__PURE__ */ field("checkpoints", 1, "message", { typeName: "etcdserverpb.LeaseCheckpoint", repeated: true }),
    ], since: "3.4" },
  { typeName: "etcdserverpb.LeaseCheckpointResponse", fields: [
      /* @__PURE__ */ field("header", 1, "message", { typeName: "etcdserverpb.ResponseHeader" }),
    ], since: "3.4" },
  { typeName: "etcdserverpb.DowngradeVersionTestRequest", fields: [
      /* @__PURE__ */ field("ver", 1, "string"),
    ], since: "3.6" },
  { typeName: "etcdserverpb.RequestHeader", fields: [
      /* @__PURE__ */ field("ID", 1, "uint64", { property: "id", big: true }),
      /* @__PURE__ */ field("username", 2, "string"),
      /* @__PURE__ */ field("auth_revision", 3, "uint64", { since: "3.1" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.InternalRaftRequest", fields: [
      /* @__PURE__ */ field("ID", 1, "uint64", { property: "id", big: true }),
      /* @__PURE__ */ field("range", 3, "message", { typeName: "etcdserverpb.RangeRequest" }),
      /* @__PURE__ */ field("put", 4, "message", { typeName: "etcdserverpb.PutRequest" }),
      /* @__PURE__ */ field("delete_range", 5, "message", { typeName: "etcdserverpb.DeleteRangeRequest" }),
      /* @__PURE__ */ field("txn", 6, "message", { typeName: "etcdserverpb.TxnRequest" }),
      /* @__PURE__ */ field("compaction", 7, "message", { typeName: "etcdserverpb.CompactionRequest" }),
      /* @__PURE__ */ field("lease_grant", 8, "message", { typeName: "etcdserverpb.LeaseGrantRequest" }),
      /* @__PURE__ */ field("lease_revoke", 9, "message", { typeName: "etcdserverpb.LeaseRevokeRequest" }),
      /* @__PURE__ */ field("alarm", 10, "message", { typeName: "etcdserverpb.AlarmRequest" }),
      /* @__PURE__ */ field("lease_checkpoint", 11, "message", { typeName: "etcdserverpb.LeaseCheckpointRequest", since: "3.4" }),
      /* @__PURE__ */ field("header", 100, "message", { typeName: "etcdserverpb.RequestHeader" }),
      /* @__PURE__ */ field("auth_enable", 1000, "message", { typeName: "etcdserverpb.AuthEnableRequest" }),
      /* @__PURE__ */ field("auth_disable", 1011, "message", { typeName: "etcdserverpb.AuthDisableRequest" }),
      /* @__PURE__ */ field("authenticate", 1012, "message", { typeName: "etcdserverpb.InternalAuthenticateRequest" }),
      /* @__PURE__ */ field("auth_status", 1013, "message", { typeName: "etcdserverpb.AuthStatusRequest", since: "3.5" }),
      /* @__PURE__ */ field("auth_user_add", 1100, "message", { typeName: "etcdserverpb.AuthUserAddRequest" }),
      /* @__PURE__ */ field("auth_user_delete", 1101, "message", { typeName: "etcdserverpb.AuthUserDeleteRequest" }),
      /* @__PURE__ */ field("auth_user_get", 1102, "message", { typeName: "etcdserverpb.AuthUserGetRequest" }),
      /* @__PURE__ */ field("auth_user_change_password", 1103, "message", { typeName: "etcdserverpb.AuthUserChangePasswordRequest" }),
      /* @__PURE__ */ field("auth_user_grant_role", 1104, "message", { typeName: "etcdserverpb.AuthUserGrantRoleRequest" }),
      /* @__PURE__ */ field("auth_user_revoke_role", 1105, "message", { typeName: "etcdserverpb.AuthUserRevokeRoleRequest" }),
      /* @__PURE__ */ field("auth_user_list", 1106, "message", { typeName: "etcdserverpb.AuthUserListRequest" }),
      /* @__PURE__ */ field("auth_role_list", 1107, "message", { typeName: "etcdserverpb.AuthRoleListRequest" }),
      /* @__PURE__ */ field("auth_role_add", 1200, "message", { typeName: "etcdserverpb.AuthRoleAddRequest" }),
      /* @__PURE__ */ field("auth_role_delete", 1201, "message", { typeName: "etcdserverpb.AuthRoleDeleteRequest" }),
      /* @__PURE__ */ field("auth_role_get", 1202, "message", { typeName: "etcdserverpb.AuthRoleGetRequest" }),
      /* @__PURE__ */ field("auth_role_grant_permission", 1203, "message", { typeName: "etcdserverpb.AuthRoleGrantPermissionRequest" }),
      /* @__PURE__ */ field("auth_role_revoke_permission", 1204, "message", { typeName: "etcdserverpb.AuthRoleRevokePermissionRequest" }),
      /* @__PURE__ */ field("cluster_version_set", 1300, "message", { typeName: "membershippb.ClusterVersionSetRequest", since: "3.5" }),
      /* @__PURE__ */ field("cluster_member_attr_set", 1301, "message", { typeName: "membershippb.ClusterMemberAttrSetRequest", since: "3.5" }),
      /* @__PURE__ */ field("downgrade_info_set", 1302, "message", { typeName: "membershippb.DowngradeInfoSetRequest", since: "3.5" }),
      /* @__PURE__ */ field("downgrade_version_test", 9900, "message", { typeName: "etcdserverpb.DowngradeVersionTestRequest", since: "3.6" }),
    ], since: "3.0" },
  { typeName: "etcdserverpb.EmptyResponse", fields: [] },
  { typeName: "etcdserverpb.InternalAuthenticateRequest", fields: [
      /* @__PURE__ */ field("name", 1, "string"),
      /* @__PURE__ */ field("password", 2, "string"),
      /* @__PURE__ */ field("simple_token", 3, "string"),
    ], since: "3.0" },
  { typeName: "etcdserverpb.Request", fields: [
      /* @__PURE__ */ field("ID", 1, "uint64", { property: "id", big: true }),
      /* @__PURE__ */ field("Method", 2, "string", { property: "method" }),
      /* @__PURE__ */ field("Path", 3, "string", { property: "path" }),
      /* @__PURE__ */ field("Val", 4, "string", { property: "val" }),
      /* @__PURE__ */ field("Dir", 5, "bool", { property: "dir" }),
      /* @__PURE__ */ field("PrevValue", 6, "string", { property: "prevValue" }),
      /* @__PURE__ */ field("PrevIndex", 7, "uint64", { property: "prevIndex" }),
      /* @__PURE__ */ field("PrevExist", 8, "bool", { property: "prevExist", nullable: true }),
      /* @__PURE__ */ field("Expiration", 9, "int64", { property: "expiration" }),
      /* @__PURE__ */ field("Wait", 10, "bool", { property: "wait" }),
      /* @__PURE__ */ field("Since", 11, "uint64", { property: "since" }),
      /* @__PURE__ */ field("Recursive", 12, "bool", { property: "recursive" }),
      /* @__PURE__ */ field("Sorted", 13, "bool", { property: "sorted" }),
      /* @__PURE__ */ field("Quorum", 14, "bool", { property: "quorum" }),
      /* @__PURE__ */ field("Time", 15, "int64", { property: "time" }),
      /* @__PURE__ */ field("Stream", 16, "bool", { property: "stream" }),
      /* @__PURE__ */ field("Refresh", 17, "bool", { property: "refresh", nullable: true }),
    ] },
  { typeName: "etcdserverpb.Metadata", fields: [
      /* @__PURE__ */ field("NodeID", 1, "uint64", { property: "nodeId", big: true }),
      /* @__PURE__ */ field("ClusterID", 2, "uint64", { property: "clusterId", big: true }),
    ] },
  { typeName: "leasepb.Lease", fields: [
      /* @__PURE__ */ field("ID", 1, "int64", { property: "id", big: true }),
      /* @__PURE__ */ field("TTL", 2, "int64", { property: "ttl" }),
      /* @__PURE__ */ field("RemainingTTL", 3, "int64", { property: "remainingTtl" }),
    ] },
  { typeName: "leasepb.LeaseInternalRequest", fields: [
      /* @__PURE__ */ field("LeaseTimeToLiveRequest", 1, "message", { property: "leaseTimeToLiveRequest", typeName: "etcdserverpb.LeaseTimeToLiveRequest" }),
    ] },
  { typeName: "leasepb.LeaseInternalResponse", fields: [
      /* @__PURE__ */ field("LeaseTimeToLiveResponse", 1, "message", { property: "leaseTimeToLiveResponse", typeName: "etcdserverpb.LeaseTimeToLiveResponse" }),
    ] },
];

const enums: readonly EnumDescriptor[] = [
  { typeName: "mvccpb.Event.EventType", values: [
      { name: "PUT", number: 0 },
      { name: "DELETE", number: 1 },
    ], since: "3.0" },
  { typeName: "authpb.Permission.Type", values: [
      { name: "READ", number: 0 },
      { name: "WRITE", number: 1 },
      { name: "READWRITE", number: 2 },
    ] },
  { typeName: "etcdserverpb.AlarmType", values: [
      { name: "NONE", number: 0 },
      { name: "NOSPACE", number: 1 },
      { name: "CORRUPT", number: 2, since: "3.3" },
    ], since: "3.0" },
  { typeName: "etcdserverpb.RangeRequest.SortOrder", values: [
      { name: "NONE", number: 0 },
      { name: "ASCEND", number: 1 },
      { name: "DESCEND", number: 2 },
    ], since: "3.0" },
  { typeName: "etcdserverpb.RangeRequest.SortTarget", values: [
      { name: "KEY", number: 0 },
      { name: "VERSION", number: 1 },
      { name: "CREATE", number: 2 },
      { name: "MOD", number: 3 },
      { name: "VALUE", number: 4 },
    ], since: "3.0" },
  { typeName: "etcdserverpb.Compare.CompareResult", values: [
      { name: "EQUAL", number: 0 },
      { name: "GREATER", number: 1 },
      { name: "LESS", number: 2 },
      { name: "NOT_EQUAL", number: 3, since: "3.1" },
    ], since: "3.0" },
  { typeName: "etcdserverpb.Compare.CompareTarget", values: [
      { name: "VERSION", number: 0 },
      { name: "CREATE", number: 1 },
      { name: "MOD", number: 2 },
      { name: "VALUE", number: 3 },
      { name: "LEASE", number: 4, since: "3.3" },
    ], since: "3.0" },
  { typeName: "etcdserverpb.WatchCreateRequest.FilterType", values: [
      { name: "NOPUT", number: 0 },
      { name: "NODELETE", number: 1 },
    ], since: "3.1" },
  { typeName: "etcdserverpb.AlarmRequest.AlarmAction", values: [
      { name: "GET", number: 0 },
      { name: "ACTIVATE", number: 1 },
      { name: "DEACTIVATE", number: 2 },
    ], since: "3.0" },
  { typeName: "etcdserverpb.DowngradeRequest.DowngradeAction", values: [
      { name: "VALIDATE", number: 0 },
      { name: "ENABLE", number: 1 },
      { name: "CANCEL", number: 2 },
    ], since: "3.5" },
  { typeName: "grpc.health.v1.HealthCheckResponse.ServingStatus", values: [
      { name: "UNKNOWN", number: 0 },
      { name: "SERVING", number: 1 },
      { name: "NOT_SERVING", number: 2 },
      { name: "SERVICE_UNKNOWN", number: 3 },
    ] },
];

/** The messages that a call can contain, by full name. */
export const apiMessageDescriptors = byTypeName(apiMessages);

/** By full name. */
export const messageDescriptors = /* @__PURE__ */ byTypeName(apiMessages, otherMessages);

/** By full name. */
export const enumDescriptors = byTypeName(enums);
