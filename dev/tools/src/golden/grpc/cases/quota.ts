/** The backend quota: what raises NOSPACE, what still works, how it is lifted. */

import { setTimeout as sleep } from "node:timers/promises";
import type { CaseRun } from "../../case-run.ts";
import { Grpc } from "../grpc.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member({ "quota-backend-bytes": 300_000 })).start();
  const grpc = new Grpc(t, member);
  grpc.show = { revision: true }; // how much fits depends on the file's layout
  const kv = (title: string, rpc: string, request?: object) =>
    grpc.call(title, `/etcdserverpb.KV/${rpc}`, request);
  const value = "x".repeat(20_000);

  const status = await grpc.call("status shows the quota", "/etcdserverpb.Maintenance/Status", {});
  await kv("a put without a key that exceeds the quota", "Put", { value: "x".repeat(400_000) });
  await kv("a put that alone exceeds the quota", "Put", { key: "huge", value: "x".repeat(400_000) });
  await grpc.call("the alarm is on", "/etcdserverpb.Maintenance/Alarm", {});
  await grpc.call("status has the error", "/etcdserverpb.Maintenance/Status", {});
  await grpc.call("lift it", "/etcdserverpb.Maintenance/Alarm", {
    action: "DEACTIVATE",
    memberID: status?.header?.member_id ?? 0,
    alarm: "NOSPACE",
  });
  await kv("a small put goes", "Put", { key: "a", value: "1" });
  for (let i = 0; i < 300; i++) {
    const { status: code } = await grpc.quietly("/etcdserverpb.KV/Put", { key: `k${i % 40}`, value });
    if (code) break;
    await sleep(20); // the size is looked at as it was at the last commit, every 100 ms
  }
  await kv("put", "Put", { key: "a", value: "2" });
  await kv("txn that puts", "Txn", { success: [{ request_put: { key: "a", value: "3" } }] });
  await kv("txn that reads", "Txn", { success: [{ request_range: { key: "a" } }] });
  await kv("txn that deletes", "Txn", { success: [{ request_delete_range: { key: "a" } }] });
  await kv("range", "Range", { key: "a" });
  await kv("delete", "DeleteRange", { key: "k0" });
  await grpc.call("lease grant", "/etcdserverpb.Lease/LeaseGrant", { TTL: 100, ID: 5 });
  await grpc.call("the alarm", "/etcdserverpb.Maintenance/Alarm", {});
  const revision =
    (await grpc.quietly("/etcdserverpb.KV/DeleteRange", { key: "k", range_end: "l" })).message?.header
      ?.revision ?? 0;
  await grpc.quietly("/etcdserverpb.KV/Compact", { revision, physical: true });
  await grpc.call("defragment", "/etcdserverpb.Maintenance/Defragment", {});
  await kv("put before the alarm is lifted", "Put", { key: "a", value: "4" });
  await grpc.call("lift the alarm", "/etcdserverpb.Maintenance/Alarm", {
    action: "DEACTIVATE",
    memberID: status?.header?.member_id ?? 0,
    alarm: "NOSPACE",
  });
  await kv("put after it", "Put", { key: "a", value: "5" });
  grpc.close();
  for (const [name, quota] of [
    ["negative", -1],
    ["zero", 0],
  ] as const) {
    const other = new Grpc(t, await (await t.sandbox.member({ "quota-backend-bytes": quota }, name)).start());
    await other.call(`status with a quota of ${quota}`, "/etcdserverpb.Maintenance/Status", {});
    other.close();
  }
}
