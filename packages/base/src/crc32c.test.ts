import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { crc32c, crc32cAppend, crc32cUpdate } from "./crc32c.ts";
import { maybeCreateFold } from "./crc32c-fold.ts";

test("crc32c gives the standard check value", () => {
  assert.equal(crc32c(Buffer.from("123456789")), 0xe3069283);
});

test("CRC folding agrees with the bitwise definition, in plain and shared memory", () => {
  assert.notEqual(maybeCreateFold(), null);
  const plain = createHash("shake128", { outputLength: 100_000 }).digest();
  const shared = new Uint8Array(new SharedArrayBuffer(plain.length));
  shared.set(plain);
  const prefixes = [0];
  for (const byte of plain) {
    let register = ~prefixes.at(-1)! ^ byte;
    for (let bit = 0; bit < 8; bit++) register = (register >>> 1) ^ (register & 1 ? 0x82f63b78 : 0);
    prefixes.push(~register >>> 0);
  }
  for (let length = 99_000; length >= 0; length -= length % 32_768 < 1200 ? 1 : 61) {
    const start = length % 37;
    for (const bytes of [plain, shared])
      assert.equal(crc32cUpdate(prefixes[start]!, bytes, start, start + length), prefixes[start + length]);
  }
});

test("crc32c gives the same result without WebAssembly", () => {
  const program = `delete globalThis.WebAssembly;
    import("${new URL("./crc32c.ts", import.meta.url)}").then((m) => console.log("" + m.crc32c(Buffer.alloc(5000, "etcd"))))`;
  assert.equal(
    Number(execFileSync(process.execPath, [...process.execArgv, "-e", program])),
    crc32c(Buffer.alloc(5000, "etcd")),
  );
});

test("the checksum of appended bytes follows from their own checksum and their length", () => {
  const bytes = Uint8Array.from({ length: 70_000 }, (_, i) => (i * i) >>> 3);
  for (const cut of [0, 1, 17, 4096, 69_999, 70_000]) {
    const [head, tail] = [bytes.subarray(0, cut), bytes.subarray(cut)];
    assert.equal(crc32cAppend(crc32c(head), crc32c(tail), tail.length), crc32c(bytes));
  }
});
