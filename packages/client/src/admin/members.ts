/** The Cluster service. */

import type { Member } from "@etcd-ts/proto";
import type { RawApi } from "../rpc/raw-api.ts";
import type { RequestOptions } from "../rpc/rpc-client.ts";
import { ARRAY, BOOLEAN, check, ID, OBJECT } from "../runtime/arguments.ts";

/** Cluster membership: `etcd.members`. */
export class Members {
  private readonly rpc: RawApi["cluster"];

  /** @internal */
  constructor(raw: RawApi) {
    this.rpc = raw.cluster;
  }

  /** All members. With `serializable`, the list needs no quorum but may be stale. */
  async list(options: RequestOptions & { readonly serializable?: boolean } = {}): Promise<Member[]> {
    const { serializable = false, ...call } = check("options", options, OBJECT);
    const linearizable = !check("serializable", serializable, BOOLEAN);
    return (await this.rpc.memberList({ linearizable }, call)).members;
  }

  /** Adds a member. A voter counts toward the quorum at once; a learner does after `promote`. */
  async add(
    peerUrls: readonly string[],
    options: RequestOptions & { readonly isLearner?: boolean } = {},
  ): Promise<Member> {
    const { isLearner, ...call } = check("options", options, OBJECT);
    return (await this.rpc.memberAdd({ peerUrls: check("peerUrls", peerUrls, ARRAY), isLearner }, call))
      .member!;
  }

  /**
   * Makes a learner a voter. Rejects with the reason `"learnerNotReady"` until it has caught up.
   */
  async promote(id: bigint, options?: RequestOptions): Promise<void> {
    await this.rpc.memberPromote({ id: check("id", id, ID) }, options);
  }

  /** Replaces a member's peer URLs. */
  async update(id: bigint, peerUrls: readonly string[], options?: RequestOptions): Promise<void> {
    await this.rpc.memberUpdate(
      { id: check("id", id, ID), peerUrls: check("peerUrls", peerUrls, ARRAY) },
      options,
    );
  }

  /** Removes a member permanently. */
  async remove(id: bigint, options?: RequestOptions): Promise<void> {
    await this.rpc.memberRemove({ id: check("id", id, ID) }, options);
  }
}
