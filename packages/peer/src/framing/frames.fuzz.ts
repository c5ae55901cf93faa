/**
 * Decoders of both streams of a peer. The first byte of the input chooses the stream, the second
 * one the size of the chunks in which the rest arrives.
 */

import type { FuzzTarget } from "@etcd-ts/base/testing";
import { Entry, EntryType, Message, MessageType, RaftpbError } from "@etcd-ts/proto";
import { APPENDS, MESSAGES } from "../transport/stream-kind.ts";
import { FramingError, LINK_HEARTBEAT } from "./link.ts";

const LEADER = 1n;
const FOLLOWER = 2n;
const CHOICE_BYTES = 2;

export const target: FuzzTarget<readonly Message[]> = {
  *seeds() {
    const first = append(1, [3, 0, 0]);
    const messages = [first, LINK_HEARTBEAT, append(4, [5]), new Message(MessageType.Vote, FOLLOWER, LEADER)];
    for (const [choice, kind] of [APPENDS, MESSAGES].entries())
      for (const chunkBytes of [0, 7])
        yield Buffer.concat([Buffer.of(choice, chunkBytes), kind.newEncoder().encode(messages)]);
  },
  read(bytes) {
    if (bytes.length < CHOICE_BYTES) return undefined;
    const kind = bytes[0]! % 2 === 0 ? APPENDS : MESSAGES;
    const decoder = kind.newDecoder(LEADER, FOLLOWER);
    const chunkBytes = bytes[1]! || bytes.length;
    const messages: Message[] = [];
    try {
      for (let i = CHOICE_BYTES; i < bytes.length; i += chunkBytes)
        messages.push(...decoder.push(bytes.subarray(i, i + chunkBytes)));
    } catch (error) {
      if (error instanceof FramingError || error instanceof RaftpbError) return undefined;
      throw error;
    }
    return messages;
  },
  isDeep: (messages) => messages.some(({ entries }) => entries.length > 3),
};

function append(index: number, sizes: readonly number[]): Message {
  const message = new Message(MessageType.App, FOLLOWER, LEADER);
  const entries = sizes.map(
    (size, i) => new Entry(EntryType.Normal, 2, index + 1 + i, Buffer.alloc(size, 7)),
  );
  return Object.assign(message, { term: 2, logTerm: 2, index, entries });
}
