/**
 * A request on its way through the log. On the leader it travels in the entry's slot `decoded`, so
 * that the entry need not be decoded when it is applied. Another member sends the request to the
 * leader, and gets the entry back as bytes. It finds the proposal by the id in the entry's header
 * ({@link ProposalQueue.find}), never by index, because a new leader can overwrite an index.
 */

import type { Activity } from "@etcd-ts/base";
import type { EncodedMessage } from "@etcd-ts/mvcc";
import {
  type RaftBodies,
  type RaftField,
  raftRequestBodyCodecs,
  type Status,
  type UnencodedBody,
} from "@etcd-ts/proto";
import { ROOT } from "../auth/auth-store.ts";

export interface Proposal {
  /** The field of `InternalRaftRequest` that contains the request. */
  readonly field: RaftField;
  /** The decoded request in that field. */
  readonly request: RaftBodies[RaftField];
  /** The result of `bodyOf`. The request must not change afterwards. */
  readonly body: UnencodedBody;
  /** The user who made the request. Missing while auth is off. */
  readonly username?: string;
  readonly authRevision?: number;
  /** Low 48 bits of the request id. Each attempt has its own. 0 until it is proposed. */
  id: number;
  /** If set, it is proposed only while this member leads in this term, and is never forwarded. */
  leaderTerm?: number;
  /** When it arrived. The request timeout counts from this time, over all attempts. */
  proposedAtMs: number;
  /**
   * Whether it has been completed: applied, rejected or timed out. The entry of a settled proposal
   * is still applied.
   */
  settled: boolean;
  /**
   * Whether its entry is applied. It then gets no new attempt and does not time out, although it
   * may be settled later: a physical compaction waits for the removal of its records, and a write
   * over the quota for the alarm.
   */
  applied: boolean;
  /** The call that a stall in this request is attributed to. Missing for the member's own. */
  readonly call?: Activity;
  /** The client's connection. Undefined for the member's own proposals. */
  readonly client?: object;
  /** The caller has given up. What is not proposed by then need not be. */
  readonly gone?: boolean;
  /** The caller may have given up, and may go on to write elsewhere. */
  readonly detached?: boolean;
  /** Whether it may get another attempt after a change of leader. */
  readonly isRepeatable: boolean;
  /** Size of the response, and the error, for log lines about slow requests. */
  readonly responseBytes?: number;
  readonly rejection?: string;
  succeed(response: EncodedMessage): void;
  fail(error: Status): void;
}

/**
 * A request is encoded canonically, at every depth. A client's own bytes must never enter the
 * log: releases of etcd disagree about explicit defaults, repeated fields and wrong wire types, so
 * the members of a mixed cluster would apply different requests.
 */
export function bodyOf<F extends RaftField>(field: F, request: RaftBodies[F]): UnencodedBody {
  return { length: raftRequestBodyCodecs.get(field)!.sizeOf(request), message: request };
}

/**
 * A request that the member itself proposes, not a client: its name and URLs, the cluster version,
 * alarms, compactions, and revocations of leases. While auth is on, it acts as root.
 */
export class InternalProposal<F extends RaftField = RaftField> implements Proposal {
  readonly body: UnencodedBody;
  /** A decision such as an alarm may be stale in the next term. Its maker decides again. */
  readonly isRepeatable = false;
  username = "";
  authRevision = 0;
  id = 0;
  proposedAtMs = 0;
  settled = false;
  applied = false;

  /** `onEnd` gets undefined when the request is applied, or else the error. `cause` waits for it. */
  constructor(
    readonly field: F,
    readonly request: RaftBodies[F],
    private readonly onEnd: (error: Status | undefined) => void,
    private readonly cause?: { readonly cancelled: boolean },
  ) {
    this.body = bodyOf(field, request);
  }

  get gone(): boolean {
    return this.cause?.cancelled === true;
  }

  /** `authRevision` must be the current revision of the auth store. */
  proposeAsRoot(authRevision: number): void {
    this.username = ROOT;
    this.authRevision = authRevision;
  }

  succeed(): void {
    this.onEnd(undefined);
  }

  fail(error: Status): void {
    this.onEnd(error);
  }
}
