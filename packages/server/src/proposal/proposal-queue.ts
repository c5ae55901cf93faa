/**
 * The proposals of this member: those of the current turn, which become one append, and those in
 * progress, until they are completed or time out. All have the same timeout, so the oldest is
 * always at the front. Their ids ascend.
 */

import type { Proposal } from "./proposal.ts";

export class ProposalQueue {
  private queued: Proposal[] = [];
  /** Total size of the queued requests. */
  queuedBytes = 0;
  private inFlight: Proposal[] = [];
  private head = 0;
  /** For the proposals in progress: the last id that was proposed in each term. Both ascend. */
  private readonly proposedIn: { readonly term: number; lastId: number }[] = [];
  /** Compactions that are applied, but are completed only when their records are removed. */
  private awaitingRemoval: Proposal[] = [];

  add(proposal: Proposal): void {
    this.queued.push(proposal);
    this.queuedBytes += proposal.body.length;
  }

  get queuedCount(): number {
    return this.queued.length;
  }

  get pendingCount(): number {
    return this.queued.length + this.inFlight.length - this.head + this.awaitingRemoval.length;
  }

  /**
   * Returns the next queued proposals, up to `bytesMax` or one. They are in progress from now on,
   * in the current term of raft.
   */
  takeQueued(term: number, bytesMax: number): readonly Proposal[] {
    const taken = this.takeFirst(bytesMax);
    const lastId = taken.at(-1)?.id ?? 0;
    const now = this.proposedIn.at(-1);
    if (now?.term === term) now.lastId = lastId;
    else this.proposedIn.push({ term, lastId });
    for (const proposal of taken) this.inFlight.push(proposal);
    return taken;
  }

  private takeFirst(bytesMax: number): readonly Proposal[] {
    const { queued } = this;
    if (this.queuedBytes <= bytesMax) {
      this.queued = [];
      this.queuedBytes = 0;
      return queued;
    }
    let count = 0;
    for (let bytes = 0; count < queued.length; count++) {
      bytes += queued[count]!.body.length;
      if (bytes > bytesMax && count > 0) break;
      this.queuedBytes -= queued[count]!.body.length;
    }
    this.queued = queued.slice(count);
    return queued.slice(0, count);
  }

  /** The proposal in progress with this id (the low 48 bits). */
  find(id: number): Proposal | undefined {
    let lo = this.head;
    let hi = this.inFlight.length;
    while (lo < hi) {
      const middle = (lo + hi) >>> 1;
      if (this.inFlight[middle]!.id < id) lo = middle + 1;
      else hi = middle;
    }
    const found = this.inFlight[lo];
    return found?.id === id ? found : undefined;
  }

  /**
   * Removes settled proposals from the front. Compactions that wait for their removal are set
   * aside.
   */
  sweep(): void {
    const { inFlight } = this;
    if (this.awaitingRemoval.length > 0)
      this.awaitingRemoval = this.awaitingRemoval.filter(({ settled }) => !settled);
    for (; this.head < inFlight.length; this.head++) {
      const first = inFlight[this.head]!;
      if (first.settled) continue;
      if (!first.awaitsRemoval) break;
      this.awaitingRemoval.push(first);
    }
    if (this.head === inFlight.length) {
      this.inFlight = [];
      this.head = 0;
    } else if (this.head > 4096 && this.head * 2 > inFlight.length) {
      this.inFlight = inFlight.slice(this.head);
      this.head = 0;
    }
  }

  /** Removes and returns the queued proposals that are meant. */
  takeUnproposed(isMeant: (proposal: Proposal) => boolean): readonly Proposal[] {
    const taken = this.queued.filter(isMeant);
    if (taken.length > 0) this.queued = this.queued.filter((proposal) => !isMeant(proposal));
    for (const { body } of taken) this.queuedBytes -= body.length;
    return taken;
  }

  /** Proposals that were made before this time and still wait for the log. */
  overdue(beforeMs: number): readonly Proposal[] {
    return this.firstUnsettled((proposal) => proposal.proposedAtMs < beforeMs);
  }

  /**
   * Called when the first entry of this term is applied. Returns the unsettled proposals of earlier
   * terms: they were lost with their leaders, except for a few that took a longer way.
   */
  lostBefore(term: number): readonly Proposal[] {
    let lastId = 0;
    while (this.proposedIn.length > 0 && this.proposedIn[0]!.term < term)
      lastId = this.proposedIn.shift()!.lastId;
    return this.firstUnsettled((proposal) => proposal.id <= lastId);
  }

  private firstUnsettled(isMeant: (proposal: Proposal) => boolean): readonly Proposal[] {
    const found: Proposal[] = [];
    for (let i = this.head; i < this.inFlight.length; i++) {
      const proposal = this.inFlight[i]!;
      if (!isMeant(proposal)) break;
      if (!proposal.settled && !proposal.awaitsRemoval) found.push(proposal);
    }
    return found;
  }

  /** Removes and returns all unsettled proposals, because the member stops. */
  takeAll(): readonly Proposal[] {
    const all = [...this.awaitingRemoval, ...this.inFlight.slice(this.head), ...this.queued];
    this.awaitingRemoval = [];
    this.queued = [];
    this.queuedBytes = 0;
    this.inFlight = [];
    this.head = 0;
    return all.filter((proposal) => !proposal.settled);
  }
}
