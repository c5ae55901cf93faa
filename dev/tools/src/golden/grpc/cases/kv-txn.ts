/** KV.Txn: compares, branches, nesting, validation, headers of inner responses. */
import type { CaseRun } from "../../case-run.ts";
import { Grpc } from "../grpc.ts";

const put = (key: string | Buffer, value: string | Buffer = "", rest = {}) => ({
  request_put: { key, value, ...rest },
});
const get = (key: string, rest = {}) => ({ request_range: { key, ...rest } });
const del = (key: string, rest = {}) => ({ request_delete_range: { key, ...rest } });
const nested = (txn: object) => ({ request_txn: txn });

const OPEN_END = Buffer.from([0]);

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const grpc = new Grpc(t, member);
  const txn = (title: string, request?: object) => grpc.call(title, "/etcdserverpb.KV/Txn", request);
  const check = (title: string, compare: object) => txn(`compare: ${title}`, { compare: [compare].flat() });
  await grpc.quietly("/etcdserverpb.Lease/LeaseGrant", { ID: 7, TTL: 1000 });
  for (const [key, value, lease] of [
    ["a", "1", 0],
    ["b", "2", 7],
    ["a", "3", 0],
  ] as const)
    await grpc.quietly("/etcdserverpb.KV/Put", { key, value, lease });

  // Compares on key a: version 2, created at 2, modified at 4, value 3, no lease; b has lease 7; x
  // does not exist.
  for (const result of ["EQUAL", "GREATER", "LESS", "NOT_EQUAL"]) {
    await check(`VERSION ${result} 2`, { key: "a", target: "VERSION", result, version: 2 });
    await check(`CREATE ${result} 3`, { key: "a", target: "CREATE", result, create_revision: 3 });
    await check(`MOD ${result} 3`, { key: "a", target: "MOD", result, mod_revision: 3 });
    await check(`VALUE ${result} "3"`, { key: "a", target: "VALUE", result, value: "3" });
    await check(`LEASE ${result} 7`, { key: "b", target: "LEASE", result, lease: 7 });
    await check(`missing key, VERSION ${result} 0`, { key: "x", target: "VERSION", result, version: 0 });
    await check(`missing key, VALUE ${result} ""`, { key: "x", target: "VALUE", result, value: "" });
    await check(`missing key, LEASE ${result} 0`, { key: "x", target: "LEASE", result, lease: 0 });
    await check(`range [a, c), MOD ${result} 4`, {
      key: "a",
      range_end: "c",
      target: "MOD",
      result,
      mod_revision: 4,
    });
    await check(`empty range, MOD ${result} 0`, {
      key: "x",
      range_end: "z",
      target: "MOD",
      result,
      mod_revision: 0,
    });
    await check(`empty range, VALUE ${result} ""`, {
      key: "x",
      range_end: "z",
      target: "VALUE",
      result,
      value: "",
    });
  }
  await check("all keys exist", {
    key: Buffer.from([0]),
    range_end: Buffer.from([0]),
    target: "VERSION",
    result: "GREATER",
    version: 0,
  });
  await check("from a key on", {
    key: "b",
    range_end: Buffer.from([0]),
    target: "VERSION",
    result: "EQUAL",
    version: 1,
  });
  await check("range end before the key", {
    key: "b",
    range_end: "a",
    target: "VERSION",
    result: "EQUAL",
    version: 0,
  });
  await check("no union member", { key: "a", target: "VERSION", result: "EQUAL" });
  await check("no union member, GREATER", { key: "a", target: "VERSION", result: "GREATER" });
  await check("the wrong union member", { key: "a", target: "VERSION", result: "EQUAL", mod_revision: 2 });
  await check("two union members, the last wins", {
    key: "a",
    target: "VERSION",
    result: "EQUAL",
    version: 2,
    mod_revision: 4,
  });
  await check("an unknown result", { key: "a", target: "VERSION", result: 9, version: 77 });
  await check("an unknown target", { key: "a", target: 9, result: "EQUAL", version: 77 });
  await check("an unknown target, GREATER", { key: "a", target: 9, result: "GREATER", version: 77 });
  await check("negative version", { key: "a", target: "VERSION", result: "GREATER", version: -1 });
  await check("two, one fails", [
    { key: "a", target: "VERSION", version: 2 },
    { key: "a", target: "VERSION", version: 3 },
  ]);
  await check("no key", { target: "VERSION", version: 0 });

  // Execution.
  await txn("empty", {});
  await txn("one put", { success: [put("c", "1")] });
  await txn("a put with prev_kv", { success: [put("c", "2", { prev_kv: true })] });
  await txn("put, get, delete, get", {
    success: [put("d", "1"), get("d"), del("d", { prev_kv: true }), get("d")],
  });
  await txn("get before and after a put", { success: [get("c"), put("c", "3"), get("c")] });
  await txn("delete of nothing, then get", { success: [del("none"), get("c")] });
  await txn("delete of nothing after a put", { success: [put("c", "4"), del("none")] });
  await txn("reads only", { success: [get("a"), get("b", { serializable: true })], failure: [get("c")] });
  await txn("serializable reads only", { success: [get("a", { serializable: true })] });
  await txn("the failure branch", {
    compare: [{ key: "a", target: "VERSION", version: 99 }],
    success: [put("no")],
    failure: [put("yes", "1"), get("yes")],
  });
  await txn("no failure branch", {
    compare: [{ key: "a", target: "VERSION", version: 99 }],
    success: [put("no")],
  });
  await txn("overlapping deletes", {
    success: [put("e1"), put("e2"), del("a0", { range_end: "b" }), del("a", { range_end: "c" })],
  });
  await txn("several keys at one revision", { success: [put("k1", "1"), put("k2", "2"), put("k3", "3")] });
  await txn("their sub revisions do not show", { success: [get("k", { range_end: "l" })] });
  await txn("range options inside", {
    success: [
      get("k", { range_end: "l", sort_order: "DESCEND", limit: 2, keys_only: true }),
      get("k", { range_end: "l", count_only: true }),
    ],
  });
  await txn("a read at an old revision", { success: [get("c", { revision: 6 })] });
  await txn("a read at a future revision", { success: [put("f"), get("c", { revision: 999 })] });
  await txn("the put before it was not done", { success: [get("f")] });
  await txn("a read at the revision being made", { success: [put("f", "1"), get("f", { revision: 15 })] });
  for (const revision of [-1, -2]) {
    await txn(`a read at revision ${revision}`, { success: [get("c", { revision })] });
    await txn(`a put and a read at revision ${revision}`, {
      success: [put("c", "5"), get("c", { revision })],
    });
  }
  await txn("a put with an unknown lease", { success: [put("g"), put("h", "", { lease: 99 })] });
  await txn("a put with a lease", { success: [put("g", "1", { lease: 7 }), get("g")] });
  await txn("ignore_value", { success: [put("g", "", { ignore_value: true }), get("g")] });
  await txn("ignore_value on a missing key", { success: [put("none", "", { ignore_value: true })] });
  await txn("ignore_lease on a missing key", { success: [put("none", "1", { ignore_lease: true })] });
  await txn("ignore_value on a key made in this txn", {
    success: [put("new", "1"), nested({ success: [put("newer", "", { ignore_value: true })] })],
  });
  await txn("the branch that does not run may be impossible", {
    success: [put("g", "2")],
    failure: [put("none", "", { ignore_value: true }), get("g", { revision: 999 })],
  });

  // Nesting.
  await txn("a nested txn", { success: [nested({ success: [put("n1", "1"), get("n1")] }), get("n1")] });
  await txn("nested compares see the state before", {
    success: [
      put("n2", "1"),
      nested({
        compare: [{ key: "n2", target: "VERSION", version: 0 }],
        success: [put("seen", "before")],
        failure: [put("seen", "after")],
      }),
      get("seen"),
    ],
  });
  await txn("three levels", {
    success: [
      nested({ success: [nested({ success: [nested({ success: [put("deep", "1")] })] }), get("deep")] }),
    ],
  });
  await txn("a nested txn of reads", { success: [nested({ success: [get("a")] })] });
  await txn("an empty nested txn", { success: [nested({})] });
  await txn("a nested failure branch", {
    success: [nested({ compare: [{ key: "a", target: "VERSION", version: 99 }], failure: [put("n3", "1")] })],
  });
  await txn("an error in a nested txn", {
    success: [put("n4", "1"), nested({ success: [put("none", "", { lease: 99 })] })],
  });
  await txn("a nested compare without a key", { success: [nested({ compare: [{ target: "VERSION" }] })] });

  // Validation.
  await txn("an empty op", { success: [{}] });
  await txn("an empty op in the failure branch", { failure: [{}] });
  await txn("an op with an unknown member", { success: [put("v")], failure: [] });
  await txn("a put without a key", { success: [put("", "1")] });
  await txn("a get without a key", { success: [get("")] });
  await txn("a delete without a key", { success: [del("")] });
  await txn("a get with an unknown order", { success: [get("a", { sort_order: 9 })] });
  await txn("ignore_value with a value", { success: [put("a", "1", { ignore_value: true })] });
  await txn("ignore_lease with a lease", { success: [put("a", "1", { ignore_lease: true, lease: 7 })] });
  await txn("the same key put twice", { success: [put("v"), put("v")] });
  await txn("the same key put in both branches", { success: [put("v", "s")], failure: [put("v", "f")] });
  await txn("a put inside a deleted range", { success: [del("v", { range_end: "w" }), put("v1")] });
  await txn("a put before the delete of it", { success: [put("v1"), del("v", { range_end: "w" })] });
  await txn("a put and a delete of the same key", { success: [put("v"), del("v")] });
  await txn("a put below an open-ended delete", { success: [del("v", { range_end: OPEN_END }), put("u")] });
  await txn("a put next to a deleted range", { success: [del("v", { range_end: "w" }), put("w", "1")] });
  await txn("the same delete twice", { success: [del("v"), del("v")] });
  await txn("a put above and inside a nested txn", { success: [put("v"), nested({ success: [put("v")] })] });
  await txn("a put inside and then above", { success: [nested({ success: [put("v")] }), put("v")] });
  await txn("the same put in both nested branches", {
    success: [nested({ success: [put("v")], failure: [put("v")] })],
  });
  await txn("the same put in two sibling nested txns", {
    success: [nested({ success: [put("v")] }), nested({ success: [put("v")] })],
  });
  await txn("the same put in opposite branches of siblings", {
    success: [nested({ success: [put("v")] }), nested({ failure: [put("v")] })],
  });
  await txn("a nested put in a range deleted above", {
    success: [del("v", { range_end: "w" }), nested({ success: [put("v1")] })],
  });
  await txn("a put in a range deleted by an earlier sibling", {
    success: [nested({ success: [del("v", { range_end: "w" })] }), nested({ success: [put("v1")] })],
  });
  await txn("a put in a range deleted by a later sibling", {
    success: [nested({ success: [put("v1", "1")] }), nested({ success: [del("v", { range_end: "w" })] })],
  });
  await txn("128 ops", {
    success: Array.from({ length: 128 }, (_, i) => get(`k${i}`, { count_only: true })),
  });
  await txn("129 ops", { success: Array.from({ length: 129 }, (_, i) => get(`k${i}`)) });
  await txn("129 ops in the failure branch", {
    failure: Array.from({ length: 129 }, (_, i) => get(`k${i}`)),
  });
  await txn("129 compares", { compare: Array.from({ length: 129 }, (_, i) => ({ key: `k${i}` })) });
  await txn("100 compares, 100 and 100 ops", {
    compare: Array.from({ length: 100 }, (_, i) => ({ key: `q${i}` })),
    success: Array.from({ length: 100 }, () => get("a", { count_only: true })),
    failure: Array.from({ length: 100 }, () => get("a")),
  });
  await txn("127 ops and a nested one of 1", {
    success: [
      ...Array.from({ length: 126 }, () => get("a", { count_only: true })),
      nested({ success: [get("a", { count_only: true })] }),
    ],
  });
  await txn("127 ops and a nested one of 2", {
    success: [...Array.from({ length: 126 }, () => get("a")), nested({ success: [get("a"), get("a")] })],
  });
  await txn("too many ops come before an empty key", {
    compare: [{}],
    success: Array.from({ length: 129 }, () => get("")),
  });
  await txn("an empty compare key comes before an empty op", { compare: [{}], success: [{}] });
  await txn("an empty op comes before a duplicate key", { success: [put("v"), put("v"), {}] });

  // After a compaction.
  await grpc.quietly("/etcdserverpb.KV/Compact", { revision: 10 });
  for (const revision of [-1, 5, 9, 10])
    await txn(`after a compaction at 10, a read at ${revision}`, { success: [get("c", { revision })] });
  await txn("after a compaction, a put and a read at 5", {
    success: [put("c", "x"), get("c", { revision: 5 })],
  });
  await txn("a put and an open-ended delete", { success: [del("v", { range_end: OPEN_END }), put("w")] });
  grpc.close();
}
