/**
 * Checks of leaders: election safety, and the proposals that only a leader may make.
 *
 * There is at most one leader in each term. The checker knows the leaders from their messages,
 * because only a leader sends entries, heartbeats and snapshots. A proposal with a term goes only
 * to that term's leader, because any other upstream member could panic.
 */

import { type Message, MessageType } from "@etcd-ts/proto";

export class LeaderCheck {
  readonly faults: string[] = [];
  private readonly leaders = new Map<number, bigint>();

  get terms(): number {
    return this.leaders.size;
  }

  onSent({ type, term, from, to }: Message): void {
    if (type === MessageType.Prop && term !== 0 && this.leaders.get(term) !== to)
      this.faults.push(`a proposal of term ${term} went to ${to}, which is not the leader of that term`);
    if (type !== MessageType.App && type !== MessageType.Heartbeat && type !== MessageType.Snap) return;
    const leader = this.leaders.get(term);
    if (leader === undefined) this.leaders.set(term, from);
    else if (leader !== from) this.faults.push(`term ${term} has two leaders, ${leader} and ${from}`);
  }
}

/**
 * What a member decided as the leader, such as the expiry of a lease, is never forwarded to another
 * leader. Clients notice a violation only if they renew that lease in between, so the messages are
 * checked instead.
 */
export class LeaderProposalCheck {
  readonly faults: string[] = [];

  onSent({ type, from, entries }: Message): void {
    if (type !== MessageType.Prop) return;
    for (const { decoded } of entries) {
      // An entry carries its proposal until it leaves the member.
      const term = (decoded as { leaderTerm?: number } | undefined)?.leaderTerm;
      if (term !== undefined)
        this.faults.push(
          `${from.toString(16)} forwarded a proposal that it made as the leader of term ${term}`,
        );
    }
  }
}
