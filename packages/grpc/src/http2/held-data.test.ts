import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { appendCopy } from "./held-data.ts";

test("frames of one byte are held in few buffers, in order", () => {
  const sent = randomBytes(20_000);
  const pieces: Buffer[] = [];
  for (let at = 0; at < 10_000; at++) appendCopy(pieces, sent.subarray(at, at + 1));
  appendCopy(pieces, sent.subarray(10_000));
  assert.equal(pieces.length, 6);
  assert.ok(Buffer.concat(pieces).equals(sent));
});
