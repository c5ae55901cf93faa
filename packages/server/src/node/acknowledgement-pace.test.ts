import assert from "node:assert/strict";
import { test } from "node:test";
import { Message, MessageType } from "@etcd-ts/proto";
import { AcknowledgementPace } from "./acknowledgement-pace.ts";

const message = (type: MessageType, fields: Partial<Message>) => Object.assign(new Message(type), fields);
const acknowledgement = (index: number) => message(MessageType.AppResp, { index });

function behindCommit(commit: number): AcknowledgementPace {
  const pace = new AcknowledgementPace(100);
  pace.onAppend(message(MessageType.App, { index: 10, commit }));
  return pace;
}

test("a follower that is far behind acknowledges entries when it has applied them", () => {
  const pace = behindCommit(1000);
  for (const index of [20, 30, 30, 40]) assert.equal(pace.maybeHold(acknowledgement(index), 10), true);
  assert.deepEqual(
    [19, 35, 35, 40].map((applied) => pace.takeApplied(applied)?.index),
    [undefined, 30, undefined, 40],
  );
});

test("a follower delays no rejection, and no acknowledgement near the commit index", () => {
  const pace = behindCommit(1000);
  assert.equal(pace.maybeHold(message(MessageType.AppResp, { index: 20, reject: true }), 10), false);
  assert.equal(pace.maybeHold(acknowledgement(900), 10), false);
});

test("a follower delays no acknowledgement between a snapshot and the end of its catch-up", () => {
  const pace = behindCommit(1000);
  pace.onSnapshot();
  pace.onAppend(message(MessageType.App, { index: 500, commit: 1000 }));
  assert.equal(pace.maybeHold(acknowledgement(600), 500), false);
  pace.onAppend(message(MessageType.App, { index: 1000, commit: 1000 }));
  pace.onAppend(message(MessageType.App, { index: 1000, commit: 2000 }));
  assert.equal(pace.maybeHold(acknowledgement(1100), 1000), true);
});
