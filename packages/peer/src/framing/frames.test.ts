import assert from "node:assert/strict";
import { test } from "node:test";
import { Entry, EntryType, encodeMessage, Message, MessageType } from "@etcd-ts/proto";
import fc from "fast-check";
import type { FrameDecoder } from "../transport/stream-kind.ts";
import { AppendDecoder, AppendEncoder } from "./append-frames.ts";
import { LINK_HEARTBEAT } from "./link.ts";
import { encodeMessageFrames, MessageFrames } from "./message-frames.ts";

const LEADER = 0xan;
const FOLLOWER = 0xbn;

function append(term: number, logTerm: number, index: number, sizes: readonly number[], commit = 0): Message {
  const message = new Message(MessageType.App, FOLLOWER, LEADER);
  Object.assign(message, { term, logTerm, index, commit });
  message.entries = sizes.map((size, i) => {
    const data = size === 0 ? undefined : Buffer.alloc(size, i + 1);
    return new Entry(EntryType.Normal, term, index + 1 + i, data);
  });
  return message;
}

function decodeInChunks(decoder: FrameDecoder, bytes: Buffer, chunkBytes: number): Message[] {
  const messages: Message[] = [];
  for (let i = 0; i < bytes.length; i += chunkBytes)
    messages.push(...decoder.push(bytes.subarray(i, i + chunkBytes)));
  return messages;
}

function assertSame(actual: readonly Message[], expected: readonly Message[]): void {
  const hex = (message: Message) => Buffer.from(encodeMessage(message)).toString("hex");
  assert.deepEqual(actual.map(hex), expected.map(hex));
}

test("an append that continues where the last one ended is encoded as its entries only", () => {
  const encoder = new AppendEncoder();
  const first = encoder.encode([append(2, 1, 5, [3])]);
  assert.equal(first[0], 2);
  const second = encoder.encode([append(2, 2, 6, [1], 6)]);
  // Type, one entry of 9 bytes (type, term, index, data), commit 6.
  const entry = "080010021807220101";
  assert.equal(second.toString("hex"), `01${"0".repeat(15)}1${"0".repeat(15)}9${entry}${"0".repeat(15)}6`);
});

test("appends round-trip across any chunk boundaries", () => {
  const someAppend = fc.record({
    term: fc.integer({ min: 1, max: 3 }),
    logTerm: fc.integer({ min: 1, max: 3 }),
    index: fc.integer({ min: 1, max: 6 }),
    sizes: fc.array(fc.integer({ min: 0, max: 40 }), { maxLength: 4 }),
  });
  fc.assert(
    fc.property(
      fc.array(someAppend, { maxLength: 12 }),
      fc.integer({ min: 1, max: 64 }),
      (appends, chunk) => {
        const messages = appends.map(({ term, logTerm, index, sizes }) =>
          append(term, logTerm, index, sizes),
        );
        const bytes = new AppendEncoder().encode([LINK_HEARTBEAT, ...messages, LINK_HEARTBEAT]);
        assertSame(decodeInChunks(new AppendDecoder(LEADER, FOLLOWER), bytes, chunk), messages);
      },
    ),
  );
});

test("all message types round-trip across any chunk boundaries, and link heartbeats are dropped", () => {
  const vote = new Message(MessageType.Vote, FOLLOWER, LEADER);
  const messages = [
    vote,
    append(1, 1, 1, [70_000]),
    new Message(MessageType.HeartbeatResp, FOLLOWER, LEADER),
  ];
  const bytes = encodeMessageFrames([LINK_HEARTBEAT, ...messages]);
  for (const chunk of [1, 7, 4096, bytes.length])
    assertSame(decodeInChunks(new MessageFrames(), bytes, chunk), messages);
});

test("an invalid frame ends the stream", () => {
  const tooLong = Buffer.from("0000000020000001", "hex");
  assert.throws(() => new MessageFrames().push(tooLong), /a message of 536870913 bytes/);
  assert.throws(() => new AppendDecoder(LEADER, FOLLOWER).push(Buffer.of(3)), /unknown type 3/);
  const endless = Buffer.from("01ffffffffffffffff", "hex");
  assert.throws(() => new AppendDecoder(LEADER, FOLLOWER).push(endless), /a number beyond/);
});
