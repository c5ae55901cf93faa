import assert from "node:assert/strict";
import { test } from "node:test";
import { keyBytes } from "@etcd-ts/base";
import { isSecret } from "./secret.ts";

test("a Secret is recognized by its key or by its type, unless it is encrypted", () => {
  for (const [key, value, expected] of [
    ["/registry/secrets/a/b", "\xd9\xd9\xf7", true],
    ["/other/b", "k8s\0\n\x0c\n\x02v1\x12\x06Secret\x12", true],
    ["/other/b", '{"kind":"Secret","apiVersion":"v1"}', true],
    ["/other/b", '{\n  "apiVersion": "v1",\n  "kind": "Secret"\n}', true],
    ["/registry/secrets/a/b", "k8s:enc:aescbc:v1:key:", false],
    ["/registry/configmaps/a/b", "k8s\0\n\x0f\n\x02v1\x12\tConfigMap", false],
    ["/other/b", '{"kind":"SecretStore"}', false],
  ] as const)
    assert.equal(isSecret(key, keyBytes(value)), expected, value);
});
