/** The lock and election services, with leases of the client's choice and of the server's. */

import type { CaseRun } from "../../case-run.ts";
import type { CallOptions } from "../grpc.ts";
import { Grpc } from "../grpc.ts";

export default async function run(t: CaseRun) {
  const member = await (await t.sandbox.member()).start();
  const grpc = new Grpc(t, member);
  const lock = (title: string, rpc: string, request?: object, options?: CallOptions) =>
    grpc.call(`lock: ${title}`, `/v3lockpb.Lock/${rpc}`, request, options);
  const election = (title: string, rpc: string, request?: object, options?: CallOptions) =>
    grpc.call(`election: ${title}`, `/v3electionpb.Election/${rpc}`, request, options);
  const range = (title: string, request?: object) => grpc.call(title, "/etcdserverpb.KV/Range", request);
  for (const ID of [1, 2, 3, 10]) await grpc.quietly("/etcdserverpb.Lease/LeaseGrant", { ID, TTL: 600 });
  const keyOf = (prefix: string, id: number) => `${prefix}/${id.toString(16)}`;

  await lock("take", "Lock", { name: "l", lease: 1 });
  await range("the key of the lock", { key: keyOf("l", 1) });
  await lock("take again with the same lease", "Lock", { name: "l", lease: 1 });
  await lock("wait until the deadline", "Lock", { name: "l", lease: 2 }, { timeout: "300m" });
  await grpc.waitForKey(keyOf("l", 2), false);
  await range("the waiter has left no key", { key: "l/", range_end: "l0" });
  const waiter = grpc.open("lock: wait for the owner", "/v3lockpb.Lock/Lock");
  waiter.send({ name: "l", lease: 2 });
  waiter.halfClose();
  await grpc.waitForKey(keyOf("l", 2));
  await grpc.quietly("/v3lockpb.Lock/Unlock", { key: keyOf("l", 1) });
  await waiter.end();
  await lock("release", "Unlock", { key: keyOf("l", 2) });
  await lock("release again", "Unlock", { key: keyOf("l", 2) });
  await lock("release nothing", "Unlock", {});
  await lock("an unknown lease", "Lock", { name: "l", lease: 99 });
  await lock("no name", "Lock", { lease: 3 });
  await lock("release of no name", "Unlock", { key: keyOf("", 3) });
  await lock("a lease of the server", "Lock", { name: "own" });
  await lock("a negative lease", "Lock", { name: "l", lease: -1 });
  await lock("lease id in hex", "Lock", { name: "hex", lease: 10 });
  const expired = grpc.open("lock: the owner gives its lease back", "/v3lockpb.Lock/Lock");
  expired.send({ name: "hex", lease: 2 });
  expired.halfClose();
  await grpc.waitForKey(keyOf("hex", 2));
  await grpc.quietly("/etcdserverpb.Lease/LeaseRevoke", { ID: 10 });
  await expired.end();
  const lost = grpc.open("lock: the waiter loses its own lease", "/v3lockpb.Lock/Lock");
  lost.send({ name: "hex", lease: 3 });
  lost.halfClose();
  await grpc.waitForKey(keyOf("hex", 3));
  await grpc.quietly("/etcdserverpb.Lease/LeaseRevoke", { ID: 3 });
  await grpc.quietly("/v3lockpb.Lock/Unlock", { key: keyOf("hex", 2) });
  await lost.end({ timeoutMs: 3000 });

  await election("no leader", "Leader", { name: "e" });
  await election("no name", "Leader", {});
  const first = await election("campaign", "Campaign", { name: "e", lease: 1, value: "one" });
  const key = { name: "e", key: keyOf("e", 1), rev: first?.leader?.rev ?? 0, lease: 1 };
  await election("leader", "Leader", { name: "e" });
  await election("campaign again with the same value", "Campaign", { name: "e", lease: 1, value: "one" });
  await election("campaign again with another value", "Campaign", { name: "e", lease: 1, value: "uno" });
  await election("proclaim", "Proclaim", { leader: key, value: "eins" });
  await election("leader after it", "Leader", { name: "e" });
  await election("proclaim with a wrong revision", "Proclaim", { leader: { ...key, rev: 1 }, value: "x" });
  await election("proclaim with a wrong lease", "Proclaim", { leader: { ...key, lease: 99 }, value: "x" });
  await election("proclaim without a leader", "Proclaim", { value: "x" });
  await election("proclaim with an empty leader", "Proclaim", { leader: {}, value: "x" });
  await election(
    "campaign until the deadline",
    "Campaign",
    { name: "e", lease: 2, value: "two" },
    { timeout: "300m" },
  );
  await grpc.waitForKey(keyOf("e", 2), false);
  await range("the candidate has left no key", { key: "e/", range_end: "e0" });
  await election("campaign with an unknown lease", "Campaign", { name: "e", lease: 99, value: "x" });
  await election("campaign without a lease", "Campaign", { name: "mine", value: "x" });
  await election("campaign without anything", "Campaign", {});

  const observer = grpc.open("election: observe", "/v3electionpb.Election/Observe");
  observer.send({ name: "e" });
  observer.halfClose();
  await observer.receive(1);
  await grpc.quietly("/v3electionpb.Election/Proclaim", { leader: key, value: "zwei" });
  await observer.receive(1);
  const second = grpc.open("election: a second candidate waits", "/v3electionpb.Election/Campaign");
  second.send({ name: "e", lease: 2, value: "two" });
  second.halfClose();
  await grpc.waitForKey(keyOf("e", 2));
  await grpc.quietly("/v3electionpb.Election/Resign", { leader: key });
  await second.end();
  grpc.out.title("election: the observer sees the new leader");
  await observer.receive(1);
  observer.cancel();
  await election("resign with a key that is gone", "Resign", { leader: key });
  await election("resign without a leader", "Resign", {});
  await election("resign with an empty leader", "Resign", { leader: {} });
  const none = grpc.open("election: observe before any candidate", "/v3electionpb.Election/Observe");
  none.send({ name: "later" });
  none.halfClose();
  await none.silence();
  await grpc.quietly("/v3electionpb.Election/Campaign", { name: "later", lease: 1, value: "at last" });
  await none.receive(1);
  await grpc.quietly("/etcdserverpb.Lease/LeaseRevoke", { ID: 1 });
  await none.silence();
  none.cancel();
  grpc.close();
}
