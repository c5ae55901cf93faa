/**
 * The proposals of this member that are in progress, until they are completed, lost or overdue.
 * Their ids ascend, and the undecided ones all belong to one term
 * (`docs/internals/decisions/repeated-proposals.md`).
 */

import { assert } from "@etcd-ts/base";
import type { Proposal } from "./proposal.ts";

/** The proposals that a term has ended without, in the order in which they were made. */
export interface EndOfTerm {
  /** These were not applied, and can be proposed again. */
  readonly repeatable: readonly Proposal[];
  /** These may be in a snapshot, allow one attempt, or were overtaken by a later write of their client. */
  readonly unrepeatable: readonly Proposal[];
}

export class ProposalQueue {
  /** The term in which the last proposals were made. */
  term = 0;
  private inFlight: Proposal[] = [];
  private head = 0;
  /** Proposals that are applied, but not completed yet. */
  private completing: Proposal[] = [];
  /** The proposals up to this id were in progress when a snapshot was installed. */
  private lastIdBeforeSnapshot = 0;

  get pendingCount(): number {
    return this.inFlight.length - this.head + this.completing.length;
  }

  /** Whether a proposal is neither applied nor given up, as of the last {@link sweep}. */
  get hasUndecided(): boolean {
    return this.head < this.inFlight.length;
  }

  /** Adds proposals that were just proposed in this term. */
  add(taken: readonly Proposal[], term: number): void {
    assert(term === this.term || !this.hasUndecided, "the undecided proposals belong to one term");
    this.term = term;
    for (const proposal of taken) this.inFlight.push(proposal);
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

  /** Removes decided proposals from the front. Those that are not completed yet are set aside. */
  sweep(): void {
    const { inFlight } = this;
    if (this.completing.length > 0) this.completing = this.completing.filter(({ settled }) => !settled);
    for (; this.head < inFlight.length; this.head++) {
      const first = inFlight[this.head]!;
      if (first.settled) continue;
      if (!first.applied) break;
      this.completing.push(first);
    }
    if (this.head === inFlight.length) {
      this.inFlight = [];
      this.head = 0;
    } else if (this.head > 4096 && this.head * 2 > inFlight.length) {
      this.inFlight = inFlight.slice(this.head);
      this.head = 0;
    }
  }

  /** Called when the member has skipped entries, among which any of the proposals may be. */
  onSnapshotInstalled(): void {
    this.lastIdBeforeSnapshot = this.inFlight.at(-1)?.id ?? 0;
  }

  /** Removes and returns the undecided proposals, after an entry of a later term was applied. */
  endTerm(appliedTerm: number): EndOfTerm {
    assert(appliedTerm > this.term, "a proposal can be committed until an entry of a later term is");
    const repeatable: Proposal[] = [];
    const unrepeatable: Proposal[] = [];
    const clientsWithLaterWrite = new Set<Proposal["client"]>();
    for (const proposal of this.inFlight.slice(this.head).reverse()) {
      const { id, client, applied, settled, isRepeatable } = proposal;
      if (applied) clientsWithLaterWrite.add(client);
      if (settled) continue;
      if (applied) this.completing.push(proposal);
      else if (id <= this.lastIdBeforeSnapshot || !isRepeatable || clientsWithLaterWrite.has(client))
        unrepeatable.push(proposal);
      else repeatable.push(proposal);
    }
    this.inFlight = [];
    this.head = 0;
    return { repeatable: repeatable.reverse(), unrepeatable: unrepeatable.reverse() };
  }

  /** Proposals that were made before this time and still wait for the log. */
  overdue(beforeMs: number): readonly Proposal[] {
    return this.inFlight.filter(
      ({ proposedAtMs, settled, applied }) => proposedAtMs < beforeMs && !settled && !applied,
    );
  }

  /** Removes and returns all unsettled proposals, because the member stops. */
  takeAll(): readonly Proposal[] {
    const all = [...this.completing, ...this.inFlight.slice(this.head)];
    this.completing = [];
    this.inFlight = [];
    this.head = 0;
    return all.filter((proposal) => !proposal.settled);
  }
}
