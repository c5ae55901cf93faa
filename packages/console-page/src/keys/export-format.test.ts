import assert from "node:assert/strict";
import { test } from "node:test";
import { keyString, utf8Bytes } from "@etcd-ts/base";
import fc from "fast-check";
import { decodeLine, encodeLine } from "./export-format.ts";

test("every key and value survives an export and an import", () => {
  const text = fc.string({ unit: fc.constantFrom("\ufeff", "a", "\n", "\r", "键", '"', "\0"), minLength: 1 });
  const bytes = fc.oneof(fc.uint8Array({ minLength: 1 }), text.map(utf8Bytes));
  fc.assert(
    fc.property(bytes, bytes, (key, value) => {
      const entry = decodeLine(encodeLine({ key, value }))!;
      assert.deepEqual([entry.key, keyString(entry.value)], [keyString(key), keyString(value)]);
    }),
  );
});

test("an export tells which keys had a lease", () => {
  const key = utf8Bytes("a");
  const wasLeased = (lease: bigint) => decodeLine(encodeLine({ key, value: key, lease }))!.wasLeased;
  assert.deepEqual([wasLeased(0n), wasLeased(7n)], [false, true]);
});

test("other lines are rejected", () => {
  const values = [
    "1",
    "null",
    "{}",
    '{"base64":1234}',
    '{"base64":"!"}',
    '"b","lease":7',
    '"b","leased":7',
    '"\\ud800"',
  ];
  for (const line of [
    "",
    "null",
    '{"key":"a"}',
    '{"key":"","value":""}',
    ...values.map((value) => `{"key":"a","value":${value}}`),
  ])
    assert.equal(decodeLine(line), undefined, line);
});
