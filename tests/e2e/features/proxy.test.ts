/** `etcd gateway` and `etcd grpc-proxy` in front of real members. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { after, before, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { utf8Bytes as bytes, utf8String } from "@etcd-ts/base";
import { Client, type ClientOptions } from "@etcd-ts/client";
import {
  CertificateDirectory,
  Cluster,
  FaultyProxy,
  freePort,
  Member,
  type MemberOptions,
  ours,
  runCommand,
  upstream,
  withoutUpstream,
} from "@etcd-ts/harness";
import {
  AuthService,
  ClusterService,
  decodeEvent,
  decodeKeyValue,
  KVService,
  LeaseService,
  MaintenanceService,
  type WatchCreateRequest,
  type WatchResponse,
  WatchService,
} from "@etcd-ts/proto";
import { TestAuthority } from "@etcd-ts/transport/testing";
import { NameServer } from "../fixtures/name-server.ts";
import { withoutSandbox } from "../fixtures/sandbox.ts";

const kv = KVService.methods;
const auth = AuthService.methods;
const lease = LeaseService.methods;
const program = ours("etcd");
const WATCHERS = "etcd_debugging_mvcc_watcher_total";
const ALL = { key: bytes("\0"), rangeEnd: bytes("\0") };

const member = await Member.create({ program });
const proxy = await Member.create({
  program,
  proxy: "grpc-proxy",
  flags: [`--endpoints=${member.clientUrl}`],
});
before(() => Promise.all([member.start(), proxy.start()]));
after(() => Promise.all([member.dispose(), proxy.dispose()]));

async function start(t: TestContext, options: Partial<MemberOptions>): Promise<Member> {
  const started = await Member.create({ program, ...options });
  t.after(() => started.dispose());
  await started.start();
  return started;
}

function startProxy(t: TestContext, { clientUrl }: Member, ...flags: string[]): Promise<Member> {
  return start(t, { proxy: "grpc-proxy", flags: [`--endpoints=${clientUrl}`, ...flags] });
}

function connect(t: TestContext, { clientUrl }: Member, options: Partial<ClientOptions> = {}): Client {
  const client = new Client({ endpoints: [clientUrl], timeoutMs: 120_000, ...options });
  t.after(() => client.close());
  return client;
}

async function put(client: Client, key: string, value = "", id = 0n): Promise<number> {
  return (await client.unary(kv.put, { key: bytes(key), value: bytes(value), lease: id })).header!.revision;
}

function pair(encoded: Uint8Array | undefined): string {
  const { key, value } = decodeKeyValue(encoded!);
  return `${utf8String(key)}=${utf8String(value)}`;
}

async function get(client: Client, key: string, metadata = {}): Promise<string> {
  return (await client.unary(kv.range, { key: bytes(key), serializable: true }, { metadata })).kvs
    .map(pair)
    .join();
}

function watchStream(client: Client) {
  const stream = client.stream(WatchService.methods.watch, { timeoutMs: 240_000 });
  const responses = stream[Symbol.asyncIterator]();
  const next = async (): Promise<WatchResponse> => (await responses.next()).value;
  const create = (key: string, options: Partial<WatchCreateRequest> = {}) => {
    stream.send({ case: "createRequest", value: { key: bytes(key), ...options } });
    return next();
  };
  const events = async () => (await next()).events.map((event) => pair(decodeEvent(event).kv));
  const revisionsUpTo = async (last: number) => {
    const revisions: number[] = [];
    while (revisions.at(-1) !== last)
      for (const event of (await next()).events)
        revisions.push(decodeKeyValue(decodeEvent(event).kv!).modRevision);
    return revisions;
  };
  return { stream, next, create, events, revisionsUpTo };
}

async function metric({ clientUrl }: Member, name: string, path = "/metrics"): Promise<number> {
  const text = await (await fetch(clientUrl + path)).text();
  return Number(new RegExp(`^${name} (.*)`, "m").exec(text)![1]);
}

async function until(condition: () => Promise<boolean>): Promise<void> {
  const timeout = AbortSignal.timeout(120_000);
  while (!(await condition())) await sleep(20, undefined, { signal: timeout });
}

test("1,000 watchers of one key cost the member one watch", async (t) => {
  const client = connect(t, proxy);
  const streams = Array.from({ length: 100 }, () => watchStream(connect(t, proxy)));
  const tenTimes = <T>(run: () => Promise<T>) => Promise.all(Array.from({ length: 10 }, run));
  await Promise.all(streams.map(({ create }) => tenTimes(() => create("shared"))));
  await put(client, "shared");
  for (const { next } of streams)
    assert.equal((await tenTimes(next)).map(({ watchId }) => watchId).join(""), "0123456789");
  assert.equal(await metric(proxy, WATCHERS), 1);
  assert.equal(await metric(proxy, "etcd_grpc_proxy_watchers_coalescing_total", "/proxy/metrics"), 999);
  for (const { stream } of streams) stream.cancel();
  await until(async () => (await metric(member, WATCHERS)) === 0);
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
  assert.equal(await metric(proxy, "etcd_grpc_proxy_watchers_coalescing_total", "/proxy/metrics"), 0);
  assert.deepEqual(await slow.revisionsUpTo(revisions.at(-1)!), revisions);
});

test("the watchers of a blocked stream share its backlog, and resume as one watch", async (t) => {
  const client = connect(t, proxy);
  const { create, next } = watchStream(connect(t, proxy));
  await Promise.all(Array.from({ length: 20 }, () => create("wide")));
  const started = () =>
    metric(member, 'grpc_server_started_total{grpc_method="Watch",grpc_service="etcdserverpb.*');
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
  const front = await startProxy(t, await start(t, { flags: ["--max-concurrent-streams=2"] }));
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
  const { stream, create, next } = watchStream(client);
  assert.equal((await create("a", { watchId: 7n })).watchId, 7n);
  assert.match((await create("b", { watchId: 7n })).cancelReason, /duplicate watch ID/);
  assert.equal((await create("b")).watchId, 0n);
  const revision = await put(client, "c");
  stream.send({ case: "progressRequest", value: {} });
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
      (await metric(proxy, "etcd_grpc_proxy_cache_hits_total", "/proxy/metrics")) > 0,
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
  assert.ok((await metric(member, "etcd_debugging_lease_renewed_total")) < 250);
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
  const secured = await start(t, { flags: ["--bcrypt-cost=4"] });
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

  const as = (user: string, target = front) => connect(t, target, { credentials: { user, password: user } });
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

test("TLS works on both sides, and no certificate makes a client a user", async (t) => {
  const [authority, files] = [new TestAuthority("authority"), new CertificateDirectory()];
  t.after(() => files.remove());
  const ca = files.write("ca", authority.cert);
  const server = authority.issue({ names: ["127.0.0.1"], usage: "both" });
  const root = authority.issue({ commonNames: ["root"] });
  const revoked = authority.issue({ commonNames: ["revoked"] });
  const listen = [
    `--client-crl-file=${files.write("crl", authority.revoke([revoked]))}`,
    `--cert-file=${files.write("server.crt", server.cert)}`,
    `--key-file=${files.write("server.key", server.key)}`,
    `--trusted-ca-file=${ca}`,
  ];
  const dialAs = ({ cert, key }: typeof root) => [
    `--cert=${files.write("crt", cert)}`,
    `--key=${files.write("key", key)}`,
    `--cacert=${ca}`,
  ];
  const secured = await start(t, { clientScheme: "https", flags: [...listen, "--client-cert-auth"] });
  await assert.rejects(startProxy(t, secured, ...dialAs(root)), /cert has non empty Common Name \(root\)/);

  const metricsUrl = `http://127.0.0.1:${await freePort()}`;
  const front = await start(t, {
    proxy: "grpc-proxy",
    clientScheme: "https",
    flags: [`--endpoints=${secured.clientUrl}`, `--metrics-addr=${metricsUrl}`, ...listen, ...dialAs(server)],
  });
  const client = connect(t, front, { transport: { tls: { ca: authority.cert, ...root } } });
  await client.unary(auth.userAdd, { name: "root", options: { noPassword: true } });
  await client.unary(auth.userGrantRole, { user: "root", role: "root" });
  await client.unary(auth.authEnable, {});
  await assert.rejects(get(client, "k"), /user name is empty|permission denied/);
  assert.match(await (await fetch(`${metricsUrl}/metrics`)).text(), /etcd_server_has_leader 1/);
  await until(async () => (await fetch(`${metricsUrl}/proxy/health`)).ok);

  get(connect(t, front, { transport: { tls: { ca: authority.cert } } }), "k").catch(() => {});
  await front.logged("rejected connection");
  get(connect(t, front, { transport: { tls: { ca: authority.cert, ...revoked } } }), "k").catch(() => {});
  await front.logged(" revoked");

  dialAs(root);
  assert.equal((await fetch(`${metricsUrl}/metrics`)).status, 500);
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

test("a watch continues at a synchronized endpoint, and health follows the quorum", async (t) => {
  const cluster = await Cluster.create(3, { program });
  t.after(() => cluster.dispose());
  await cluster.start();
  const front = await startProxy(t, cluster.members[0]!, "--endpoints-auto-sync-interval=200ms", "--debug");
  for (const { clientUrl } of cluster.members) await front.logged(clientUrl);
  const client = connect(t, front);
  const watch = watchStream(client);
  await watch.create("k");
  await cluster.members[0]!.end();
  await client.persist(kv.put, { key: bytes("k") });
  assert.equal((await watch.events())[0], "k=");
  await until(async () => (await fetch(`${front.clientUrl}/health`)).ok);
  await cluster.members[1]!.end();
  assert.equal((await fetch(`${front.clientUrl}/health`)).status, 503);
});

test("calls are balanced over the endpoints that respond, and a sent write is not repeated", async (t) => {
  const other = await start(t, {});
  const link = await FaultyProxy.start(other.clientUrl);
  t.after(() => link.close());
  const front = await startProxy(t, member, `--endpoints=${link.url}`);
  const client = connect(t, front);
  const serving = () => client.unary(kv.range, { key: bytes("none") }).then(({ header }) => header!.memberId);
  const alternates = async () => new Set([await serving(), await serving()]).size === 2;
  await until(alternates);

  process.kill(other.pid, "SIGSTOP");
  const responds = () =>
    client.unary(kv.range, { key: bytes("none") }, { timeoutMs: 500 }).then(Boolean, () => false);
  await until(async () => (await Promise.all([responds(), responds()])).every(Boolean));
  process.kill(other.pid, "SIGCONT");
  await until(alternates);

  const single = connect(
    t,
    await start(t, { proxy: "grpc-proxy", flags: [`--endpoints=${link.url},${link.url}`] }),
  );
  await put(single, "once", "1");
  link.blackhole("responses");
  const lost = assert.rejects(put(single, "once", "2"), /error reading from server/);
  const direct = connect(t, other);
  await until(async () => (await get(direct, "once")) === "once=2");
  link.cut();
  await lost;
});

test("with ordering, no serializable read goes back in time", async (t) => {
  // A separate cluster stands in for a member that lags.
  const [ahead, behind] = await Promise.all([start(t, {}), start(t, {})]);
  await put(connect(t, ahead), "k", "new");
  const client = connect(
    t,
    await startProxy(t, ahead, `--endpoints=${behind.clientUrl}`, "--experimental-serializable-ordering"),
  );
  const read = () =>
    client.unary(kv.txn, { success: [{ case: "requestRange", value: { ...ALL, serializable: true } }] });
  const value = () => get(client, "k").catch(() => "unavailable");
  await until(async () => (await value()) === "k=new");
  for (let i = 0; i < 6; i++) assert.notEqual(await value(), "");
  await ahead.end();
  await until(() =>
    read().then(
      () => assert.fail("a stale read"),
      ({ message }) => /no cluster members have a revision higher/.test(message),
    ),
  );
});

test("writes revoke the keys that upstream's proxy has leased", {
  skip: withoutUpstream("etcd"),
}, async (t) => {
  const flags = [
    `--endpoints=${member.clientUrl}`,
    "--namespace=app/",
    "--experimental-leasing-prefix=leased/",
  ];
  const owner = connect(t, await start(t, { program: upstream("etcd"), proxy: "grpc-proxy", flags }));
  const [client, direct] = [connect(t, await start(t, { proxy: "grpc-proxy", flags })), connect(t, member)];
  const readAll = (from: Client) =>
    Promise.all(
      [..."abcd"].map(async (key) => (await from.unary(kv.range, { key: bytes(key) })).kvs.map(pair).join()),
    );
  for (const key of "abcd") await put(client, key, "old");
  await Promise.all([readAll(owner), readAll(client)]);
  assert.ok((await put(client, "a", "new")) > 0);
  assert.equal((await client.unary(kv.deleteRange, { key: bytes("aa"), rangeEnd: bytes("c") })).deleted, 1);
  await client.unary(kv.txn, { success: [{ case: "requestPut", value: { key: bytes("c") } }] });
  await put(direct, "app/d", "new");
  assert.deepEqual(await readAll(client), ["a=new", "", "c=", "d=new"]);
  // This stale linearizable read is why our proxy leases no keys.
  assert.deepEqual(await readAll(owner), ["a=new", "", "c=", "d=old"]);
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

test("auto-TLS, profiles and pings in both directions follow their flags", async (t) => {
  const [files, link] = [new CertificateDirectory(), await FaultyProxy.start(member.clientUrl)];
  t.after(() => [files.remove(), link.close()]);
  const front = await start(t, {
    proxy: "grpc-proxy",
    clientScheme: "https",
    flags: [
      `--endpoints=${link.url}`,
      "--auto-tls",
      `--data-dir=${files.pathOf("data")}`,
      "--enable-pprof",
      "--grpc-keepalive-interval=1s",
      "--dial-keepalive-time=10s",
      "--dial-keepalive-timeout=1s",
      "--permit-without-stream",
      "--debug",
    ],
  });
  const ca = readFileSync(files.pathOf("data/fixtures/proxy/cert.pem"));
  await get(connect(t, front, { transport: { tls: { ca } } }), "k");
  link.blackhole();
  const session = connectHttp2(front.clientUrl, { ca }).on("error", () => {});
  t.after(() => session.destroy());
  const [response] = await once(session.request({ ":path": "/debug/pprof/" }).resume(), "response");
  assert.deepEqual(
    [response[":status"], (await fetch(`${proxy.clientUrl}/debug/pprof/`)).status],
    [200, 404],
  );
  await once(session, "ping");
  await front.logged('"state":"lost"');
});

test("the TCP gateway follows the priorities and weights of SRV records", {
  skip: withoutSandbox(),
}, async (t) => {
  const [dns, files] = [new NameServer(), new CertificateDirectory()];
  const records = ["weight=3", "weight=1", "weight=9&priority=1"];
  const links = await Promise.all(records.map(() => FaultyProxy.start(member.clientUrl)));
  t.after(() => [files.remove(), [dns, ...links].map((it) => it.close())]);
  dns.services.set(
    "_etcd-client._tcp.etcd.test",
    links.map(({ url }, i) => `http://m.etcd.test:${new URL(url).port}?${records[i]}`),
  );
  const wrapper = await dns.start(files.pathOf("resolv.conf"));
  const gateway = await start(t, {
    proxy: "gateway",
    wrapper,
    flags: ["--discovery-srv=etcd.test", "--insecure-discovery"],
  });
  for (let i = 0; i < 8; i++) await get(connect(t, gateway), "k");
  assert.deepEqual(
    links.map(({ connectionCount }) => connectionCount),
    [6, 2, 0],
  );
  for (const link of links.slice(0, 2)) link.close();
  await get(connect(t, gateway), "k");
  assert.equal(links[2]!.connectionCount, 1);
});

test("the TCP gateway skips a failed endpoint, and uses it again when it is back", async (t) => {
  const late = await Member.create({ program });
  t.after(() => late.dispose());
  const gateway = await start(t, {
    proxy: "gateway",
    flags: [`--endpoints=${late.clientUrl},${member.clientUrl}`, "--retry-delay=200ms"],
  });
  await put(connect(t, gateway), "gateway", "v");
  await gateway.logged("deactivated endpoint");
  await late.start();
  await gateway.logged('"activated"');
  const values = await Promise.all([1, 2, 3, 4].map(() => get(connect(t, gateway), "gateway")));
  assert.deepEqual(new Set(values), new Set(["", "gateway=v"]));
  assert.deepEqual(await gateway.stop(), { code: null, signal: "SIGTERM" });
});

test("invalid proxy flags exit with 1", async () => {
  for (const [line, expected] of [
    ["grpc-proxy start --resolver-prefix=p", /^invalid resolver-ttl 0\n$/],
    [`grpc-proxy start --listen-addr=${new URL(member.clientUrl).host}`, /address already in use/],
    ["gateway start --endpoints=127.0.0.1:23790", /should not resolve to the gateway listen addr/],
  ] as const) {
    const { code, stderr } = await runCommand(program, line.split(" "));
    assert.match(stderr, expected);
    assert.equal(code, 1);
  }
});
