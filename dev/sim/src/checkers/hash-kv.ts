/** At the same revision, all members with the same compacted revision must have the same HashKV. */

export interface MemberHash {
  readonly hash: number;
  readonly hashRevision: number;
  readonly compactRevision: number;
}

export class HashCheck {
  readonly faults: string[] = [];
  /** Number of hashes that were compared with another member's. */
  compared = 0;
  private readonly hashes = new Map<string, { readonly hash: number; readonly member: string }>();

  onHash(member: string, { hash, hashRevision, compactRevision }: MemberHash): void {
    const place = `revision ${hashRevision}, compacted at ${compactRevision}`;
    const known = this.hashes.get(place);
    if (known === undefined) {
      this.hashes.set(place, { hash, member });
      return;
    }
    if (known.member !== member) this.compared++;
    if (known.hash !== hash)
      this.faults.push(`the HashKV of ${place} is ${known.hash} on ${known.member}, ${hash} on ${member}`);
  }
}
