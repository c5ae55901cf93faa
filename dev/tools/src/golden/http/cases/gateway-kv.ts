/** KV through the JSON gateway: range, put, delete, txn, compaction. */
import type { CaseRun } from "../../case-run.ts";
import type { Body, SendOptions } from "../http.ts";
import { base64, Web } from "../http.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const web = Web.of(t, member);
  const kv = (title: string, rpc: string, body?: Body, options?: SendOptions) =>
    web.post(title, `/v3/kv/${rpc}`, body, options);

  await kv("range on an empty store", "range", { key: base64("a") });
  await kv("put", "put", { key: base64("a"), value: base64("1") });
  await kv("put again", "put", { key: base64("a"), value: base64("2") });
  await kv("put with prev_kv", "put", { key: base64("a"), value: base64("3"), prev_kv: true });
  await kv("put with prev_kv on a new key", "put", { key: base64("b"), value: base64("1"), prev_kv: true });
  await kv("put an empty value", "put", { key: base64("c") });
  await kv("put with ignore_value", "put", { key: base64("a"), ignore_value: true });
  await kv("put with ignore_value and a value", "put", {
    key: base64("a"),
    value: base64("x"),
    ignore_value: true,
  });
  await kv("put with ignore_value on a missing key", "put", { key: base64("zz"), ignore_value: true });
  await kv("put with ignore_lease", "put", { key: base64("a"), value: base64("4"), ignore_lease: true });
  await kv("put with ignore_lease and a lease", "put", { key: base64("a"), lease: "7", ignore_lease: true });
  await kv("put with an unknown lease", "put", { key: base64("a"), lease: "7" });
  await kv("put without a key", "put", { value: base64("x") });
  await kv("put binary and HTML characters", "put", {
    key: Buffer.from([0, 1, 254, 255]).toString("base64"),
    value: base64('<a href="x">&</a>'),
  });
  for (const key of ["d", "e", "f"])
    await kv(`put ${key}`, "put", { key: base64(key), value: base64(`value of ${key}`) });

  await kv("range of one key", "range", { key: base64("a") });
  await kv("range of a missing key", "range", { key: base64("zz") });
  await kv("range of a key with an empty value", "range", { key: base64("c") });
  await kv("range of a binary key", "range", { key: Buffer.from([0, 1, 254, 255]).toString("base64") });
  await kv("range without a key", "range", {});
  await kv("range of all", "range", { key: "AA==", range_end: "AA==" });
  await kv("range [a, d)", "range", { key: base64("a"), range_end: base64("d") });
  await kv("range with an end before the key", "range", { key: base64("d"), range_end: base64("a") });
  await kv("range with a limit", "range", { key: base64("a"), range_end: "AA==", limit: 2 });
  await kv("range with a negative limit", "range", { key: base64("a"), range_end: "AA==", limit: -1 });
  await kv("range in descending order", "range", {
    key: base64("a"),
    range_end: "AA==",
    sort_order: "DESCEND",
    sort_target: "KEY",
  });
  await kv("range by mod revision", "range", {
    key: base64("a"),
    range_end: "AA==",
    sort_order: "ASCEND",
    sort_target: "MOD",
    limit: 3,
  });
  await kv("range by version", "range", {
    key: base64("a"),
    range_end: "AA==",
    sort_order: "DESCEND",
    sort_target: "VERSION",
    limit: 1,
  });
  await kv("range by an unknown order", "range", { key: base64("a"), sort_order: 9 });
  await kv("range by an unknown target", "range", { key: base64("a"), sort_target: 9 });
  await kv("range keys only", "range", { key: base64("a"), range_end: "AA==", keys_only: true });
  await kv("range count only", "range", { key: base64("a"), range_end: "AA==", count_only: true });
  await kv("range count only of nothing", "range", { key: base64("zz"), count_only: true });
  await kv("range at an old revision", "range", { key: base64("a"), revision: 3 });
  await kv("range at a future revision", "range", { key: base64("a"), revision: 1000 });
  await kv("range at a negative revision", "range", { key: base64("a"), revision: -5 });
  await kv("serializable range", "range", { key: base64("a"), serializable: true });
  await kv("range by min_mod_revision", "range", {
    key: base64("a"),
    range_end: "AA==",
    min_mod_revision: 8,
  });
  await kv("range by max_create_revision", "range", {
    key: base64("a"),
    range_end: "AA==",
    max_create_revision: 5,
  });

  await kv("delete a missing key", "deleterange", { key: base64("zz") });
  await kv("delete one key", "deleterange", { key: base64("f") });
  await kv("delete a range with prev_kv", "deleterange", {
    key: base64("d"),
    range_end: base64("f"),
    prev_kv: true,
  });
  await kv("delete without a key", "deleterange", {});

  const put = (key: string, value: string) => ({ request_put: { key: base64(key), value: base64(value) } });
  const get = (key: string) => ({ request_range: { key: base64(key) } });
  await kv("txn, compare holds", "txn", {
    compare: [{ key: base64("a"), target: "VERSION", result: "GREATER", version: "1" }],
    success: [put("t", "1"), get("t"), { request_delete_range: { key: base64("b") } }],
    failure: [get("a")],
  });
  await kv("txn, compare fails", "txn", {
    compare: [{ key: base64("a"), target: "VALUE", result: "EQUAL", value: base64("nothing") }],
    success: [put("t", "2")],
    failure: [get("t"), { request_txn: { compare: [], success: [get("a")] } }],
  });
  await kv("txn with a camel-case op", "txn", {
    success: [{ requestPut: { key: base64("t"), value: base64("3"), prevKv: true } }],
  });
  await kv("empty txn", "txn", {});
  await kv("txn with an empty op", "txn", { success: [{}] });
  await kv("txn that puts a key twice", "txn", { success: [put("x", "1"), put("x", "2")] });
  await kv("txn with two ops in one", "txn", {
    success: [{ request_put: { key: base64("x") }, request_range: { key: base64("x") } }],
  });
  await kv("txn with too many ops", "txn", {
    success: Array.from({ length: 129 }, (_, i) => put(`k${i}`, "")),
  });

  await kv("compact", "compaction", { revision: 5 });
  await kv("compact the same revision again", "compaction", { revision: "5" });
  await kv("compact a future revision", "compaction", { revision: "1000" });
  await kv("compact, physical", "compaction", { revision: 6, physical: true });
  await kv("range at a compacted revision", "range", { key: base64("a"), revision: 3 });
  await kv("a value that is too large", "put", { key: base64("big"), value: base64("x".repeat(1_572_864)) });
  await kv("a value beyond the receive limit", "put", {
    key: base64("big"),
    value: base64("x".repeat(2_200_000)),
  });
}
