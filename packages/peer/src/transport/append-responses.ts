import { type Message, MessageType } from "@etcd-ts/proto";

/**
 * Drops acceptances of appends to the same member that the furthest one includes. Rejections stay:
 * without one, the leader would notice the gap in this member's log only after its next heartbeat.
 */
export function withoutOldAcceptances(messages: readonly Message[]): readonly Message[] {
  let furthest: Message | undefined;
  for (const message of messages) {
    if (isAcceptance(message) && (furthest === undefined || includes(message, furthest))) furthest = message;
  }
  return messages.filter((message) => message === furthest || !isAcceptance(message));
}

function isAcceptance({ type, reject }: Message): boolean {
  return type === MessageType.AppResp && !reject;
}

/** An answer of an earlier term says nothing to a leader of a later one. */
function includes(one: Message, other: Message): boolean {
  return one.term > other.term || (one.term === other.term && one.index >= other.index);
}
