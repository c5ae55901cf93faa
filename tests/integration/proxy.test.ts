/** `etcd grpc-proxy` in front of an embedded member. */

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { utf8Bytes as bytes, utf8String } from "@etcd-ts/base";
import type { Client } from "@etcd-ts/client";
import { GrpcSession, Member, metricAt, ours, type Scope, until } from "@etcd-ts/harness";
import { ClusterService, decodeEvent, decodeKeyValue, MaintenanceService } from "@etcd-ts/proto";
import { type Embedded, startEmbedded } from "../fixtures/embedded.ts";
import { ALL, auth, connect, get, kv, lease, pair, put, watchStream } from "../fixtures/proxy-calls.ts";

const WATCHERS = "etcd_debugging_mvcc_watcher_total";

const member = await startEmbedded({ after });
const proxy = await startProxy({ after }, member);

async function startProxy(t: Scope, { clientUrl }: Embedded, ...more: string[]): Promise<Member> {
  const flags = [`--endpoints=${clientUrl}`, ...more];
  const started = await Member.create({ program: ours("etcd"), proxy: "grpc-proxy", flags });
  t.after(() => started.stop().finally(() => started.dispose()));
  return await started.start();
}

test("1,000 watchers of one key cost the member one watch", async (t) => {
  const client = connect(t, proxy);
  const streams = Array.from({ length: 100 }, () => watchStream(connect(t, proxy)));
  const tenTimes = <T>(run: () => Promise<T>) => Promise.all(Array.from({ length: 10 }, run));
  await Promise.all(streams.map(({ create }) => tenTimes(() => create("shared"))));
  await put(client, "shared");
  for (const { next } of streams)
    assert.equal((await tenTimes(next)).map(({ watchId }) => watchId).join(""), "0123456789");
  assert.equal(await proxy.metric(WATCHERS), 1);
  assert.equal(await metricAt(`${proxy.clientUrl}/proxy`, "etcd_grpc_proxy_watchers_coalescing_total"), 999);
  for (const { cancel } of streams) cancel();
  await until(async () => (await member.metric(WATCHERS)) === 0);
});

test("watchers that join during writes get each event once", async (t) => {
  const [client, direct] = [connect(t, proxy), connect(t, member)];
  const revisions = [await put(direct, "join")];
  const watchers = [];
  for (let i = 0; i < 90; i++) {
    const watch = watchStream(client);
    const startRevision = [0, revisions[0]!, revisions.at(-1)! + 2][i % 3]!;
    watchers.push({ watch, startRevision, created: watch.create("join", { startRevision }) });
    revisions.push(await put(direct, "join"));
  }
  await Promise.all(watchers.map(({ created }) => created));
  revisions.push(await put(direct, "join"));
  for (const { watch, startRevision, created } of watchers) {
    const first = startRevision || (await created).header!.revision + 1;
    assert.deepEqual(
      await watch.revisionsUpTo(revisions.at(-1)!),
      revisions.filter((it) => it >= first),
    );
  }
});

test("a client that does not read delays nobody, and misses nothing", async (t) => {
  const client = connect(t, proxy);
  const [slow, fast] = [watchStream(connect(t, proxy)), watchStream(client)];
  await Promise.all([slow.create("slow"), fast.create("slow")]);
  const revisions = [];
  for (let i = 0; i < 40; i++) {
    revisions.push(await put(client, "slow", "x".repeat(200_000)));
    await fast.next();
  }
  assert.equal(await metricAt(`${proxy.clientUrl}/proxy`, "etcd_grpc_proxy_watchers_coalescing_total"), 0);
  assert.deepEqual(await slow.revisionsUpTo(revisions.at(-1)!), revisions);
});

test("the watchers of a blocked stream share its backlog, and resume as one watch", async (t) => {
  const client = connect(t, proxy);
  const { create, next } = watchStream(connect(t, proxy));
  await Promise.all(Array.from({ length: 20 }, () => create("wide")));
  const started = () =>
    member.metric('grpc_server_started_total{grpc_method="Watch",grpc_service="etcdserverpb.Watch"');
  const before = await started();
  const revisions = [];
  for (let i = 0; i < 6; i++) revisions.push(await put(client, "wide", "x".repeat(400_000)));
  const received = Array.from({ length: 20 }, (): number[] => []);
  while (received.flat().length < 20 * revisions.length) {
    const { watchId, events } = await next();
    for (const event of events)
      received[Number(watchId)]!.push(decodeKeyValue(decodeEvent(event).kv!).modRevision);
  }
  assert.deepEqual(received, Array(20).fill(revisions));
  assert.ok((await started()) - before < 20);
});

test("watches and stalled streams do not starve other calls", async (t) => {
  const front = await startProxy(t, await startEmbedded(t, { flags: { "max-concurrent-streams": 2 } }));
  const client = connect(t, front);
  const watch = watchStream(client);
  for (const key of "ab") await watch.create(key);
  for (let i = 0; i < 8; i++) await put(client, `k${i}`, "x".repeat(1_000_000));
  const stalled = [1, 2].map(() => connect(t, front).stream(MaintenanceService.methods.snapshot));
  for (const stream of stalled) {
    stream.send({});
    stream.end();
    await stream.readable(120_000);
  }
  await put(client, "a");
  assert.deepEqual(await watch.events(), ["a="]);
});

test("watch IDs, progress requests and compactions work as on a member", async (t) => {
  const client = connect(t, proxy);
  const { send, create, next } = watchStream(client);
  assert.equal((await create("a", { watchId: 7n })).watchId, 7n);
  assert.match((await create("b", { watchId: 7n })).cancelReason, /duplicate watch ID/);
  assert.equal((await create("b")).watchId, 0n);
  const revision = await put(client, "c");
  send({ case: "progressRequest", value: {} });
  const progress = await next();
  assert.deepEqual([progress.watchId, progress.header?.revision], [-1n, revision]);
  await client.unary(kv.compact, { revision });
  await create("a", { startRevision: 1 });
  assert.equal((await next()).compactRevision, revision);
});

test("serializable reads are cached until a write or a linearizable read", async (t) => {
  const client = connect(t, proxy);
  const { id } = await client.unary(lease.leaseGrant, { ttl: 600 });
  await until(
    async () =>
      (await get(client, "cached")) === "" &&
      (await metricAt(`${proxy.clientUrl}/proxy`, "etcd_grpc_proxy_cache_hits_total")) > 0,
  );
  await put(client, "cached", "1");
  assert.equal(await get(client, "cached"), "cached=1");
  await put(connect(t, member), "cached", "2", id);
  assert.equal(pair((await client.unary(kv.range, { key: bytes("cached") })).kvs[0]), "cached=2");
  assert.equal(await get(client, "cached"), "cached=2");
  await client.unary(lease.leaseRevoke, { id });
  assert.equal(await get(client, "cached"), "");
});

test("concurrent keep-alives share renewals", async (t) => {
  const client = connect(t, proxy);
  const { id } = await client.unary(lease.leaseGrant, { ttl: 600 });
  const stream = client.stream(lease.leaseKeepAlive);
  for (let i = 0; i < 500; i++) stream.send({ id });
  stream.send({ id: 1n });
  stream.end();
  const ttls = [];
  for await (const { ttl } of stream) ttls.push(ttl);
  assert.deepEqual(ttls, [...Array(500).fill(600), 0]);
  assert.ok((await member.metric("etcd_debugging_lease_renewed_total")) < 250);
});

test("a namespace confines ranges, nested transactions, watches and the keys of leases", async (t) => {
  const [client, direct] = [connect(t, await startProxy(t, member, "--namespace=ns/")), connect(t, member)];
  const { id } = await client.unary(lease.leaseGrant, { ttl: 600 });
  const watch = watchStream(client);
  await watch.create("", { rangeEnd: ALL.rangeEnd });
  for (const outside of ["k", "ns", "ns0"]) await put(direct, outside, "outside", id);
  await put(client, "k", "v", id);
  assert.equal(await get(direct, "ns/k"), "ns/k=v");
  assert.deepEqual(await watch.events(), ["k=v"]);
  assert.deepEqual((await client.unary(kv.range, ALL)).kvs.map(pair), ["k=v"]);
  assert.deepEqual((await client.unary(kv.rangeStream, ALL)).rangeResponse?.kvs.map(pair), ["k=v"]);
  assert.deepEqual((await client.unary(lease.leaseTimeToLive, { id, keys: true })).keys.map(utf8String), [
    "k",
  ]);
  await assert.rejects(put(client, ""), /key is not provided/);
  const { responses } = await client.unary(kv.txn, {
    compare: [{ key: bytes("k"), target: 3, targetUnion: "value", value: bytes("outside") }],
    failure: [
      {
        case: "requestTxn",
        value: { success: [{ case: "requestDeleteRange", value: { ...ALL, prevKv: true } }] },
      },
    ],
  });
  assert.ok(responses[0]?.case === "responseTxn");
  const [deletion] = responses[0].value.responses;
  assert.ok(deletion?.case === "responseDeleteRange");
  assert.deepEqual(deletion.value.prevKvs.map(pair), ["k=v"]);
});

test("no response or watch reaches another user, or a user who has lost the permission", async (t) => {
  const secured = await startEmbedded(t);
  const front = await startProxy(t, secured);
  const anonymous = connect(t, front);
  for (const name of ["root", "alice", "bob"]) {
    await anonymous.unary(auth.userAdd, { name, password: name });
    await anonymous.unary(auth.roleAdd, { name });
    await anonymous.unary(auth.roleGrantPermission, { name, perm: { key: bytes(name) } });
    await anonymous.unary(auth.userGrantRole, { user: name, role: name });
  }
  const assertDenied = async (client: Client, reason: RegExp) => {
    await assert.rejects(get(client, "alice"), reason);
    assert.match((await watchStream(client).create("alice")).cancelReason, reason);
  };
  await put(anonymous, "alice", "secret");
  await watchStream(anonymous).create("alice");
  await get(anonymous, "alice");
  await anonymous.unary(auth.authEnable, {});
  await assertDenied(anonymous, /user name is empty/);

  const as = (user: string, target: { clientUrl: string } = front) =>
    connect(t, target, { credentials: { user, password: user } });
  const [alice, root] = [as("alice"), as("root", secured)];
  assert.equal((await watchStream(alice).create("alice")).canceled, false);
  for (const name of ["token", "authorization"]) {
    assert.equal(await get(anonymous, "alice", { [name]: alice.token }), "alice=secret");
    await assertDenied(anonymous, /user name is empty/);
  }
  await assertDenied(as("bob"), /permission denied/);
  await assertDenied(connect(t, front, { token: "forged.1" }), /invalid auth token/);
  await get(alice, "alice");
  await root.unary(auth.roleRevokePermission, { role: "alice", key: bytes("alice") });
  await assertDenied(alice, /permission denied/);
  await root.unary(auth.userDelete, { name: "alice" });
  await assertDenied(connect(t, front, { token: alice.token }), /invalid auth token/);
});

test("registered proxies are the member list", async (t) => {
  const proxies = await Promise.all(
    ["a:1", "b:2"].map((url) =>
      startProxy(
        t,
        member,
        "--resolver-prefix=proxies",
        "--resolver-ttl=600",
        `--advertise-client-url=${url}`,
      ),
    ),
  );
  for (const it of proxies) await it.logged("registered session with lease");
  const { members } = await connect(t, proxies[0]!).unary(ClusterService.methods.memberList, {});
  assert.deepEqual(
    members.flatMap(({ clientUrls }) => clientUrls),
    ["a:1", "b:2"],
  );
});

test("the proxy stops decoding a request that repeats a field too often", async (t) => {
  const session = new GrpcSession(proxy.clientUrl);
  t.after(() => session.close());
  const unknownFields = Buffer.alloc(1_000_000, Buffer.from([120, 0]));
  // The proxy decodes and encodes these requests, so the member never sees unknown fields.
  for (const method of ["Watch/Watch", "Lease/LeaseKeepAlive", "KV/RangeStream"]) {
    const { text } = await session.call(`/etcdserverpb.${method}`, unknownFields, { idleTimeoutMs: 30_000 });
    assert.match(decodeURIComponent(text), /too many fields/, method);
  }
});

test("logged calls have their content and errors, but no password", async (t) => {
  const front = await startProxy(t, member, "--experimental-enable-grpc-logging");
  const client = connect(t, front);
  await assert.rejects(client.unary(auth.authenticate, { name: "alice", password: "secret" }));
  await watchStream(client).create("log", { filters: [1, 1] });
  await put(client, "log");
  await front.logged('"grpc.response.error":"etcdserver: authentication is not enabled"');
  for (const json of [
    '{"name":"alice"}',
    '"filters":["NODELETE","NODELETE"]',
    '{"key":"bG9n"}',
    '"events":[',
  ])
    await front.logged(json.replaceAll('"', '\\"'));
  assert.doesNotMatch(front.log, /secret/);
});
