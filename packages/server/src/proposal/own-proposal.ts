/**
 * A request that the member itself proposes, not a client: its name and URLs, the cluster version,
 * alarms, compactions, and revocations of leases. While auth is on, it acts as root.
 */

import type { RaftBodies, RaftField, Status } from "@etcd-ts/proto";
import { ROOT } from "../auth/auth-store.ts";
import { encodeBody, type Proposal } from "./proposal.ts";

export class OwnProposal<F extends RaftField = RaftField> implements Proposal {
  readonly field: F;
  readonly request: RaftBodies[F];
  readonly body: Uint8Array;
  username = "";
  authRevision = 0;
  id = 0;
  proposedAtMs = 0;
  settled = false;
  awaitsRemoval = false;
  private readonly onEnd: (error: Status | undefined) => void;

  /** `onEnd` gets undefined when the request is applied, or else the error. */
  constructor(field: F, request: RaftBodies[F], onEnd: (error: Status | undefined) => void) {
    this.field = field;
    this.request = request;
    this.body = encodeBody(field, request);
    this.onEnd = onEnd;
  }

  /** `authRevision`: the current one. */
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
