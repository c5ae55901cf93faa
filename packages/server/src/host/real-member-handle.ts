/**
 * Access to a running member from outside a gRPC call: from a timer, an HTTP endpoint or another
 * thread. The member acts on a request at the end of a turn, and only transports schedule that by
 * themselves. Without this class, a request would wait for the next tick.
 */

import { EtcdError, type RaftBodies, type RaftField, type Status } from "@etcd-ts/proto";
import type { Member } from "../node/member.ts";
import type { MemberView, ServedMember } from "../node/served-member.ts";
import { InternalProposal } from "../proposal/proposal.ts";
import { BarrierRead } from "../read/read.ts";

/**
 * The promises reject with an `EtcdError`, for example after a timeout or when the member stops.
 */
export class MemberHandle {
  readonly view: MemberView;
  /** Runs `work` at once, and schedules the end of the turn for the requests that it has made. */
  readonly submit: (work: (member: ServedMember) => void) => void;

  constructor(member: Member, expectTurnEnd: () => void) {
    this.view = member;
    this.submit = (work) => {
      work(member);
      expectTurnEnd();
    };
  }

  /** Like `submit`, for work that reports its end to a callback. */
  request<T = void>(
    work: (member: ServedMember, resolve: (value: T) => void, fail: (error: Status) => void) => void,
  ): Promise<T> {
    return new Promise((resolve, reject) =>
      this.submit((member) => work(member, resolve, (error) => reject(new EtcdError(error)))),
    );
  }

  /** Resolves when everything that was committed before this call is applied. */
  readBarrier(): Promise<void> {
    return this.request((member, resolve, fail) =>
      member.read(new BarrierRead((error) => (error ? fail(error) : resolve()))),
    );
  }

  /** Proposes as the member itself, without credentials. Resolves when the entry is applied. */
  propose<F extends RaftField>(field: F, request: RaftBodies[F]): Promise<void> {
    return this.request((member, resolve, fail) =>
      member.propose(new InternalProposal(field, request, (error) => (error ? fail(error) : resolve()))),
    );
  }
}
