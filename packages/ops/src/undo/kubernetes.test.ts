import assert from "node:assert/strict";
import { test } from "node:test";
import { concatBytes, keyBytes } from "@etcd-ts/base";
import { bytesField, varintField } from "@etcd-ts/proto";
import { kubernetesRisks } from "./kubernetes.ts";
import type { State } from "./plan.ts";

function riskOf(value: Uint8Array | string, key = "/registry/pods/a", state: State = "pending") {
  const old = { value: typeof value === "string" ? keyBytes(value) : value, lease: 0n };
  const risks = kubernetesRisks([{ key: keyBytes(key), old, modRevision: 0, state }]);
  return Object.entries(risks).find(([, changes]) => changes.length > 0)?.[0];
}

const TIME = varintField(1, 1_800_000_000);
const TERMINATING = '{"metadata":{"deletionTimestamp":"2026-01-01T00:00:00Z"}}';

function protobuf(metadata: Uint8Array, spec: Uint8Array = new Uint8Array()): Uint8Array {
  const object = concatBytes([bytesField(1, metadata), bytesField(2, spec)]);
  return concatBytes([
    keyBytes("k8s\0"),
    bytesField(1, bytesField(2, keyBytes("Pod"))),
    bytesField(2, object),
  ]);
}

test("only the object's own deletionTimestamp counts, in JSON and in protobuf", () => {
  assert.equal(riskOf(TERMINATING), "terminating");
  assert.equal(riskOf(`{"metadata":{"deletionTimestamp":null},"spec":${TERMINATING}}`), undefined);
  assert.equal(riskOf(protobuf(concatBytes([bytesField(8, TIME), bytesField(9, TIME)]))), "terminating");
  assert.equal(riskOf(protobuf(bytesField(8, TIME), bytesField(9, TIME))), undefined);
});

test("an encrypted, CBOR or truncated object is unknown", () => {
  const truncated = [TERMINATING.slice(0, -1), protobuf(bytesField(9, TIME)).subarray(0, -3)];
  for (const value of ["k8s:enc:aescbc:v1:key1:\x01", "\xd9\xd9\xf7\xa0", ...truncated])
    assert.equal(riskOf(value), "unknown");
});

test("other keys, other programs' values and skipped keys have no risk", () => {
  assert.equal(riskOf(TERMINATING, "/app/a"), undefined);
  assert.equal(riskOf("10.0.0.1:80"), undefined);
  assert.equal(riskOf(TERMINATING, "/registry/pods/a", "changed"), undefined);
});
