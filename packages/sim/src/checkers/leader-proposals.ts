/**
 * What a member decided as the leader, such as the expiry of a lease, is never forwarded to another
 * leader. Clients notice a violation only if they renew that lease in between, so the messages are
 * checked instead.
 */

import { type Message, MessageType } from "@etcd-ts/proto";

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
