import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { segmentContent } from "./playback.ts";

test("the decompressed size of a segment is limited", async () => {
  const gibibyte = Readable.from(new Array(1024).fill(Buffer.alloc(1 << 20)));
  await assert.rejects(segmentContent(gibibyte), /too large/);
});
