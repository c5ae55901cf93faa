import assert from "node:assert/strict";
import { test } from "node:test";
import { Entry, EntryType, Message, MessageType } from "@etcd-ts/proto";
import { AcknowledgementPace } from "./acknowledgement-pace.ts";

const ENTRY_BYTES = 10_000;
const message = (type: MessageType, fields: Partial<Message>) => Object.assign(new Message(type), fields);
const acknowledgement = (index: number, term = 1) => message(MessageType.AppResp, { index, term });

function appendOf(index: number, commit: number): Message {
  const entry = new Entry(EntryType.Normal, 1, index, new Uint8Array(ENTRY_BYTES));
  return message(MessageType.App, { entries: [entry], commit });
}

/** The backlog has room for two entries. The follower accepts the entries 1 to 5. */
function afterAppends(commit: number, pace = new AcknowledgementPace(2.5 * ENTRY_BYTES)) {
  for (let index = 1; index <= 5; index++)
    pace.onAppend(appendOf(index, commit), Math.min(index - 1, commit), Math.min(index, commit));
  return pace;
}

test("a follower that is far behind delays its acknowledgement until its backlog has room", () => {
  const pace = afterAppends(1000);
  for (const index of [4, 5, 4]) assert.equal(pace.maybeHold(acknowledgement(index)), true);
  assert.deepEqual(
    [2, 3, 4].map((applied) => pace.onApplied(applied)?.index),
    [undefined, 5, undefined],
  );
  assert.equal(pace.maybeHold(acknowledgement(5)), false);
});

test("a follower delays no rejection, and no acknowledgement that a commit waits for", () => {
  const pace = afterAppends(4);
  assert.equal(pace.maybeHold(acknowledgement(4)), true);
  assert.equal(pace.maybeHold(message(MessageType.AppResp, { index: 4, reject: true })), false);
  assert.equal(pace.maybeHold(acknowledgement(5)), false);
});

test("the commit index of rejected appends delays no acknowledgement", () => {
  const pace = new AcknowledgementPace(2.5 * ENTRY_BYTES);
  for (let index = 900; index < 910; index++) pace.onAppend(appendOf(index, 1000), 3, 3);
  assert.equal(pace.maybeHold(acknowledgement(20, 2)), false);
});

test("the acknowledgement for a new leader replaces that for its predecessor", () => {
  const pace = afterAppends(1000);
  pace.maybeHold(acknowledgement(5, 1));
  pace.maybeHold(acknowledgement(5, 2));
  assert.equal(pace.onApplied(5)?.term, 2);
});

test("a follower delays no acknowledgement between a snapshot and the end of its catch-up", () => {
  const pace = new AcknowledgementPace(2.5 * ENTRY_BYTES);
  pace.onSnapshot();
  assert.equal(afterAppends(1000, pace).maybeHold(acknowledgement(5)), false);
  pace.onAppend(appendOf(6, 5), 5, 5);
  for (let index = 7; index < 12; index++) pace.onAppend(appendOf(index, 1000), index - 1, index);
  assert.equal(pace.maybeHold(acknowledgement(11)), false);
  pace.onApplied(5);
  for (let index = 12; index < 17; index++) pace.onAppend(appendOf(index, 1000), index - 1, index);
  assert.equal(pace.maybeHold(acknowledgement(16)), true);
});

test("a follower that is cut off for 30 seconds after a snapshot delays its acknowledgements again", () => {
  const isDelayed = (silenceMs: number) => {
    const pace = new AcknowledgementPace(2.5 * ENTRY_BYTES);
    pace.onSnapshot();
    pace.onLeaderHeard(silenceMs);
    return afterAppends(1000, pace).maybeHold(acknowledgement(5));
  };
  assert.deepEqual([30_000, 30_001].map(isDelayed), [false, true]);
});
