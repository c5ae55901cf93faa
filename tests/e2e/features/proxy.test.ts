/** `etcd gateway` and `etcd grpc-proxy` with TLS, DNS, failing members and upstream's proxy. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { after, before, type TestContext, test } from "node:test";
import { utf8Bytes as bytes } from "@etcd-ts/base";
import type { Client } from "@etcd-ts/client";
import {
  CertificateDirectory,
  Cluster,
  FaultyProxy,
  freePort,
  Member,
  type MemberOptions,
  NameServer,
  ours,
  runCommand,
  scrape,
  until,
  upstream,
  withoutSandbox,
  withoutUpstream,
} from "@etcd-ts/harness";
import { LeaseService } from "@etcd-ts/proto";
import { TestAuthority } from "@etcd-ts/transport/testing";
import { ALL, auth, connect, get, kv, pair, put, watchStream } from "../../fixtures/proxy-calls.ts";

const program = ours("etcd");

const member = await Member.create({ program });
const proxy = await Member.create({
  program,
  proxy: "grpc-proxy",
  flags: [`--endpoints=${member.clientUrl}`],
});
before(() => Promise.all([member.start(), proxy.start()]));
after(() => Promise.all([member.dispose(), proxy.dispose()]));

async function start(t: TestContext, options: Partial<MemberOptions>): Promise<Member> {
  return await Member.startIn(t, { program, ...options });
}

function startProxy(t: TestContext, { clientUrl }: Member, ...flags: string[]): Promise<Member> {
  return start(t, { proxy: "grpc-proxy", flags: [`--endpoints=${clientUrl}`, ...flags] });
}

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
  await assert.rejects(client.unary(LeaseService.methods.leaseGrant, { ttl: 60 }), /user name is empty/);
  assert.match(await scrape(metricsUrl), /etcd_server_has_leader 1/);
  await until(async () => (await fetch(`${metricsUrl}/proxy/health`)).ok);

  get(connect(t, front, { transport: { tls: { ca: authority.cert } } }), "k").catch(() => {});
  await front.logged("rejected connection");
  get(connect(t, front, { transport: { tls: { ca: authority.cert, ...revoked } } }), "k").catch(() => {});
  await front.logged(" revoked");

  dialAs(root);
  assert.equal((await fetch(`${metricsUrl}/metrics`)).status, 500);
});

test("a watch continues at a synchronized endpoint, and health follows the quorum", async (t) => {
  const cluster = await Cluster.startIn(t, 3, { program });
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

test("a watch leaves a frozen member when the proxy's endpoint is a load balancer", async (t) => {
  const { members } = await Cluster.startIn(t, 3, { program });
  const flags = [`--endpoints=${members.map(({ clientUrl }) => clientUrl)}`];
  const watch = watchStream(connect(t, await startProxy(t, await start(t, { proxy: "gateway", flags }))));
  await watch.create("k");
  const metrics = await Promise.all(members.map(({ clientUrl }) => scrape(clientUrl)));
  const frozen = members[metrics.findIndex((text) => /^etcd_debugging_mvcc_watcher_total 1$/m.test(text))]!;
  process.kill(frozen.pid, "SIGSTOP");
  try {
    await connect(t, members.find((it) => it !== frozen)!).persist(kv.put, { key: bytes("k") });
    assert.equal((await watch.events())[0], "k=");
  } finally {
    process.kill(frozen.pid, "SIGCONT");
  }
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
  const late = await Member.createIn(t, { program });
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
