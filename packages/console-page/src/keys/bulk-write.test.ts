import assert from "node:assert/strict";
import { test } from "node:test";
import { keyBytes, keyString } from "@etcd-ts/base";
import { createKeyValue, encodeKeyValue, type TxnRequest, type TxnResponse } from "@etcd-ts/proto";
import { planWrites, type Step, writeSteps } from "./bulk-write.ts";
import { EVERYTHING } from "./key.ts";
import { KeyReader } from "./key-reader.ts";

const OPS_MAX = 20;
const BYTES_MAX = 1000;
const VALUE = keyBytes("v");

/** Has the keys `a/100`… at revision 1. `before` precedes each transaction within the limits. */
function storeOf(count: number, before = (_written: number) => {}) {
  const keys = new Map(Array.from({ length: count }, (_, i) => [`a/${100 + i}`, 1]));
  let revision = 1;
  async function txn(request: unknown) {
    const { compare, success, failure } = request as TxnRequest;
    const bytes = success.reduce(
      (sum, op) => sum + (op.case === "requestPut" ? op.value.value.length : 0),
      0,
    );
    if (Math.max(compare.length, success.length) > OPS_MAX)
      throw Object.assign(new Error(), { errorName: "tooManyOps" });
    if (bytes > BYTES_MAX) throw Object.assign(new Error(), { errorName: "requestTooLarge" });
    before(revision - 1);
    const succeeded = compare.every(
      ({ key, modRevision }) => (keys.get(keyString(key)) ?? 0) === modRevision,
    );
    if (succeeded) revision++;
    for (const op of succeeded ? success : [])
      if (op.case === "requestPut") keys.set(keyString(op.value.key), revision);
      else if (op.case === "requestDeleteRange") keys.delete(keyString(op.value.key));
    const responses = (succeeded ? [] : failure).map(({ value }) => {
      const { key } = value as { key: Uint8Array };
      const modRevision = keys.get(keyString(key));
      const kvs = modRevision ? [encodeKeyValue(createKeyValue({ key, modRevision, value: VALUE }))] : [];
      return { case: "responseRange", value: { kvs } };
    });
    return { succeeded, header: { revision }, responses } as TxnResponse;
  }
  const renames = [...keys.keys()].map((key) => ({
    key: key.replace("a", "b"),
    modRevision: 0,
    value: VALUE,
    source: { key, modRevision: 1, isMoved: true },
  }));
  const write = (steps: readonly Step[], skips = false, signal = new AbortController().signal) =>
    writeSteps({ txn }, steps, { skips, signal, onProgress() {} });
  return { keys, renames, write };
}

test("what fits one transaction is written entirely or not at all", async () => {
  const { keys, renames, write } = storeOf(10);
  keys.set("b/109", 2);
  assert.deepEqual([(await write(renames)).done, keys.has("a/100")], [0, true]);
  keys.delete("b/109");
  assert.deepEqual(
    (await write(renames)).writes.map(({ revision }) => revision),
    [2],
  );
});

test("a transaction that arrives twice is reported as written, and a part of it is not", async () => {
  const { keys, renames, write } = storeOf(3);
  const first = await write(renames);
  assert.deepEqual(await write(renames), first);
  keys.set("b/101", 3);
  assert.equal((await write(renames)).stop?.cause, "conflict");
  const deletions = ["b/100", "b/102"].map((key) => ({ key, modRevision: 2 }));
  await write(deletions);
  assert.deepEqual(await write(deletions), { done: 2, writes: [], conflicts: [], tooLarge: [] });
});

test("an import does not create a key that had a lease", async () => {
  const range = async () => ({ header: { revision: 1 }, kvs: [] }) as never;
  const entries = [false, true].map((wasLeased) => ({ key: String(wasLeased), value: VALUE, wasLeased }));
  const { created, leased } = await planWrites(new KeyReader({ range }, [EVERYTHING]), [EVERYTHING], entries);
  assert.deepEqual([created.map(({ key }) => key), leased.map(({ key }) => key)], [["false"], ["true"]]);
});

test("however a rename is interrupted, each key has one name, and the outcome says which", async () => {
  for (const cause of [
    "conflict",
    "cancel",
    Object.assign(new Error("lost"), { outcome: "unknown" }),
  ] as const) {
    const controller = new AbortController();
    const { keys, renames, write } = storeOf(50, (written) => {
      if (written === 1 && cause === "cancel") controller.abort();
      if (written === 2 && cause === "conflict") keys.set("a/120", 9);
      if (written === 2 && cause instanceof Error) throw cause;
    });
    const { done, stop } = await write(renames, false, controller.signal);
    assert.deepEqual(
      [done, stop],
      [16, { at: "b/116", unknownSteps: cause instanceof Error ? 8 : 0, cause }],
    );
    assert.deepEqual(
      renames.map(({ key, source }) => [keys.has(key), keys.has(source.key)]),
      renames.map((_, i) => [i < 16, i >= 16]),
    );
  }
});

test("an import skips only the keys that have changed or are too large", async () => {
  const { keys, write } = storeOf(100);
  const steps = [...keys.keys()].map((key) => ({
    key,
    modRevision: 1,
    value: new Uint8Array(key === "a/150" ? 2000 : 90),
  }));
  keys.set("a/107", -1).delete("a/199");
  const { done, conflicts, tooLarge, stop } = await write(steps.toReversed(), true);
  assert.deepEqual([done, conflicts, tooLarge, stop], [97, ["a/107", "a/199"], ["a/150"], undefined]);
  assert.deepEqual(
    [...keys].filter(([, revision]) => revision <= 1),
    [
      ["a/107", -1],
      ["a/150", 1],
    ],
  );
});
