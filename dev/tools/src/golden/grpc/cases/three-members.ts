/**
 * Three members: what leader and followers return, leader transfer, and the loss of the quorum.
 */

import { setTimeout as sleep } from "node:timers/promises";
import type { CaseRun } from "../../case-run.ts";
import { Grpc } from "../grpc.ts";

export default async function run(t: CaseRun) {
  const members = await t.sandbox.members(3);
  for (const member of members) member.launch();
  for (const member of members) await member.ready();
  const [one, two, three] = members.map((member) => new Grpc(t, member));
  const ids = [];
  for (const grpc of [one, two, three])
    ids.push((await grpc!.quietly("/etcdserverpb.Maintenance/Status")).message?.header?.member_id ?? 0);

  // m1 leads from here on.
  const leader = async () => (await one!.quietly("/etcdserverpb.Maintenance/Status")).message?.leader;
  for (let i = 0; i < 100 && (await leader()) !== ids[0]; i++) {
    for (const grpc of [two, three])
      await grpc!.quietly("/etcdserverpb.Maintenance/MoveLeader", { targetID: ids[0] });
    await sleep(100);
  }
  one!.out.title("m1 answers");
  await one!.call("status of the leader", "/etcdserverpb.Maintenance/Status");
  await two!.call("status of a follower", "/etcdserverpb.Maintenance/Status");
  await one!.call("member list", "/etcdserverpb.Cluster/MemberList", { linearizable: true });
  await two!.call("put through a follower", "/etcdserverpb.KV/Put", { key: "a", value: "1" });
  await three!.call("read through another", "/etcdserverpb.KV/Range", { key: "a" });
  await two!.call("txn through a follower", "/etcdserverpb.KV/Txn", {
    success: [{ request_put: { key: "b" } }, { request_range: { key: "b" } }],
  });
  await two!.call("lease grant through a follower", "/etcdserverpb.Lease/LeaseGrant", { ID: 7, TTL: 600 });
  await two!.quietly("/etcdserverpb.KV/Put", { key: "l", lease: 7 });
  await two!.call("time to live through a follower", "/etcdserverpb.Lease/LeaseTimeToLive", {
    ID: 7,
    keys: true,
  });
  await two!.call(
    "time to live of an unknown lease through a follower",
    "/etcdserverpb.Lease/LeaseTimeToLive",
    { ID: 99, keys: true },
  );
  const alive = two!.open("keep-alive through a follower", "/etcdserverpb.Lease/LeaseKeepAlive");
  for (const ID of [7, 99]) {
    alive.send({ ID });
    await alive.receive(1);
  }
  alive.cancel();
  await two!.call("transfer asked of a follower", "/etcdserverpb.Maintenance/MoveLeader", {
    targetID: ids[1],
  });
  await one!.call("transfer to an unknown member", "/etcdserverpb.Maintenance/MoveLeader", { targetID: 1 });
  await two!.call("promote a voter through a follower", "/etcdserverpb.Cluster/MemberPromote", {
    ID: ids[2],
  });
  await two!.call("promote an unknown member through a follower", "/etcdserverpb.Cluster/MemberPromote", {
    ID: 1,
  });
  await three!.call("hash of keys on a follower", "/etcdserverpb.Maintenance/HashKV", {});
  await one!.call("hash of keys on the leader", "/etcdserverpb.Maintenance/HashKV", {});
  await one!.call("transfer", "/etcdserverpb.Maintenance/MoveLeader", { targetID: ids[1] });
  await two!.call("the new leader", "/etcdserverpb.Maintenance/Status");
  await two!.call("transfer to itself", "/etcdserverpb.Maintenance/MoveLeader", { targetID: ids[1] });
  await two!.call("transfer back", "/etcdserverpb.Maintenance/MoveLeader", { targetID: ids[0] });
  await sleep(300);
  const lock = two!.open("a lock waits on one member", "/v3lockpb.Lock/Lock");
  await one!.quietly("/v3lockpb.Lock/Lock", { name: "l", lease: 7 });
  await one!.quietly("/etcdserverpb.Lease/LeaseGrant", { ID: 8, TTL: 600 });
  lock.send({ name: "l", lease: 8 });
  lock.halfClose();
  await two!.waitForKey("l/8");
  await three!.quietly("/v3lockpb.Lock/Unlock", { key: "l/7" });
  await lock.end();

  // One member left.
  const watch = one!.open("a watch with hasleader", "/etcdserverpb.Watch/Watch", {
    metadata: { hasleader: "true" },
  });
  watch.send({ create_request: { key: "a" } });
  await watch.receive(1);
  await Promise.all([members[1]!.stop("SIGKILL"), members[2]!.stop("SIGKILL")]);
  one!.out.title("the watch ends when the quorum is lost");
  await watch.end({ timeoutMs: 15_000 });
  await one!.call("status without a leader", "/etcdserverpb.Maintenance/Status");
  await one!.call("serializable range", "/etcdserverpb.KV/Range", { key: "a", serializable: true });
  await one!.call(
    "serializable range with hasleader",
    "/etcdserverpb.KV/Range",
    { key: "a", serializable: true },
    { metadata: { hasleader: "true" } },
  );
  await one!.call("serializable range as a stream", "/etcdserverpb.KV/RangeStream", {
    key: "a",
    serializable: true,
  });
  await one!.call("a txn without ops", "/etcdserverpb.KV/Txn", {
    compare: [{ key: "a", target: "VERSION", version: 1 }],
  });
  await one!.call("a txn of a serializable range", "/etcdserverpb.KV/Txn", {
    success: [{ request_range: { key: "a", serializable: true } }],
  });
  await one!.call("member list", "/etcdserverpb.Cluster/MemberList", {});
  await one!.call(
    "watch with hasleader",
    "/etcdserverpb.Watch/Watch",
    { create_request: { key: "a" } },
    { metadata: { hasleader: "true" } },
  );
  await one!.call(
    "keep-alive with hasleader",
    "/etcdserverpb.Lease/LeaseKeepAlive",
    { ID: 7 },
    { metadata: { hasleader: "true" } },
  );
  await one!.call(
    "snapshot with hasleader",
    "/etcdserverpb.Maintenance/Snapshot",
    {},
    {
      metadata: { hasleader: "true" },
      show: { messages: (m) => [`${m.length > 1 ? "some" : m.length} messages`] },
    },
  );
  await one!.call("hash of keys", "/etcdserverpb.Maintenance/HashKV", {});
  await one!.call(
    "compact with hasleader",
    "/etcdserverpb.KV/Compact",
    { revision: 2 },
    { metadata: { hasleader: "true" } },
  );
  const slow = (title: string, method: string, request?: object) =>
    one!.call(title, `/etcdserverpb.${method}`, request, { timeoutMs: 20_000 });
  await slow("range", "KV/Range", { key: "a" });
  await slow("put", "KV/Put", { key: "a", value: "2" });
  await slow("time to live", "Lease/LeaseTimeToLive", { ID: 7 });
  await one!.call(
    "put with a deadline of its own",
    "/etcdserverpb.KV/Put",
    { key: "a" },
    { timeout: "500m" },
  );
  await one!.call(
    "transfer",
    "/etcdserverpb.Maintenance/MoveLeader",
    { targetID: ids[1] },
    { timeout: "500m" },
  );
  for (const grpc of [one, two, three]) grpc!.close();
}
