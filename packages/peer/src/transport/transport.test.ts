import assert from "node:assert/strict";
import { test } from "node:test";
import { Message, MessageType } from "@etcd-ts/proto";
import { coalesceAppendResponses } from "./transport.ts";

function response(term: number, index: number, reject = false): Message {
  const message = new Message(MessageType.AppResp, 2n);
  return Object.assign(message, { term, index, reject });
}

test("append responses of a turn are coalesced to the highest acceptance and all rejections", () => {
  const heartbeat = new Message(MessageType.HeartbeatResp, 2n);
  const [rejection, furthest, late] = [response(3, 14, true), response(3, 12), response(3, 9)];
  const sent = coalesceAppendResponses([response(3, 11), rejection, furthest, heartbeat, late]);
  assert.deepEqual(sent, [rejection, furthest, heartbeat]);
});

test("an acceptance of an earlier term does not replace one of this term", () => {
  const current = response(4, 9);
  assert.deepEqual(coalesceAppendResponses([response(3, 12), current]), [current]);
});
