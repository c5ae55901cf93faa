import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { excerptOf } from "./excerpt.ts";

const excerpt = (old: string, value: string) => excerptOf(utf8Bytes(old), utf8Bytes(value));

test("an excerpt has the changed words, and splits no character", () => {
  assert.deepEqual(excerpt('{"ms":500,"a":1}', '{"ms":800,"a":1}'), ['{"ms":', "500", "800", ',"a":1}']);
  assert.deepEqual(excerpt("", "a\n  b"), ["", "", "a b", ""]);
  assert.deepEqual(excerpt("same", "same"), ["same", "", "", ""]);
  assert.deepEqual(excerpt("a 北京 b", "a 北亰 b"), ["a ", "北京", "北亰", " b"]);
  const long = "键".repeat(1000);
  assert.deepEqual(excerpt(`${long}::1::${long}`, `${long}::${long}::${long}`), [
    `…${long.slice(-8)}::`,
    "1",
    `${long.slice(-23)}…`,
    `::${long.slice(-8)}…`,
  ]);
});

test("binary values have no excerpt, and invisible characters are replaced", () => {
  assert.equal(excerpt("k8s\0a", "k8s\0b"), undefined);
  assert.deepEqual(excerpt("", "a\u202eb"), ["", "", "a·b", ""]);
});
