/**
 * Puts the messages of one turn into the order in which raft wants them. Members of 3.7.1 send the
 * messages of a round in reverse order (`peer-protocol.md`). Raft would reject the later append
 * and probe for the earlier one.
 */

import { type Message, MessageType } from "@etcd-ts/proto";

/**
 * Sorts the appends of each sender and term by index. They only swap places with each other; all
 * other messages stay where they are.
 */
export function withAppendsInOrder(messages: readonly Message[]): readonly Message[] {
  const placesBySender = new Map<string, number[]>();
  for (const [place, { type, from, term }] of messages.entries()) {
    if (type !== MessageType.App) continue;
    const sender = `${from} ${term}`;
    const places = placesBySender.get(sender);
    if (places === undefined) placesBySender.set(sender, [place]);
    else places.push(place);
  }
  const ordered = [...messages];
  for (const places of placesBySender.values()) {
    const sorted = places.map((place) => messages[place]!).sort((a, b) => a.index - b.index);
    for (const [n, place] of places.entries()) ordered[place] = sorted[n]!;
  }
  return ordered;
}
