import assert from "node:assert/strict";
import { test } from "node:test";
import { keyBytes, utf8Bytes } from "@etcd-ts/base";
import { previewOf } from "./value-preview.ts";

test("text becomes one short line, also if the cut splits a character", () => {
  assert.deepEqual(previewOf("k", utf8Bytes('{\n  "a": "\u202e"\n}')), {
    kind: "text",
    text: '{ "a": "·" }',
  });
  assert.deepEqual(previewOf("k", utf8Bytes(`a${"键".repeat(1000)}`)), {
    kind: "text",
    text: `a${"键".repeat(79)}…`,
  });
});

test("a Kubernetes object shows only its type, and other bytes are in hex", () => {
  const secret = keyBytes("k8s\0\n\x0c\n\x02v1\x12\x06Secret\x12\x08password");
  assert.deepEqual(previewOf("k", secret), { kind: "kubernetes", text: "v1 Secret" });
  assert.equal(previewOf("k", keyBytes("k8s:enc:aescbc:v1:key:\xff")).kind, "encrypted");
  assert.deepEqual(previewOf("k", keyBytes("k8s\0\n")), { kind: "binary", text: "6b 38 73 00 0a" });
  assert.deepEqual(previewOf("k", keyBytes("a\xe9")), { kind: "binary", text: "61 e9" });
});
