/** `etcd gateway` and `etcd grpc-proxy` in front of real members. */
import assert from "node:assert/strict";
import { after, before, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { utf8Bytes as bytes, utf8String } from "@etcd-ts/base";
import { Client, type ClientOptions } from "@etcd-ts/client";
import {
  CertificateDirectory,
  Cluster,
  freePort,
  Member,
  type MemberOptions,
  ours,
  runCommand,
} from "@etcd-ts/harness";
import {
  AuthService,
  ClusterService,
  decodeEvent,
  decodeKeyValue,
  KVService,
  LeaseService,
  type WatchCreateRequest,
  type WatchResponse,
  WatchService,
} from "@etcd-ts/proto";
import { TestAuthority } from "@etcd-ts/tls/testing";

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

async function start(t: TestContext, options: Omit<MemberOptions, "program">): Promise<Member> {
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
  const listen = [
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

test("the gateway skips a failed endpoint, and uses it again when it is back", async (t) => {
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

test("invalid and unsupported flags exit with 1", async () => {
  for (const [line, expected] of [
    ["grpc-proxy start --resolver-prefix=p", /^invalid resolver-ttl 0\n$/],
    ["grpc-proxy start --experimental-leasing-prefix=p", /leasing-prefix is not supported/],
    [`grpc-proxy start --listen-addr=${new URL(member.clientUrl).host}`, /address already in use/],
    ["gateway start --endpoints=127.0.0.1:23790", /should not resolve to the gateway listen addr/],
  ] as const) {
    const { code, stderr } = await runCommand(program, line.split(" "));
    assert.match(stderr, expected);
    assert.equal(code, 1);
  }
});
