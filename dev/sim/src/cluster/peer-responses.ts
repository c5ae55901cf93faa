/** The responses of a member to other members' requests outside of raft. */

import { unreachable } from "@etcd-ts/base";
import type { Status } from "@etcd-ts/proto";
import {
  type Member,
  type PeerRequest,
  type PeerResponse,
  promoteMember,
  renewLease,
  SERVER_VERSION,
} from "@etcd-ts/server";

export function respondToPeer(
  member: Member,
  request: PeerRequest,
  then: (response: PeerResponse) => void,
): void {
  const reject = (error: Status) => then({ kind: "rejected", error });
  switch (request.kind) {
    case "versions":
      return then({ kind: "versions", server: SERVER_VERSION, cluster: member.membership.version });
    case "renew-lease": {
      const held = member.lessor.hold(request.lease, member.expiryClock.timeMs);
      return renewLease(member, request.lease, (outcome) => {
        member.lessor.release(held);
        if (outcome.error === undefined) then({ kind: "lease-renewed", ttlSeconds: outcome.ttlSeconds });
        else reject(outcome.error);
      });
    }
    case "promote": {
      const onApplied = (members: ReturnType<Member["membership"]["list"]>) =>
        then({ kind: "promoted", members });
      return promoteMember(member, request.learner, { gone: false, onApplied, onRejected: reject });
    }
    case "time-to-live":
      return then({ kind: "unavailable" });
    default:
      return unreachable(request);
  }
}
