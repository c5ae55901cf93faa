/** Maintenance: status, hashes, snapshot, defragmentation, alarms, downgrade. */

import { createHash } from "node:crypto";
import type { CaseRun } from "../../case-run.ts";
import type { Json } from "../../mask.ts";
import type { CallOptions } from "../grpc.ts";
import { Grpc } from "../grpc.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const grpc = new Grpc(t, member);
  const maintenance = (title: string, rpc: string, request?: object, options?: CallOptions) =>
    grpc.call(title, `/etcdserverpb.Maintenance/${rpc}`, request, options);
  const kv = (title: string, rpc: string, request?: object) =>
    grpc.call(title, `/etcdserverpb.KV/${rpc}`, request);

  const status = await maintenance("status", "Status", {});
  const self = status?.header?.member_id ?? 0;
  for (const key of ["a", "b", "c"]) await grpc.quietly("/etcdserverpb.KV/Put", { key, value: key });
  await maintenance("hash", "Hash", {}, { show: { hash: true } });
  await maintenance("hash of keys", "HashKV", {});
  await maintenance("hash of keys at 3", "HashKV", { revision: 3 });
  await maintenance("hash of keys in the future", "HashKV", { revision: 99 });
  await maintenance("defragment", "Defragment", {});
  await maintenance("hash of keys after it", "HashKV", {});
  await maintenance("transfer to itself", "MoveLeader", { targetID: self });
  await maintenance("transfer to an unknown id", "MoveLeader", { targetID: 1 });
  await maintenance("transfer to nobody", "MoveLeader", {});
  await maintenance("snapshot", "Snapshot", {}, { show: { messages: describeSnapshot } });

  // Alarms.
  const alarm = (title: string, request?: object) => maintenance(title, "Alarm", request);
  await alarm("no alarms", {});
  await alarm("get of one type", { action: "GET", alarm: "NOSPACE" });
  await alarm("activate none", { action: "ACTIVATE", memberID: self });
  await alarm("deactivate what is not on", { action: "DEACTIVATE", memberID: self, alarm: "NOSPACE" });
  await alarm("activate NOSPACE", { action: "ACTIVATE", memberID: self, alarm: "NOSPACE" });
  await alarm("activate it again", { action: "ACTIVATE", memberID: self, alarm: "NOSPACE" });
  await alarm("get all", {});
  await alarm("get NOSPACE", { alarm: "NOSPACE" });
  await alarm("get CORRUPT", { alarm: "CORRUPT" });
  await alarm("get with a member id", { memberID: 1, alarm: "NOSPACE" });
  await maintenance("status with an alarm", "Status", {});
  const everyRpc = async (what: string) => {
    await kv(`put with ${what}`, "Put", { key: "a", value: "x" });
    await kv(`put without a key with ${what}`, "Put", {});
    await kv(`txn that puts with ${what}`, "Txn", { success: [{ request_put: { key: "a" } }] });
    await kv(`txn that deletes with ${what}`, "Txn", {
      success: [{ request_delete_range: { key: "nothing" } }],
    });
    await kv(`txn that reads with ${what}`, "Txn", { success: [{ request_range: { key: "a" } }] });
    await kv(`empty txn with ${what}`, "Txn", {});
    await kv(`range with ${what}`, "Range", { key: "a" });
    await kv(`serializable range with ${what}`, "Range", { key: "a", serializable: true });
    await kv(`delete with ${what}`, "DeleteRange", { key: "nothing" });
    await kv(`compact with ${what}`, "Compact", { revision: 2 });
    await grpc.call(`lease grant with ${what}`, "/etcdserverpb.Lease/LeaseGrant", { TTL: 100, ID: 5 });
    await grpc.call(`lease revoke with ${what}`, "/etcdserverpb.Lease/LeaseRevoke", { ID: 99 });
    await grpc.call(`lock with ${what}`, "/v3lockpb.Lock/Lock", { name: "l" });
    await grpc.call(`user list with ${what}`, "/etcdserverpb.Auth/UserList", {});
    await maintenance(`defragment with ${what}`, "Defragment", {});
  };
  await everyRpc("NOSPACE");
  await alarm("activate CORRUPT for the whole cluster", {
    action: "ACTIVATE",
    memberID: 0,
    alarm: "CORRUPT",
  });
  await alarm("get all", {});
  await maintenance("status with two alarms", "Status", {});
  await everyRpc("CORRUPT");
  await alarm("deactivate with the wrong member", { action: "DEACTIVATE", memberID: 1, alarm: "CORRUPT" });
  await alarm("deactivate CORRUPT", { action: "DEACTIVATE", memberID: 0, alarm: "CORRUPT" });
  await alarm("deactivate NOSPACE", { action: "DEACTIVATE", memberID: self, alarm: "NOSPACE" });
  await alarm("activate an unknown type", { action: "ACTIVATE", memberID: 3, alarm: 9 });
  await alarm("get it", {});
  await maintenance("status with it", "Status", {});
  await alarm("deactivate it", { action: "DEACTIVATE", memberID: 3, alarm: 9 });
  await kv("put goes again", "Put", { key: "a", value: "x" });

  // Downgrade.
  const downgrade = (title: string, request?: object) =>
    maintenance(`downgrade: ${title}`, "Downgrade", request);
  for (const version of [
    "",
    "x",
    "3",
    "3.6",
    "3.6.0",
    "3.6.5",
    "3.5",
    "3.7",
    "3.8",
    "2.3",
    "4.0",
    "v3.6",
    "3.6.x",
    " 3.6",
  ])
    await downgrade(`validate "${version}"`, { action: "VALIDATE", version });
  await downgrade("an unknown action", { action: 9, version: "3.6" });
  await downgrade("cancel without a job", { action: "CANCEL" });
  await downgrade("enable of a bad version", { action: "ENABLE", version: "3.5" });
  await downgrade("enable", { action: "ENABLE", version: "3.6" });
  await downgrade("enable again", { action: "ENABLE", version: "3.6" });
  await downgrade("validate during the job", { action: "VALIDATE", version: "3.6" });
  const during = await grpc.quietly("/etcdserverpb.Maintenance/Status");
  grpc.out.title("downgradeInfo during the job");
  grpc.out.line(JSON.stringify(during.message?.downgradeInfo ?? "absent"));
  await downgrade("cancel", { action: "CANCEL" });
  grpc.close();
}

// Sizes differ, the relations between them do not.
function describeSnapshot(messages: Json[]) {
  const blobs = messages.map((m) => Buffer.from(m.blob ?? "", "base64"));
  const file = Buffer.concat(blobs.slice(0, -1));
  let left = file.length;
  const consistent = messages.slice(0, -1).every((m, i) => {
    left -= blobs[i]!.length;
    return Number(m.remaining_bytes ?? 0) === left;
  });
  const sha = createHash("sha256").update(file).digest();
  return [
    `messages: ${messages.length > 1 ? "some" : messages.length}, every chunk but the last of the file is of 32768 bytes: ${blobs.slice(0, -2).every((b) => b.length === 32768)}`,
    `remaining_bytes is what is left after each chunk: ${consistent}`,
    `the last blob is the SHA-256 of the rest: ${blobs.at(-1)?.equals(sha)}, its remaining_bytes: ${messages.at(-1)?.remaining_bytes ?? "absent"}`,
    `headers: ${messages.some((m) => m.header) ? "present" : "absent"}, versions: ${[...new Set(messages.map((m) => m.version ?? "absent"))].join(", ")}`,
    `size is a whole number of pages: ${file.length % 4096 === 0}, magic: ${file.subarray(16, 20).toString("hex")}`,
  ];
}
