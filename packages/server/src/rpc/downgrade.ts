/**
 * Maintenance.Downgrade (`api-semantics.md`): checks whether the cluster can be downgraded by
 * one minor version, and starts or cancels the downgrade. The version monitor does all later steps.
 */

import type { UnaryCall } from "@etcd-ts/grpc";
import {
  createDowngradeInfoSetRequest,
  type DowngradeRequest,
  ERRORS,
  encodeDowngradeResponse,
  RaftRequestField,
  type Status,
} from "@etcd-ts/proto";
import { majorMinor, minorBelow } from "../membership/version-order.ts";
import type { ServedMember } from "../node/served-member.ts";
import { InternalProposal } from "../proposal/proposal.ts";
import { afterReadBarrier } from "./authorization.ts";
import { reject } from "./unary.ts";

const VALIDATE = 0;
const ENABLE = 1;
const CANCEL = 2;

export function onDowngrade(member: ServedMember, call: UnaryCall, request: DowngradeRequest): void {
  switch (request.action as number) {
    case VALIDATE:
      return whenValid(member, call, request.version, () => respondWithVersion(member, call));
    case ENABLE:
      return whenValid(member, call, request.version, (target) => enable(member, call, target));
    case CANCEL:
      return afterReadBarrier(member, call, () => cancel(member, call));
    default:
      return reject(call, ERRORS.unknownMethod);
  }
}

function whenValid(
  member: ServedMember,
  call: UnaryCall,
  version: string,
  then: (target: string) => void,
): void {
  const target = majorMinor(version);
  if (target === undefined) return reject(call, ERRORS.wrongDowngradeVersionFormat);
  afterReadBarrier(member, call, () => {
    const rejection = validateTarget(member, target);
    if (rejection === undefined) then(`${target}.0`);
    else reject(call, rejection);
  });
}

function validateTarget({ membership }: ServedMember, target: string): Status | undefined {
  if (membership.version === undefined) return ERRORS.clusterVersionUnavailable;
  if (target !== minorBelow(membership.version)) return ERRORS.invalidDowngradeTargetVersion;
  return membership.downgrade.enabled ? ERRORS.downgradeInProcess : undefined;
}

function enable(member: ServedMember, call: UnaryCall, target: string): void {
  setDowngrade(member, call, { enabled: true, ver: target }, (error) => {
    if (error === undefined) respondWithVersion(member, call);
    else reject(call, error);
  });
}

/** The call succeeds even if no downgrade is running, as upstream. */
function cancel(member: ServedMember, call: UnaryCall): void {
  if (!member.membership.downgrade.enabled) return respondWithVersion(member, call);
  setDowngrade(member, call, { enabled: false, ver: "" }, () => respondWithVersion(member, call));
}

function setDowngrade(
  member: ServedMember,
  call: UnaryCall,
  info: { readonly enabled: boolean; readonly ver: string },
  onEnd: (error: Status | undefined) => void,
): void {
  const request = createDowngradeInfoSetRequest(info);
  member.propose(new InternalProposal(RaftRequestField.downgradeInfoSet, request, onEnd, call));
}

function respondWithVersion({ headers, membership }: ServedMember, call: UnaryCall): void {
  const version = majorMinor(membership.version ?? "") ?? "";
  call.respond(encodeDowngradeResponse({ header: headers.current(), version }));
}
