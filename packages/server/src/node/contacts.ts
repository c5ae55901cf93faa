/**
 * The ranges of the log that were written while this process could reach each other member.
 *
 * A restore keeps the IDs and numbers the log anew, so a member with its former data can have the
 * same index and term as the leader, and other entries. Upstream's snapshot repairs such a member,
 * unless it was connected while the entry at which its log ends was in memory. The WAL must
 * therefore continue only a log that ends within a contact.
 */

/** Both ends are included. `last` is Infinity while the contact lasts. */
interface Contact {
  readonly first: number;
  last: number;
}

/** A member that is disconnected more often during one catch-up gets a snapshot. */
const CONTACTS_MAX = 16;

export class Contacts {
  private readonly byMember = new Map<bigint, Contact[]>();

  /** A leader that fails has committed more than this member knows, but nothing beyond `lastIndex`. */
  observe(member: bigint, isReachable: boolean, committedIndex: number, lastIndex: number): void {
    const contacts = this.byMember.get(member) ?? [];
    this.byMember.set(member, contacts);
    const latest = contacts.at(-1);
    if (latest?.last === Number.POSITIVE_INFINITY) {
      if (!isReachable) latest.last = lastIndex;
    } else if (isReachable) {
      contacts.push({ first: committedIndex, last: Number.POSITIVE_INFINITY });
      if (contacts.length > CONTACTS_MAX) contacts.shift();
    }
  }

  covers(member: bigint, index: number): boolean {
    return this.contactAt(member, index) !== undefined;
  }

  /** Called when this leader continues a log that ends at `index` up to `last`. */
  extend(member: bigint, index: number, last: number): void {
    const contact = this.contactAt(member, index);
    if (contact !== undefined) contact.last = Math.max(contact.last, last);
  }

  private contactAt(member: bigint, index: number): Contact | undefined {
    return this.byMember.get(member)?.findLast(({ first, last }) => first <= index && index <= last);
  }
}
