/**
 * The service `etcdserverpb.Cluster`. Members are listed in the order of their ids. Response
 * headers contain no revision.
 */

import { parseEachUrl } from "@etcd-ts/base";
import type { Metadata, UnaryCall } from "@etcd-ts/grpc";
import {
  ClusterService,
  createMember,
  ERRORS,
  encodeMemberAddResponse,
  encodeMemberListResponse,
  type Member,
  type MemberAddRequest,
  type MemberListRequest,
  type Method,
} from "@etcd-ts/proto";
import { authorizationError } from "../auth/permission-check.ts";
import type { MemberRecord } from "../membership/member-record.ts";
import type { ServedMember } from "../node/served-member.ts";
import type { ChangeWaiter } from "../proposal/membership-changes.ts";
import { type MethodRow, unary } from "./admission.ts";
import { adminError, readFor } from "./authorization.ts";
import { ChunkedRead } from "./chunked-read.ts";
import { addMember, promoteMember, removeMember, updateMember } from "./member-change.ts";
import { reject } from "./unary.ts";

const { memberList, memberAdd, memberRemove, memberUpdate, memberPromote } = ClusterService.methods;

export const CLUSTER_METHODS: readonly MethodRow[] = [
  unary(memberList, { access: "per-request", handle: onMemberList }),
  unary(memberAdd, {
    access: "current-admin",
    validate: (request) => (peerUrlsOf(request).length === 0 ? ERRORS.memberBadUrls : undefined),
    handle: onMemberAdd,
  }),
  change(memberRemove, (member, { id }, waiter) => removeMember(member, id, waiter)),
  change(memberUpdate, (member, { id, peerUrls }, waiter) => updateMember(member, id, peerUrls, waiter)),
  change(memberPromote, (member, { id }, waiter, call) => promote(member, id, waiter, call.metadata)),
];

/** Empty if any URL is invalid. */
function peerUrlsOf(request: MemberAddRequest): string[] {
  const urls = parseEachUrl(request.peerUrls);
  return urls.ok ? urls.value.map(({ text }) => text) : [];
}

function onMemberAdd(member: ServedMember, call: UnaryCall, request: MemberAddRequest): void {
  const waiter = waiterOf(member, call, (members) => {
    const header = member.headers.at(0);
    const response = { header, member: memberMessage(added!), members: members.map(memberMessage) };
    call.respond(encodeMemberAddResponse(response));
  });
  const added = addMember(member, peerUrlsOf(request), request.isLearner, waiter);
}

/** The responses of remove, update and promote have the same fields. */
function change<Request>(
  method: Method<Request>,
  begin: (member: ServedMember, request: Request, waiter: ChangeWaiter, call: UnaryCall) => void,
): MethodRow {
  return unary(method, {
    access: "current-admin",
    handle(member, call, request) {
      const waiter = waiterOf(member, call, (members) => call.respond(encodeMembers(member, members)));
      begin(member, request, waiter, call);
    },
  });
}

/** Only the leader knows how much of the log a learner has. */
function promote(member: ServedMember, learner: bigint, waiter: ChangeWaiter, metadata: Metadata): void {
  const token = metadata.get("token") ?? metadata.get("authorization");
  member.forwarder.send({
    get gone() {
      return waiter.gone;
    },
    request: { kind: "promote", learner, token },
    runLocally: () =>
      promoteMember(member, learner, waiter, () => promote(member, learner, waiter, metadata)),
    onResponse(response) {
      if (response.kind === "promoted") waiter.onApplied(response.members);
      else if (response.kind === "rejected") waiter.onRejected(response.error);
      else return false;
      return true;
    },
    fail: (error) => waiter.onRejected(error),
  });
}

function waiterOf(
  member: ServedMember,
  call: UnaryCall,
  onApplied: (members: readonly MemberRecord[]) => void,
): ChangeWaiter {
  return {
    get gone() {
      return call.finished;
    },
    get detached() {
      return call.detached === true;
    },
    checkPermission: () => adminError(member, call),
    onApplied,
    onRejected: (error) => reject(call, error),
  };
}

function onMemberList(member: ServedMember, call: UnaryCall, request: MemberListRequest): void {
  const read = new ChunkedRead(call, request.linearizable, () =>
    encodeMembers(member, member.membership.list()),
  );
  readFor(member, call, read, (_, identity) => authorizationError(member.auth, identity, "user"));
}

function encodeMembers(member: ServedMember, members: readonly MemberRecord[]): Uint8Array {
  return encodeMemberListResponse({ header: member.headers.at(0), members: members.map(memberMessage) });
}

export function memberMessage(record: MemberRecord): Member {
  return createMember({
    id: record.id,
    name: record.name,
    peerUrls: [...record.peerUrls],
    clientUrls: [...record.clientUrls],
    isLearner: record.isLearner,
  });
}
