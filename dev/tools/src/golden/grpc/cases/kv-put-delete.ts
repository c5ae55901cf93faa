/** KV.Put and KV.DeleteRange: options, leases, revisions. */
import type { CaseRun } from "../../case-run.ts";
import { Grpc } from "../grpc.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const grpc = new Grpc(t, member);
  const put = (title: string, request?: object) =>
    grpc.call(`put: ${title}`, "/etcdserverpb.KV/Put", request);
  const del = (title: string, request?: object) =>
    grpc.call(`delete: ${title}`, "/etcdserverpb.KV/DeleteRange", request);
  const range = (title: string, request?: object) => grpc.call(title, "/etcdserverpb.KV/Range", request);
  const ttl = (title: string, ID: number | string) =>
    grpc.call(title, "/etcdserverpb.Lease/LeaseTimeToLive", { ID, keys: true });
  await grpc.quietly("/etcdserverpb.Lease/LeaseGrant", { ID: 7, TTL: 1000 });
  await grpc.quietly("/etcdserverpb.Lease/LeaseGrant", { ID: 8, TTL: 1000 });

  await put("a new key", { key: "a", value: "1" });
  await put("the same again", { key: "a", value: "1" });
  await put("prev_kv of a new key", { key: "b", value: "1", prev_kv: true });
  await put("prev_kv", { key: "b", value: "2", prev_kv: true });
  await put("no key", { value: "1" });
  await put("an empty key", { key: "", value: "1" });
  await put("no value", { key: "c" });
  await range("a key without a value", { key: "c" });
  await put("a key of one zero byte", { key: Buffer.from([0]), value: "zero" });
  await put("a binary key and value", { key: Buffer.from([255, 0, 254]), value: Buffer.from([0, 255]) });
  await put("a key of 4 KiB", { key: "k".repeat(4096), value: "1" });
  await put("a lease", { key: "l", value: "1", lease: 7 });
  await put("an unknown lease", { key: "l", value: "1", lease: 99 });
  await put("a negative lease", { key: "l", value: "1", lease: -1 });
  await put("another lease", { key: "l", value: "2", lease: 8, prev_kv: true });
  await ttl("the first lease has lost its key", 7);
  await ttl("the second has it", 8);
  await put("ignore_lease keeps it", { key: "l", value: "3", ignore_lease: true, prev_kv: true });
  await range("the key has its lease", { key: "l" });
  await put("no lease takes it away", { key: "l", value: "4", prev_kv: true });
  await ttl("the second lease has lost it", 8);
  await put("ignore_value", { key: "l", ignore_value: true, prev_kv: true });
  await put("ignore_value with a lease", { key: "l", ignore_value: true, lease: 7 });
  await range("value kept, lease set", { key: "l" });
  await range("keys only shows no lease", { key: "l", keys_only: true });
  await range("keys only by value does", { key: "l", keys_only: true, sort_target: "VALUE" });
  await put("ignore_value and ignore_lease", {
    key: "l",
    ignore_value: true,
    ignore_lease: true,
    prev_kv: true,
  });
  await range("both kept", { key: "l" });
  await put("ignore_value with a value", { key: "l", value: "x", ignore_value: true });
  await put("ignore_value with an explicit empty value", { key: "l", value: "", ignore_value: true });
  await put("ignore_lease with a lease", { key: "l", value: "x", lease: 7, ignore_lease: true });
  await put("ignore_value on a missing key", { key: "none", ignore_value: true });
  await put("ignore_lease on a missing key", { key: "none", value: "x", ignore_lease: true });
  await put("ignore_value on a missing key with an unknown lease", {
    key: "none",
    ignore_value: true,
    lease: 99,
  });
  await put("every mistake at once", { value: "x", lease: 99, ignore_value: true, ignore_lease: true });
  await put("value and lease both ignored and given", {
    key: "l",
    value: "x",
    lease: 99,
    ignore_value: true,
    ignore_lease: true,
  });

  for (const key of ["d1", "d2", "d3", "d4"])
    await grpc.quietly("/etcdserverpb.KV/Put", { key, value: `v${key}`, lease: key === "d2" ? 7 : 0 });
  await del("a missing key", { key: "none" });
  await del("a missing key with prev_kv", { key: "none", prev_kv: true });
  await del("no key", {});
  await del("no key but a range end", { range_end: "z" });
  await del("one key", { key: "d1" });
  await del("it again", { key: "d1" });
  await del("prev_kv", { key: "d2", prev_kv: true });
  await ttl("the lease lost the deleted key", 7);
  await del("a range with prev_kv", { key: "d", range_end: "e", prev_kv: true });
  await del("a range that is empty", { key: "d", range_end: "e" });
  await del("range end before the key", { key: "z", range_end: "a" });
  await put("a deleted key starts again", { key: "d1", value: "new", prev_kv: true });
  await range("its revisions", { key: "d1" });
  await del("everything", { key: Buffer.from([0]), range_end: Buffer.from([0]) });
  await range("nothing is left", { key: Buffer.from([0]), range_end: Buffer.from([0]) });
  grpc.close();
}
