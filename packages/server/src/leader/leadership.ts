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
 * such a stall the member is certain only when a majority has confirmed that it still leads. A
 * confirmation holds for an election timeout from its request, whatever stalls follow. Otherwise a
 * leader that stalls once in each round trip would never renew or expire a lease.
 */

import { equalBytes } from "@etcd-ts/base";
import type { ReadState } from "@etcd-ts/raft";

/** If the last tick was this many ticks ago, the process has stalled. */
const STALL_TICKS = 3;

export interface LeadershipContext {
  readonly nowMs: number;
  readonly electionMs: number;
  readonly raft: {
    readonly isLeader: boolean;
    readonly term: number;
    readonly hasQuorumContact: boolean;
    readIndex(context: Uint8Array): void;
  };
  readonly isOnlyVoter: boolean;
  readonly ids: { next(): number; whole(low: number): bigint };
}

/** A ReadIndex request without a response. */
interface Confirmation {
  readonly context: Uint8Array;
  readonly sentAtMs: number;
}

export class Leadership {
  private readonly context: LeadershipContext;
  readonly stallMs: number;
  /** The term whose first entry this member, as its leader, has applied. */
  private readyTerm = 0;
  private lastTickMs = Number.NEGATIVE_INFINITY;
  /** The last stall, until a majority has responded to a request that was sent after it. */
  private stall: { readonly term: number; request?: Confirmation } | undefined;
  /** Oldest first. Raft responds in this order, or not at all after the term has ended. */
  private requests: Confirmation[] = [];
  /** A majority followed this member at this time or later, in `readyTerm`. */
  private confirmedAtMs = Number.NEGATIVE_INFINITY;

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
    const { isOnlyVoter, nowMs, electionMs, raft } = this.context;
    if (isOnlyVoter || nowMs - this.confirmedAtMs < electionMs) return true;
    return !this.needsConfirmation && nowMs - this.lastTickMs <= this.stallMs && raft.hasQuorumContact;
  }

  /** The votes of a later term are a confirmation. Those of the same term may predate the stall. */
  private get needsConfirmation(): boolean {
    return this.stall?.term === this.context.raft.term;
  }

  /** Called when this member has applied the first entry of its term as the leader. */
  onElected(term: number): void {
    this.readyTerm = term;
    this.requests = [];
    this.confirmedAtMs = Number.NEGATIVE_INFINITY;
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
  private requestConfirmation(): Confirmation {
    const { ids, raft, nowMs } = this.context;
    const context = Buffer.alloc(8);
    context.writeBigUInt64BE(ids.whole(ids.next()));
    raft.readIndex(context);
    const request = { context, sentAtMs: nowMs };
    this.requests.push(request);
    return request;
  }

  onReadState({ context }: ReadState): void {
    const at = this.requests.findIndex((request) => equalBytes(request.context, context!));
    const request = this.requests.splice(0, at + 1).at(-1);
    if (request === undefined) return;
    this.confirmedAtMs = request.sentAtMs;
    // The response to a request from before the last stall can be older than a successor.
    if (request === this.stall?.request) this.stall = undefined;
  }
}
