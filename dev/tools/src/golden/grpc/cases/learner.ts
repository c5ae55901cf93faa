/** A running learner: what it serves, what it rejects, its promotion. */

import { setTimeout as sleep } from "node:timers/promises";
import type { CaseRun } from "../../case-run.ts";
import { Grpc } from "../grpc.ts";

const CALLS: [method: string, request: object][] = [
  ["KV/Range", { key: "a" }],
  ["KV/Range", { key: "a", serializable: true }],
  ["KV/RangeStream", { key: "a" }],
  ["KV/RangeStream", { key: "a", serializable: true }],
  ["KV/Put", { key: "a" }],
  ["KV/DeleteRange", { key: "a" }],
  ["KV/Txn", {}],
  ["KV/Txn", { success: [{ request_range: { key: "a", serializable: true } }] }],
  ["KV/Compact", { revision: 1 }],
  ["Lease/LeaseGrant", { TTL: 10 }],
  ["Lease/LeaseRevoke", { ID: 1 }],
  ["Lease/LeaseTimeToLive", { ID: 1 }],
  ["Lease/LeaseLeases", {}],
  ["Cluster/MemberList", {}],
  ["Cluster/MemberAdd", { peerURLs: ["http://127.0.0.1:1"] }],
  ["Cluster/MemberPromote", { ID: 1 }],
  ["Maintenance/Alarm", {}],
  ["Maintenance/Defragment", {}],
  ["Maintenance/Hash", {}],
  ["Maintenance/HashKV", {}],
  ["Maintenance/MoveLeader", { targetID: 1 }],
  ["Maintenance/Downgrade", { action: "VALIDATE", version: "3.6" }],
  ["Auth/AuthStatus", {}],
  ["Auth/UserList", {}],
  ["Auth/Authenticate", { name: "u", password: "p" }],
];

export default async function run(t: CaseRun) {
  const voter = await (await t.sandbox.member()).start();
  const learner = await t.sandbox.member({}, "m2");
  const one = new Grpc(t, voter);
  await one.quietly("/etcdserverpb.KV/Put", { key: "a", value: "1" });
  const added = await one.call("add a learner", "/etcdserverpb.Cluster/MemberAdd", {
    peerURLs: [learner.peerUrl],
    isLearner: true,
  });
  learner.settings["initial-cluster"] = `m1=${voter.peerUrl},m2=${learner.peerUrl}`;
  learner.settings["initial-cluster-state"] = "existing";
  await learner.start();
  const two = new Grpc(t, learner);
  await sleep(500);
  await one.call("member list", "/etcdserverpb.Cluster/MemberList", {});
  await two.call("Status", "/etcdserverpb.Maintenance/Status", {});
  for (const [method, request] of CALLS) await two.call(method, `/etcdserverpb.${method}`, request);
  for (const [method, request] of [
    ["/etcdserverpb.Watch/Watch", { create_request: { key: "a" } }],
    ["/etcdserverpb.Lease/LeaseKeepAlive", { ID: 1 }],
    ["/v3electionpb.Election/Observe", { name: "e" }],
    ["/v3lockpb.Lock/Lock", { name: "l" }],
    ["/v3electionpb.Election/Leader", { name: "e" }],
    ["/grpc.health.v1.Health/Check", {}],
  ] as const)
    await two.call(method, method, request, { timeout: "2S" });
  await two.call(
    "Snapshot",
    "/etcdserverpb.Maintenance/Snapshot",
    {},
    { show: { messages: (m) => [`${m.length > 1 ? "some" : m.length} messages`] } },
  );
  await one.call("transfer to the learner", "/etcdserverpb.Maintenance/MoveLeader", {
    targetID: added?.member?.ID ?? 0,
  });
  await one.call("promote it", "/etcdserverpb.Cluster/MemberPromote", { ID: added?.member?.ID ?? 0 });
  await sleep(6000); // until then the new voter does not count as connected, and a removal would be rejected as unhealthy
  await one.call("promote it again", "/etcdserverpb.Cluster/MemberPromote", { ID: added?.member?.ID ?? 0 });
  await two.call("it serves now", "/etcdserverpb.KV/Range", { key: "a" });
  await one.call("remove it", "/etcdserverpb.Cluster/MemberRemove", { ID: added?.member?.ID ?? 0 });
  const exit = await Promise.race([learner.process.ended, sleep(10_000)]);
  one.out.title("the removed member ends by itself");
  one.out.line(`exit code ${exit?.code}`);
  await one.call("member list after it", "/etcdserverpb.Cluster/MemberList", {});
  one.close();
  two.close();
}
