/** Lease: grants, renewals, time to live, revocation, expiry. */

import { setTimeout as sleep } from "node:timers/promises";
import type { CaseRun } from "../../case-run.ts";
import type { CallOptions } from "../grpc.ts";
import { Grpc } from "../grpc.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const grpc = new Grpc(t, member);
  const lease = (title: string, rpc: string, request?: object, options?: CallOptions) =>
    grpc.call(title, `/etcdserverpb.Lease/Lease${rpc}`, request, options);
  const put = (key: string | Buffer, ID: number | string) =>
    grpc.quietly("/etcdserverpb.KV/Put", { key, value: "v", lease: ID });

  await lease("grant", "Grant", { TTL: 100 });
  await lease("grant with an id", "Grant", { TTL: 100, ID: 7 });
  await lease("grant with a used id", "Grant", { TTL: 100, ID: 7 });
  await lease("grant with a used id and a TTL too large", "Grant", { TTL: 9000000001, ID: 7 });
  await lease("grant nothing", "Grant", {});
  for (const [i, TTL] of [
    0,
    -1,
    1,
    2,
    3,
    "9000000000",
    "9000000001",
    "9223372036854775807",
    "-9223372036854775808",
  ].entries()) {
    await lease(`grant with a TTL of ${TTL}`, "Grant", { TTL, ID: 100 + i });
  }
  await lease("grant with a negative id", "Grant", { TTL: 100, ID: -5 });
  await lease("grant with the greatest id", "Grant", { TTL: 100, ID: "9223372036854775807" });
  await lease("grant with the least id", "Grant", { TTL: 100, ID: "-9223372036854775808" });

  await lease("time to live", "TimeToLive", { ID: 7 });
  await lease("time to live with keys, none", "TimeToLive", { ID: 7, keys: true });
  await put("k1", 7);
  await lease("time to live with a key", "TimeToLive", { ID: 7, keys: true });
  await lease("time to live of an unknown lease", "TimeToLive", { ID: 99, keys: true });
  await lease("time to live of no lease", "TimeToLive", {});
  await lease("time to live of a negative id", "TimeToLive", { ID: -5 });
  // On a busy machine, this lease has expired by now.
  await grpc.quietly("/etcdserverpb.Lease/LeaseRevoke", { ID: 100 });
  await grpc.quietly("/etcdserverpb.Lease/LeaseGrant", { ID: 100, TTL: 0 });
  await lease("time to live of the minimum", "TimeToLive", { ID: 100 });

  await lease("revoke", "Revoke", { ID: 7 });
  await grpc.call("its key is gone", "/etcdserverpb.KV/Range", { key: "k1" });
  await lease("revoke again", "Revoke", { ID: 7 });
  await lease("revoke nothing", "Revoke", {});
  await lease("revoke without keys", "Revoke", { ID: -5 });
  await lease("time to live after a revocation", "TimeToLive", { ID: -5 });
  await lease("the id can be granted again", "Grant", { TTL: 100, ID: 7 });

  // Renewal.
  const alive = grpc.open("keep-alive", "/etcdserverpb.Lease/LeaseKeepAlive");
  for (const ID of [7, 7, 99, 0, 106]) {
    alive.send({ ID });
    await alive.receive(1);
  }
  await grpc.quietly("/etcdserverpb.Lease/LeaseRevoke", { ID: 7 });
  alive.send({ ID: 7 });
  await alive.receive(1);
  alive.halfClose();
  await alive.end({ timeoutMs: 3000 });
  const several = grpc.open("keep-alive, three requests at once", "/etcdserverpb.Lease/LeaseKeepAlive");
  for (const ID of [106, 98, 106]) several.send({ ID });
  await several.receive(3);
  several.cancel();
  const none = grpc.open("keep-alive without a request", "/etcdserverpb.Lease/LeaseKeepAlive");
  none.halfClose();
  await none.end({ timeoutMs: 3000 });
  const bad = grpc.open("keep-alive, undecodable", "/etcdserverpb.Lease/LeaseKeepAlive");
  bad.send(Buffer.from("0a", "hex"));
  await bad.end({ timeoutMs: 3000 });
  const late = grpc.open("keep-alive with a deadline", "/etcdserverpb.Lease/LeaseKeepAlive", {
    timeout: "300m",
  });
  late.send({ ID: 106 });
  await late.receive(1);
  await late.end({ timeoutMs: 3000 });

  // Expiry of a lease with keys.
  await lease("grant two seconds", "Grant", { TTL: 2, ID: 500 });
  for (const key of ["x3", "x1", "x2"]) await put(key, 500);
  const watch = grpc.open(
    "expiry deletes the keys in order and in one revision",
    "/etcdserverpb.Watch/Watch",
  );
  watch.send({ create_request: { key: "x", range_end: "y" } });
  await watch.receive(2, { timeoutMs: 10_000 });
  watch.cancel();
  await lease("time to live after the expiry", "TimeToLive", { ID: 500, keys: true });
  await sleep(100);

  // The list: those with distinct expiry, soonest first.
  for (const ID of [100, 101, 102, 103, 104]) await grpc.quietly("/etcdserverpb.Lease/LeaseRevoke", { ID });
  const fresh = await (await t.sandbox.member({}, "m2")).start();
  const other = new Grpc(t, fresh, { file: "list" });
  const list = (title: string) => other.call(title, "/etcdserverpb.Lease/LeaseLeases", {});
  await list("no leases");
  for (const [ID, TTL] of [
    [1, 300],
    [2, 100],
    [3, 200],
  ] as const)
    await other.quietly("/etcdserverpb.Lease/LeaseGrant", { ID, TTL });
  await list("three leases, soonest first");
  await other.quietly("/etcdserverpb.Lease/LeaseRevoke", { ID: 3 });
  await list("one revoked");
  other.close();
  grpc.close();
}
