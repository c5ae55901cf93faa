/**
 * Calls to other members outside of raft (`peer-protocol.md`): which versions they run, and
 * requests that only the leader can serve. The host sends them, and returns each response as an
 * event.
 */

import type { Status } from "@etcd-ts/proto";
import type { MemberRecord } from "../membership/member-record.ts";

export type PeerRequest =
  | { readonly kind: "versions" }
  | { readonly kind: "renew-lease"; readonly lease: bigint }
  | { readonly kind: "time-to-live"; readonly lease: bigint; readonly withKeys: boolean }
  /** `token`: the client's auth token, if it has one. */
  | { readonly kind: "promote"; readonly learner: bigint; readonly token: string | undefined };

export interface PeerCall {
  /** Number of the call. The response has the same number. */
  readonly job: number;
  readonly to: bigint;
  readonly request: PeerRequest;
}

export type PeerResponse =
  /**
   * The versions of the program and of the cluster, as that member knows it. Undefined if the
   * cluster has not decided on one.
   */
  | { readonly kind: "versions"; readonly server: string; readonly cluster: string | undefined }
  | { readonly kind: "lease-renewed"; readonly ttlSeconds: number }
  | { readonly kind: "time-to-live"; readonly status: LeaseTimes; readonly keys: readonly Uint8Array[] }
  | { readonly kind: "promoted"; readonly members: readonly MemberRecord[] }
  | { readonly kind: "rejected"; readonly error: Status }
  /** None of the member's URLs gave a usable response in time. */
  | { readonly kind: "unavailable" };

export interface LeaseTimes {
  readonly ttlSeconds: number;
  readonly remainingSeconds: number;
}

export class PeerCalls {
  private readonly waiting = new Map<number, (response: PeerResponse) => void>();
  private lastJob = 0;

  constructor(private readonly send: (call: PeerCall) => void) {}

  /** `then` is called once. The host completes every call, if only with `unavailable`. */
  callPeer(to: bigint, request: PeerRequest, then: (response: PeerResponse) => void): void {
    const job = ++this.lastJob;
    this.waiting.set(job, then);
    this.send({ job, to, request });
  }

  /** `then` gets one version for each member. Undefined if it did not respond. */
  fetchVersions(
    members: readonly MemberRecord[],
    then: (versions: readonly (string | undefined)[]) => void,
  ): void {
    const versions: (string | undefined)[] = [];
    if (members.length === 0) return then(versions);
    for (const { id } of members) {
      this.callPeer(id, { kind: "versions" }, (response) => {
        versions.push(response.kind === "versions" ? response.server : undefined);
        if (versions.length === members.length) then(versions);
      });
    }
  }

  onResponse(job: number, response: PeerResponse): void {
    const then = this.waiting.get(job);
    this.waiting.delete(job);
    then?.(response);
  }

  /** Called when the member stops, since no more responses will come. */
  endAll(): void {
    const waiting = [...this.waiting.values()];
    this.waiting.clear();
    for (const then of waiting) then({ kind: "unavailable" });
  }
}
