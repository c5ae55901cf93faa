import assert from "node:assert/strict";
import { test } from "node:test";
import { keyString, utf8Bytes } from "@etcd-ts/base";
import fc from "fast-check";
import {
  contains,
  decodeSpan,
  encodeSpan,
  formatKey,
  parseKey,
  prefixSpan,
  sharedPrefix,
  union,
} from "./key.ts";

const key = fc.string({ unit: fc.constantFrom("\0", "a", "b", "\xff"), minLength: 1, maxLength: 3 });

test("key notation has only visible characters, and round-trips", () => {
  const unit = fc.oneof(
    fc.nat(255).map((byte) => String.fromCharCode(byte)),
    fc.nat(0x1ffff).map((point) => keyString(utf8Bytes(String.fromCodePoint(point)))),
    fc.constantFrom("\\", "\\x41", "\xef\xbb\xbf", "\xe2\x80\xae", " "),
  );
  fc.assert(
    fc.property(fc.string({ unit }), (bytes) => {
      assert.equal(parseKey(formatKey(bytes)), bytes);
      assert.doesNotMatch(formatKey(bytes), /\p{C}| $/u);
    }),
  );
});

test("a union of prefixes contains exactly the keys that start with one of them", () => {
  fc.assert(
    fc.property(fc.array(key, { maxLength: 4 }), key, (prefixes, probe) => {
      const spans = union(prefixes.map((prefix) => decodeSpan(encodeSpan(prefixSpan(prefix)))));
      assert.equal(
        contains(spans, probe),
        prefixes.some((prefix) => probe.startsWith(prefix)),
      );
    }),
  );
});

test("a shared prefix does not end within a name", () => {
  assert.equal(sharedPrefix(["/a/b/cat", "/a/b/cow/x"]), "/a/b/");
  assert.equal(sharedPrefix(["/a/b/c", "/a/bb/c"]), "/a/");
  assert.equal(sharedPrefix(["/a/b"]), "/a/");
  assert.equal(sharedPrefix(["/a", "a"]), "");
  assert.equal(sharedPrefix([]), "");
});
