/** What many connections that have not authenticated can do to those that have: nothing. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { after, before, type TestContext, test } from "node:test";
import { connect as connectTls } from "node:tls";
import {
  CertificateDirectory,
  Cluster,
  freePort,
  GrpcSession,
  grpcFrame,
  type Member,
  ours,
  protobuf,
  until,
} from "@etcd-ts/harness";
import { TestAuthority } from "@etcd-ts/transport/testing";
import { WebSocket } from "ws";

const CUT_OFFS = "etcd_client_memory_cut_offs_total";
const ROOT = { name: "root", password: "secret" };
const WATCH = { create_request: { key: btoa("k") } };

const authority = new TestAuthority("the authority");
const certified = { ca: authority.cert, ...authority.issue({ commonNames: ["root"] }) };
let member: Member;
let ports: Record<"client" | "tls" | "metrics" | "peer", number>;
let token: string;

const cleanUps: (() => unknown)[] = [];
after(() => Promise.all(cleanUps.map((it) => it())));

before(async () => {
  const directory = new CertificateDirectory();
  cleanUps.push(() => directory.remove());
  const flags = ["--bcrypt-cost=4", "--client-memory-megabytes=32", "--max-tls-handshake-bytes=20000"];
  const { members } = await Cluster.createIn({ after: (it) => cleanUps.push(it) }, 2, {
    program: ours("etcd"),
    flags,
  });
  member = members[0]!;
  const [client, peer] = [member.clientUrl, member.peerUrl].map((url) => Number(new URL(url).port));
  ports = { client: client!, peer: peer!, tls: await freePort(), metrics: await freePort() };
  const { cert, key } = authority.issue({ names: ["127.0.0.1"], usage: "server" });
  member.flags.push(
    `--listen-client-urls=${member.clientUrl},https://127.0.0.1:${ports.tls}`,
    `--listen-metrics-urls=http://127.0.0.1:${ports.metrics}`,
    `--cert-file=${directory.write("cert", cert)}`,
    `--key-file=${directory.write("key", key)}`,
    `--trusted-ca-file=${directory.write("ca", authority.cert)}`,
  );
  await Promise.all(members.map((it) => it.start()));
  await post("auth/user/add", ROOT);
  await post("auth/user/grant", { user: "root", role: "root" });
  await post("auth/enable", {});
  token = JSON.parse(await post("auth/authenticate", ROOT)).token;
});

async function post(path: string, request: object, headers = {}): Promise<string> {
  const response = await fetch(`${member.clientUrl}/v3/${path}`, {
    method: "POST",
    headers,
    body: JSON.stringify(request),
  });
  assert.equal(response.status, 200);
  return await response.text();
}

function send(t: TestContext, port: number, text: string): Socket {
  const socket = connect(port, "127.0.0.1").on("error", () => {});
  t.after(() => socket.destroy());
  socket.write(text);
  return socket;
}

function request(path: string, fields: string, bodyBytes: number): string {
  return `POST /v3/${path} HTTP/1.1\r\nHost: etcd\r\n${fields}Content-Length: ${bodyBytes}\r\n\r\n`;
}

test("incomplete requests on every port evict each other, and no authenticated client or peer", async (t) => {
  const sessions = [new GrpcSession(member.clientUrl), new GrpcSession(member.clientUrl)] as const;
  const withCertificate = new GrpcSession(`https://127.0.0.1:${ports.tls}`, certified);
  const [withToken, loggedIn] = sessions;
  t.after(() => [...sessions, withCertificate].map((it) => it.close()));
  await loggedIn.call(
    "/etcdserverpb.Auth/Authenticate",
    protobuf.encode("etcdserverpb.AuthenticateRequest", ROOT),
  );
  // These make the connections larger and older than any of the others.
  for (const session of [withCertificate, loggedIn])
    for (let i = 0; i < 200; i++) session.open("/etcdserverpb.Watch/Watch");
  const watch = withToken.open("/etcdserverpb.Watch/Watch", token);
  watch.write(grpcFrame(protobuf.encode("etcdserverpb.WatchRequest", { create_request: { key: "k" } })));
  const json = send(
    t,
    ports.client,
    request("watch", `Authorization: ${token}\r\n`, 1e6) + JSON.stringify(WATCH),
  );
  const webSocket = new WebSocket(`${member.clientUrl}/v3/watch`, ["Bearer", token]);
  t.after(() => webSocket.terminate());
  webSocket.on("open", () => webSocket.send(JSON.stringify(WATCH)));
  const responses = () => Promise.all([once(watch, "data"), once(json, "data"), once(webSocket, "message")]);
  await responses();
  const logStart = member.log.length;

  const head = `GET /metrics HTTP/1.1\r\nHost: etcd\r\nX: ${"x".repeat(30_000)}`;
  const anonymous = [ports.client, ports.metrics, ports.peer].flatMap((port) =>
    Array.from({ length: 300 }, () => send(t, port, head).resume()),
  );
  await until(() => anonymous.filter((socket) => socket.destroyed).length >= 100);

  await Promise.all([responses(), post("kv/put", { key: btoa("k") }, { authorization: token })]);
  assert.deepEqual([withCertificate.isClosed, loggedIn.isClosed], [false, false]);
  assert.doesNotMatch(member.log.slice(logStart), /lost TCP streaming connection/);
  assert.match(member.log, /evicted an anonymous connection","remote-host":"127.0.0.1"/);
});

for (const isAuthenticated of [true, false]) {
  const outcome = isAuthenticated ? "with a token are kept" : "without a token are evicted";
  test(`large first requests ${outcome}`, async (t) => {
    await until(async () => (await member.metric("etcd_client_memory_bytes")) < 1e6);
    const cutOffs = await member.metric(CUT_OFFS);
    const head = `${request("kv/put", isAuthenticated ? `Authorization: ${token}\r\n` : "", 2e6)}{"value":"`;
    for (let i = 0; i < 8; i++) send(t, ports.client, head + "A".repeat(1_500_000));
    const isEvicted = async () => (await member.metric(CUT_OFFS)) > cutOffs;
    await until(async () => (await member.metric("etcd_client_memory_bytes")) > 11e6 || (await isEvicted()));
    assert.equal(await isEvicted(), !isAuthenticated);
  });
}

test("large first calls with an expired token are told to log in, and keep their connections", async (t) => {
  const sessions = Array.from({ length: 20 }, () => new GrpcSession(member.clientUrl));
  t.after(() => sessions.map((it) => it.close()));
  const streams = sessions.map((it) => it.open("/etcdserverpb.KV/Put", "abcdefghijklmnop.2"));
  // No request is complete, so only an eviction can end one.
  for (const stream of streams) stream.write(grpcFrame(Buffer.alloc(1e6)).subarray(0, -1));
  const [response] = await Promise.race(streams.map((stream) => once(stream, "response")));
  assert.equal(decodeURIComponent(response["grpc-message"]), "etcdserver: invalid auth token");
  assert.ok(sessions.every(({ isClosed }) => !isClosed));
});

test("--max-tls-handshake-bytes admits a certificate with hundreds of names, and no larger one", async () => {
  const status = async (count: number) => {
    const names = Array.from({ length: count }, (_, i) => `${i}.${"a".repeat(40)}.example`);
    const tls = { ca: authority.cert, ...authority.issue({ commonNames: ["root"], names }) };
    const session = new GrpcSession(`https://127.0.0.1:${ports.tls}`, tls);
    const { code } = await session.call("/etcdserverpb.Maintenance/Status", Buffer.alloc(0), { token });
    session.close();
    return code;
  };
  assert.deepEqual([await status(300), await status(400)], [0, undefined]);
  await member.logged("handshake is longer than --max-tls-handshake-bytes (20000)");
});

test("the metrics port serves no keys, even with a token", async () => {
  for (const path of ["/v3/kv/range", "/v3/maintenance/snapshot", "/debug/vars", "/members"]) {
    const options = { method: "POST", headers: { authorization: token } };
    assert.equal((await fetch(`http://127.0.0.1:${ports.metrics}${path}`, options)).status, 404);
  }
});

test("a download of the database is logged with its address, user and certificate", async (t) => {
  const session = new GrpcSession(member.clientUrl);
  t.after(() => session.close());
  assert.equal(
    (await session.call("/etcdserverpb.Maintenance/Snapshot", Buffer.alloc(0), { token })).code,
    0,
  );
  const json = connectTls({ ...certified, host: "127.0.0.1", port: ports.tls }).resume();
  t.after(() => json.destroy());
  json.write(request("maintenance/snapshot", `Authorization: ${token}\r\n`, 0));
  const lines = () =>
    member.log.split("\n").filter((line) => line.includes("sending database snapshot to client"));
  await until(() => lines().length === 2);
  const [first, second] = lines().map((line) => JSON.parse(line));
  assert.match(first["remote-addr"], /^127\.0\.0\.1:\d+$/);
  assert.deepEqual([first.user, first["certificate-common-name"]], ["root", undefined]);
  assert.deepEqual(
    [second["remote-addr"], second.user, second["certificate-common-name"]],
    [`127.0.0.1:${json.localPort}`, "root", "root"],
  );
});
