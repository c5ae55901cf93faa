/**
 * Publishes a member's name and client URLs in the cluster after a start (`peer-protocol.md`).
 * Repeats the proposal until it is applied.
 */

import {
  createClusterMemberAttrSetRequest,
  createMembershipAttributes,
  RaftRequestField,
} from "@etcd-ts/proto";
import { InternalProposal, type Proposal } from "../proposal/proposal.ts";

export interface Published {
  readonly memberId: bigint;
  readonly name: string;
  readonly clientUrls: readonly string[];
}

export class Publication {
  private attributes: "due" | "proposed" | "applied" = "due";

  constructor(private readonly published: Published) {}

  /** Whether the attributes are applied, so that the member can serve clients. */
  get done(): boolean {
    return this.attributes === "applied";
  }

  /** The proposal that is due now, or undefined. */
  takeDue(hasLeader: boolean): Proposal | undefined {
    return hasLeader && this.attributes === "due" ? this.proposeAttributes() : undefined;
  }

  /** The snapshot may contain the proposal, which would then wait for the request timeout. */
  onSnapshotInstalled(): void {
    this.repeat();
  }

  private repeat(): void {
    if (!this.done) this.attributes = "due";
  }

  private proposeAttributes(): Proposal {
    const { memberId, name, clientUrls } = this.published;
    const memberAttributes = createMembershipAttributes({ name, clientUrls: [...clientUrls] });
    const request = createClusterMemberAttrSetRequest({ memberId, memberAttributes });
    this.attributes = "proposed";
    return new InternalProposal(RaftRequestField.clusterMemberAttrSet, request, (error) => {
      if (error === undefined) this.attributes = "applied";
      else this.repeat();
    });
  }
}
