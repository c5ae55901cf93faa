/**
 * How far this member can rely on being the leader. Each level implies the ones before it:
 *
 *     raft.isLeader   raft says so. The member may not have applied everything of earlier leaders
 *     isReady         it has: it has applied the first entry of its term. It now keeps the
 *                     deadlines of leases, and raft can confirm its reads
 *     isCertain       it may renew leases without asking a majority. A successor can exist after an
 *                     early election, but its extension of the leases covers these renewals
 *
 * A process that has stalled for a while may have been replaced without its knowledge. After
 * such a stall the member is certain only when a majority has confirmed that it still leads.
 */

import { equalBytes } from "@etcd-ts/base";
import type { ReadState } from "@etcd-ts/raft";

/** If the last tick was this many ticks ago, the process has stalled. */
const STALL_TICKS = 3;

export interface LeadershipContext {
  readonly nowMs: number;
  readonly raft: {
    readonly isLeader: boolean;
    readonly term: number;
    readonly hasQuorumContact: boolean;
    readIndex(context: Uint8Array): void;
  };
  readonly isOnlyVoter: boolean;
  readonly ids: { next(): number; whole(low: number): bigint };
}

export class Leadership {
  private readonly context: LeadershipContext;
  private readonly stallMs: number;
  /** The term whose first entry this member, as its leader, has applied. */
  private readyTerm = 0;
  private lastTickMs = Number.NEGATIVE_INFINITY;
  /** The last stall, until a majority has responded to the ReadIndex request with this context. */
  private stall: { readonly term: number; request?: Uint8Array } | undefined;

  constructor(context: LeadershipContext, tickMs: number) {
    this.context = context;
    this.stallMs = STALL_TICKS * tickMs;
  }

  get isReady(): boolean {
    const { raft } = this.context;
    return this.readyTerm === raft.term && raft.isLeader;
  }

  get isCertain(): boolean {
    if (!this.isReady) return false;
    const { isOnlyVoter, nowMs, raft } = this.context;
    return (
      isOnlyVoter ||
      (!this.needsConfirmation && nowMs - this.lastTickMs <= this.stallMs && raft.hasQuorumContact)
    );
  }

  /** The votes of a later term are a confirmation. Those of the same term may predate the stall. */
  private get needsConfirmation(): boolean {
    return this.stall?.term === this.context.raft.term;
  }

  /** Called when this member has applied the first entry of its term as the leader. */
  onElected(term: number): void {
    this.readyTerm = term;
  }

  onTick(nowMs: number): void {
    if (nowMs - this.lastTickMs > this.stallMs) this.stall = { term: this.context.raft.term };
    this.lastTickMs = nowMs;
    if (this.needsConfirmation && this.isReady) this.stall!.request ??= this.requestConfirmation();
  }

  /**
   * A read would also wait until all committed entries are applied, which can take longer than a
   * lease lives. Raft keeps its leader's request for the whole term, so it is sent only once.
   */
  private requestConfirmation(): Uint8Array {
    const { ids, raft } = this.context;
    const request = Buffer.alloc(8);
    request.writeBigUInt64BE(ids.whole(ids.next()));
    raft.readIndex(request);
    return request;
  }

  /** The response to a request from before the last stall can be older than a successor. */
  onReadState({ context }: ReadState): void {
    const request = this.stall?.request;
    if (request !== undefined && equalBytes(request, context!)) this.stall = undefined;
  }
}
