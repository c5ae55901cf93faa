/**
 * KV.Range: range ends, revisions, limits, every combination of order, target and limit, revision
 * filters.
 */
import type { CaseRun } from "../../case-run.ts";
import type { CallOptions } from "../grpc.ts";
import { Grpc } from "../grpc.ts";

const RANGE = "/etcdserverpb.KV/Range";
const ALL = { key: Buffer.from([0]), range_end: Buffer.from([0]) };

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const grpc = new Grpc(t, member);
  const range = (title: string, request?: object, options?: CallOptions) =>
    grpc.call(title, RANGE, request, options);
  const put = (key: string | Buffer, value: string | Buffer) =>
    grpc.quietly("/etcdserverpb.KV/Put", { key, value });

  await range("nothing stored", ALL);
  // Versions, creation and modification order and values all sort differently from the keys.
  for (const [key, value] of [
    ["c", "9"],
    ["a", "5"],
    ["b", "7"],
    ["a", "3"],
    ["d", "1"],
    ["b", "8"],
    ["b", "2"],
    ["ab", ""],
    ["e", "4"],
  ] as const)
    await put(key!, value!);
  await grpc.quietly("/etcdserverpb.KV/DeleteRange", { key: "e" });

  await range("one key", { key: "a" });
  await range("a missing key", { key: "x" });
  await range("a deleted key", { key: "e" });
  await range("a deleted key at the revision before", { key: "e", revision: 10 });
  await range("no key", {});
  await range("no key but a range end", { range_end: "z" });
  await range("all keys", ALL);
  await range("from a key on", { key: "b", range_end: Buffer.from([0]) });
  await range("a prefix", { key: "a", range_end: "b" });
  await range("range end equal to the key", { key: "a", range_end: "a" });
  await range("range end before the key", { key: "c", range_end: "a" });
  await range("range end of two zero bytes", { key: "a", range_end: Buffer.from([0, 0]) });
  await range("range end of 0xff", { key: "a", range_end: Buffer.from([255]) });
  await range("key of one zero byte", { key: Buffer.from([0]) });
  await range("serializable", { ...ALL, serializable: true, limit: 1 });

  for (const revision of [0, 1, 2, 5, 11, 12, -1, "9223372036854775807", "-9223372036854775808"]) {
    await range(`revision ${revision}`, { key: "a", revision });
  }
  for (const limit of [1, 3, 4, 5, -1, "9223372036854775807", "-9223372036854775808"]) {
    await range(`limit ${limit}`, { ...ALL, limit, keys_only: true });
  }
  await range("limit on a single key", { key: "a", limit: 1 });
  await range("count only", { ...ALL, count_only: true });
  await range("count only with a limit", { ...ALL, count_only: true, limit: 1 });
  await range("count only with filters and order", {
    ...ALL,
    count_only: true,
    min_mod_revision: 9,
    sort_order: "DESCEND",
  });
  await range("count only at an old revision", { ...ALL, count_only: true, revision: 3 });
  await range("count only of one key", { key: "a", count_only: true });
  await range("count only of a missing key", { key: "x", count_only: true });
  await range("keys only", { ...ALL, keys_only: true });
  await range("keys only of one key", { key: "a", keys_only: true });
  await range("keys only of a missing key", { key: "x", keys_only: true });
  await range("keys only in an empty range", { key: "x", range_end: "y", keys_only: true });
  await range("keys only by value", { ...ALL, keys_only: true, sort_target: "VALUE", sort_order: "ASCEND" });
  await range("keys only at an old revision", { ...ALL, keys_only: true, revision: 5 });
  await range("keys only and count only", { ...ALL, keys_only: true, count_only: true });

  for (const sort_target of ["KEY", "VERSION", "CREATE", "MOD", "VALUE"]) {
    for (const sort_order of ["NONE", "ASCEND", "DESCEND"]) {
      for (const limit of [0, 2]) {
        for (const revision of [0, 6]) {
          await range(`${sort_target} ${sort_order} limit ${limit} revision ${revision}`, {
            ...ALL,
            sort_target,
            sort_order,
            limit,
            revision,
          });
        }
      }
    }
  }
  for (const [sort_order, sort_target] of [
    [3, 0],
    [0, 5],
    [-1, 0],
    [0, -1],
    [2147483647, 0],
  ] as const) {
    await range(`order ${sort_order} target ${sort_target}`, { ...ALL, sort_order, sort_target });
  }

  for (const filter of [
    { min_mod_revision: 5 },
    { max_mod_revision: 5 },
    { min_create_revision: 4 },
    { max_create_revision: 4 },
    { min_mod_revision: 5, max_mod_revision: 8 },
    { min_mod_revision: 8, max_mod_revision: 5 },
    { min_create_revision: 3, max_mod_revision: 8 },
    { min_mod_revision: -1 },
    { max_mod_revision: -1 },
    { max_create_revision: 1 },
  ]) {
    const name = JSON.stringify(filter);
    await range(`filter ${name}`, { ...ALL, ...filter });
    await range(`filter ${name} with limit 1`, { ...ALL, ...filter, limit: 1 });
    await range(`filter ${name} by value, descending`, {
      ...ALL,
      ...filter,
      sort_target: "VALUE",
      sort_order: "DESCEND",
    });
  }

  // Encodings that no generated client makes.
  await range("explicit default values", {
    key: "a",
    range_end: "",
    limit: 0,
    revision: 0,
    sort_order: 0,
    sort_target: 0,
    serializable: false,
  });
  await range("fields out of order", { serializable: true, key: "a" });
  await range("an unknown field", Buffer.from("0a0161a206026869", "hex"));
  await range("a field given twice", Buffer.from("0a01610a0162", "hex"));
  await range("a varint of eleven bytes", Buffer.from("18ffffffffffffffffffffff01", "hex"));
  await range("a length beyond the end", Buffer.from("0a0561", "hex"));
  await range("a field with the wrong wire type", Buffer.from("0801", "hex"));
  await range("field number zero", Buffer.from("0001", "hex"));
  grpc.close();
}
