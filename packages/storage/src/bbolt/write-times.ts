/**
 * Which transaction wrote the node at a page, for nodes that are newer than the oldest reader. The
 * file does not store this.
 *
 * Invariant: a result is never later than the truth, so what is forgotten only delays a reuse.
 *
 * Memory is four bytes a page, about a thousandth of the file, but only for the sections of the
 * file that were written after the oldest reader began.
 */

const SECTION_PAGES = 1024;
const OFFSET_MAX = 0xffffffff;

interface Section {
  /** A transaction before all that are recorded here. Offsets from it fit into 32 bits. */
  readonly base: number;
  /** By page: the transaction minus `base`, or 0 if it is unknown. */
  readonly offsets: Uint32Array;
  newest: number;
}

export class WriteTimes {
  /** The least recently written section comes first. */
  private readonly sections = new Map<number, Section>();

  get bytes(): number {
    return this.sections.size * SECTION_PAGES * Uint32Array.BYTES_PER_ELEMENT;
  }

  /** The transaction that wrote the node at `page`, or an earlier one. 0 if it is unknown. */
  of(page: number): number {
    const section = this.sections.get(Math.floor(page / SECTION_PAGES));
    const offset = section?.offsets[page % SECTION_PAGES] ?? 0;
    return section === undefined || offset === 0 ? 0 : section.base + offset;
  }

  /** Records the first page of a node. Transactions must not decrease. */
  record(transaction: number, page: number): void {
    const index = Math.floor(page / SECTION_PAGES);
    const section = this.sections.get(index) ?? {
      base: transaction - 1,
      offsets: new Uint32Array(SECTION_PAGES),
      newest: 0,
    };
    section.offsets[page % SECTION_PAGES] = Math.min(transaction - section.base, OFFSET_MAX);
    if (section.newest === transaction) return;
    section.newest = transaction;
    this.sections.delete(index);
    this.sections.set(index, section);
  }

  /** Drops the sections that no transaction after `transaction` has written. */
  forgetTo(transaction: number): void {
    for (const [index, { newest }] of this.sections) {
      if (newest > transaction) return;
      this.sections.delete(index);
    }
  }
}
