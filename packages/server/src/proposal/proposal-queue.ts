/**
 * The proposals of this member that are in progress, until they are completed or time out. Their
 * ids ascend.
 */

import type { Proposal } from "./proposal.ts";

export class ProposalQueue {
  private inFlight: Proposal[] = [];
  private head = 0;
  /** Compactions that are applied, but are completed only when their records are removed. */
  private awaitingRemoval: Proposal[] = [];

  get pendingCount(): number {
    return this.inFlight.length - this.head + this.awaitingRemoval.length;
  }

  /** Adds proposals that were just proposed. */
  add(taken: readonly Proposal[]): void {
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

  /** Proposals that were made before this time and still wait for the log. */
  overdue(beforeMs: number): readonly Proposal[] {
    return this.inFlight.filter(
      ({ proposedAtMs, settled, awaitsRemoval }) => proposedAtMs < beforeMs && !settled && !awaitsRemoval,
    );
  }

  /** Removes and returns all unsettled proposals, because the member stops. */
  takeAll(): readonly Proposal[] {
    const all = [...this.awaitingRemoval, ...this.inFlight.slice(this.head)];
    this.awaitingRemoval = [];
    this.inFlight = [];
    this.head = 0;
    return all.filter((proposal) => !proposal.settled);
  }
}
