import assert from "node:assert/strict";
import { test } from "node:test";
import { Message, MessageType } from "@etcd-ts/proto";
import { withAppendsInOrder } from "./append-order.ts";

function message(type: MessageType, from: bigint, index: number): Message {
  return Object.assign(new Message(type, 9n, from), { index });
}

test("appends that arrive in reverse are reordered, and other messages keep their position", () => {
  const { App, Heartbeat } = MessageType;
  const arrived = [
    message(App, 1n, 30),
    message(Heartbeat, 1n, 0),
    message(App, 2n, 7),
    message(App, 1n, 20),
    message(App, 1n, 10),
  ];
  const ordered = withAppendsInOrder(arrived).map(({ type, from, index }) => [type, Number(from), index]);
  assert.deepEqual(ordered, [
    [App, 1, 10],
    [Heartbeat, 1, 0],
    [App, 2, 7],
    [App, 1, 20],
    [App, 1, 30],
  ]);
});
