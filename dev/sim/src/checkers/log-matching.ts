/**
 * Logs must match: an entry has the same index, term, content and predecessor on every member. The
 * checker looks at what leaders send, and at the logs on the disks at the end.
 */

import { type Entry, type Message, MessageType } from "@etcd-ts/proto";

interface Seen {
  readonly data: Uint8Array | undefined;
  readonly previousTerm: number;
}

export class LogCheck {
  readonly faults: string[] = [];
  private readonly seen = new Map<string, Seen>();

  onSent({ type, logTerm, entries }: Message): void {
    if (type === MessageType.App) this.add(entries, logTerm);
  }

  /**
   * The entries must follow each other. `previousTerm`: the term of the entry before the first one.
   */
  add(entries: readonly Entry[], previousTerm: number): void {
    let before = previousTerm;
    for (const { index, term, data } of entries) {
      this.addOne(`${index} of term ${term}`, { data, previousTerm: before });
      before = term;
    }
  }

  private addOne(place: string, entry: Seen): void {
    const known = this.seen.get(place);
    if (known === undefined) this.seen.set(place, entry);
    else if (!isSameData(known.data, entry.data)) this.faults.push(`there are two entries ${place}`);
    else if (known.previousTerm !== entry.previousTerm) {
      const terms = `${known.previousTerm} and ${entry.previousTerm}`;
      this.faults.push(`entry ${place} follows entries of terms ${terms}`);
    }
  }
}

function isSameData(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  const [left, right] = [a ?? new Uint8Array(0), b ?? new Uint8Array(0)];
  return Buffer.compare(left, right) === 0;
}

/**
 * Committed entries never change: all members apply the same entry at an index, also after
 * restarts.
 */
export class CommitCheck {
  readonly faults: string[] = [];
  private readonly committed: Entry[] = [];

  /** By index; holes where no member has reported an entry. */
  get entries(): readonly (Entry | undefined)[] {
    return this.committed;
  }

  /** `member` is about to apply these entries. */
  onCommitted(member: string, entries: readonly Entry[]): void {
    for (const entry of entries) {
      const known = this.committed[entry.index];
      if (known === undefined) this.committed[entry.index] = entry;
      else if (known.term !== entry.term || !isSameData(known.data, entry.data)) {
        const terms = `one of term ${known.term}, ${member} applies one of term ${entry.term}`;
        this.faults.push(`committed entry ${entry.index} has changed: it was ${terms}`);
      }
    }
  }
}
