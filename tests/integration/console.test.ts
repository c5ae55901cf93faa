/** The console's server in an embedded member, against forged requests. */

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { eventually, freePort, ROOT, scratch } from "@etcd-ts/harness";
import { allServices, type Method } from "@etcd-ts/proto";
import { listen, PUT, send } from "../fixtures/console-requests.ts";
import { startEmbedded } from "../fixtures/embedded.ts";

test("a member checks Host and Origin, and serves only the console's files", async (t) => {
  const { server, clientUrl: url } = await startEmbedded(t, { flags: { console: true } });
  const etcd = server.client();
  const put = (headers: Record<string, string>) => send(url, "/console/api/v3/kv/put", headers, PUT);
  for (const [headers, status] of [
    [{ host: "rebound.test" }, 421],
    [{ host: "127.0.0.1.rebound.test:2379", origin: "http://127.0.0.1.rebound.test:2379" }, 421],
    [{ origin: "http://evil.test" }, 403],
    [{ origin: "http://127.0.0.1:1" }, 403],
    [{ "sec-fetch-site": "same-site" }, 403],
  ] as const)
    assert.equal((await put(headers)).status, status, JSON.stringify(headers));
  assert.equal(await etcd.count(), 0);
  const accepted = await put({ origin: url });
  assert.deepEqual([accepted.status, accepted.headers["access-control-allow-origin"]], [200, undefined]);

  const policy = String((await send(url, "/console/")).headers["content-security-policy"]);
  assert.match(policy, /^default-src 'none'; script-src 'self';/);
  assert.doesNotMatch(policy, /unsafe/);
  for (const path of ["..%2fetcd.js", "%2e%2e/etcd.js", "index.html", "x.constructor", "api/debug/vars"])
    assert.notEqual((await send(url, `/console/${path}`)).status, 200, path);
});

test("a read-only console rejects every method but these reads, also when it would relay them", async (t) => {
  const { server, clientUrl: url } = await startEmbedded(t, { flags: { "console-read-only": true } });
  const methods = allServices.flatMap((service) => Object.values<Method>(service.methods));
  for (const headers of [{}, { "grpc-metadata-member": "http://127.0.0.1:1" }]) {
    const allowed = new Set<string>();
    for (const { name, gatewayPaths } of methods)
      for (const path of gatewayPaths) {
        // No method accepts this body, so nothing runs, and no stream stays open.
        const { text } = await send(url, `/console/api${path}`, headers, "[");
        if (!text.includes("the console is read-only")) allowed.add(name);
      }
    assert.equal(
      [...allowed].sort().join(" "),
      "AuthStatus Authenticate Clients LeaseLeases LeaseTimeToLive MemberList Prefixes Range " +
        "RoleGet RoleList Status UserGet UserList Watch",
    );
  }
  for (const path of ["v3/kv/put", "v3/kv/range/../put", "v3/kv/%70ut", "v3beta/kv/put"])
    await send(url, `/console/api/${path}`, {}, PUT);
  assert.equal(await server.client().count(), 0);
  assert.equal((await send(url, "/v3/kv/put", {}, PUT)).status, 200, "the client port is not restricted");
});

test("with the console, and only then, a browser is led to it from the root", async (t) => {
  for (const console of [true, false]) {
    const { clientUrl } = await startEmbedded(t, { flags: { console } });
    const get = async (path: string, accept: string) => {
      const { status, headers, text } = await send(clientUrl, path, { accept });
      return headers.location ?? `${status} ${text}`;
    };
    const notFound = "404 404 page not found\n";
    for (const path of ["/", "/console"])
      assert.equal(await get(path, "text/html,*/*"), console ? "/console/" : notFound);
    assert.deepEqual([await get("/", "*/*"), await get("/other", "text/html")], [notFound, notFound]);
  }
});

test("a member relays only a few requests, only to members, and only so many at a time", async (t) => {
  let reached = 0;
  const [outsider, stalled] = [await listen(t, () => {}), await listen(t, () => {})];
  outsider.server.on("connection", () => reached++);
  const peerUrls = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
  const [cluster, directory] = [peerUrls.map((url, i) => `m${i}=${url}`).join(), scratch()];
  const start = (i: number, more = {}) => {
    const flags = { console: true, "initial-cluster": cluster, "listen-peer-urls": peerUrls[i], ...more };
    return startEmbedded(t, { name: `m${i}`, dataDir: join(directory, `m${i}`), flags });
  };
  const [member, other] = await Promise.all([start(0), start(1)]);
  const { auth } = member.server.client({ timeoutMs: 120_000 });
  await auth.addUser("root", "secret");
  await auth.addRole("root");
  await auth.grantRole("root", "root");
  await auth.enable();
  const etcd = member.server.client({ credentials: { user: "root", password: "secret" } });
  const relay = (target: string, path: string, body?: string) =>
    send(member.clientUrl, `/console/api${path}`, { "grpc-metadata-member": target }, body);
  const outside = `127.0.0.1:${outsider.port}`;
  for (const target of [
    `http://${outside}`,
    `${other.clientUrl}@${outside}`,
    peerUrls[1]!,
    "unix:///run/x",
  ]) {
    assert.match((await relay(target, "/metrics")).text, /does not relay/);
    assert.match((await relay(target, "/v3/maintenance/status", "{}")).text, /does not relay/);
  }
  assert.equal(reached, 0);
  const huge = { "grpc-metadata-member": `http://${outside}`, authorization: "t".repeat(20_000) };
  assert.match((await send(member.clientUrl, "/console/api/metrics", huge)).text, /invalid auth token/);
  await eventually(async () =>
    assert.match((await relay(other.clientUrl, "/metrics")).text, /etcd_server_id/),
  );
  assert.equal((await relay(other.clientUrl, "/debug/vars")).status, 404);
  assert.equal((await relay(other.clientUrl, "/v3/kv/put", PUT)).status, 501);
  assert.match((await relay(other.clientUrl, "/v3/maintenance/defragment", "{}")).text, /user name is empty/);

  const stalledUrl = `http://127.0.0.1:${stalled.port}`;
  await other.server.kill();
  await eventually(async () =>
    assert.equal((await relay(other.clientUrl, "/metrics")).text, "connection refused\n"),
  );
  await start(1, { "advertise-client-urls": stalledUrl });
  await eventually(async () =>
    assert.ok((await etcd.members.list()).some(({ clientUrls }) => clientUrls[0] === stalledUrl)),
  );
  const flood = Array.from({ length: 40 }, () => relay(stalledUrl, "/metrics"));
  await Promise.any(flood.map(async (response) => assert.equal((await response).status, 429)));
  stalled.server.close().closeAllConnections();
  await Promise.all(flood);
});

test("the console page is smaller than 350 kB", () => {
  const directory = join(ROOT, "dist", "bin", "console");
  const total = readdirSync(directory).reduce(
    (sum, name) => sum + readFileSync(join(directory, name)).length,
    0,
  );
  assert.ok(total < 350_000, String(total));
});
