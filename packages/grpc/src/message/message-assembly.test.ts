import assert from "node:assert/strict";
import { test } from "node:test";
import { MESSAGE_PREFIX_BYTES, MessageAssembly } from "./message-assembly.ts";

test("a message takes memory in proportion to what has arrived, and little of it is copied twice", () => {
  for (const length of [1, 4096, 4097, 16_385, 65_577, 1_000_000]) {
    for (const step of [7, 1000, 16_384]) {
      const bytes = Buffer.alloc(MESSAGE_PREFIX_BYTES + length, "a text of 19 bytes.");
      bytes.writeUInt32BE(length, 1);
      const assembly = new MessageAssembly();
      let copiedBytes = 0;
      for (let at = assembly.takePrefix(bytes, 0, bytes.length); at < bytes.length; ) {
        const { body, received } = assembly;
        at = assembly.takeBody(bytes, at, Math.min(at + step, bytes.length));
        if (assembly.body !== body) copiedBytes += received;
        assert.ok(assembly.body.length <= Math.max(4096, 4 * assembly.received));
      }
      assert.ok(assembly.complete && assembly.body.equals(bytes.subarray(MESSAGE_PREFIX_BYTES)));
      assert.ok(copiedBytes <= length / 3, `${copiedBytes} of ${length}`);
    }
  }
});
