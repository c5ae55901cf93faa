/** Security bugs of upstream etcd at its ports, by their names, and the renewal of TLS files. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { type RequestOptions, request } from "node:https";
import { connect, type Socket } from "node:net";
import { after, test } from "node:test";
import { CertificateDirectory, freePort, Member, ours, withStartedMember } from "@etcd-ts/harness";
import { TestAuthority, type TestCertificate } from "@etcd-ts/transport/testing";
import { WebSocket } from "ws";

const directory = new CertificateDirectory();
after(() => directory.remove());
const file = (name: string, text: string) => directory.write(name, text);

/** Writes the files that the flags name. A running member then uses the new ones. */
function identityFlags(authority: TestAuthority): readonly string[] {
  const { cert, key } = authority.issue({ names: ["127.0.0.1"], usage: "server" });
  return [
    `--cert-file=${file("server.pem", cert)}`,
    `--key-file=${file("server.key", key)}`,
    `--trusted-ca-file=${file("ca.pem", authority.cert)}`,
    "--client-cert-auth=true",
  ];
}

/** Whether the server accepts an HTTP/2 connection from this client. */
function isLetIn(url: string, authority: TestAuthority, client: TestCertificate): Promise<boolean> {
  return new Promise((resolve) => {
    const session = connectHttp2(url, { ca: authority.cert, ...client });
    const end = (isIn: boolean) => {
      resolve(isIn);
      session.destroy();
    };
    session.on("remoteSettings", () => end(true)).on("error", () => end(false));
    session.on("close", () => end(false));
  });
}

/** Returns the status, or "rejected". */
function send(url: string, options: RequestOptions): Promise<number | string | undefined> {
  return new Promise((resolve) => {
    const sent = request(url, { agent: false, ...options }, (response) => {
      response.resume();
      resolve(response.statusCode);
    });
    sent.on("error", () => resolve("rejected"));
    sent.end();
  });
}

test("GHSA-3wh4-j44w-pg92: a revoked certificate is rejected by every listener for clients", async () => {
  const authority = new TestAuthority("the authority");
  const [good, bad] = [authority.issue({}), authority.issue({})];
  const revoked = file("revoked.pem", authority.revoke([]));
  const [http, metrics] = [`https://127.0.0.1:${await freePort()}`, `https://127.0.0.1:${await freePort()}`];
  const flags = [
    ...identityFlags(authority),
    `--client-crl-file=${revoked}`,
    `--listen-client-http-urls=${http}`,
    `--listen-metrics-urls=${metrics}`,
  ];
  await withStartedMember({ clientScheme: "https", flags }, async (member) => {
    const urls = [http, metrics, member.clientUrl];
    for (const url of urls) assert.equal(await isLetIn(url, authority, bad), true, url);
    file("revoked.pem", authority.revoke([bad]));
    for (const url of urls) {
      assert.equal(await isLetIn(url, authority, bad), false, url);
      assert.equal(await isLetIn(url, authority, good), true, url);
    }
    await member.logged("revoked");
  });
});

test("each client listener reloads certificates and CAs, and keeps them if the next ones are invalid", async () => {
  const [first, second] = [new TestAuthority("the first"), new TestAuthority("the second")];
  const metrics = `https://127.0.0.1:${await freePort()}`;
  const flags = [...identityFlags(first), `--listen-metrics-urls=${metrics}`];
  await withStartedMember({ clientScheme: "https", flags }, async (member) => {
    const isServedBy = async (authority: TestAuthority) => {
      const client = { ca: authority.cert, ...authority.issue({}) };
      return [await send(`${member.clientUrl}/health`, client), await send(`${metrics}/health`, client)];
    };
    assert.deepEqual(await isServedBy(first), [200, 200]);
    identityFlags(second);
    assert.deepEqual(await isServedBy(second), [200, 200]);
    assert.deepEqual(await isServedBy(first), ["rejected", "rejected"]);
    for (const name of ["server.pem", "ca.pem"]) file(name, "nonsense");
    assert.deepEqual(await isServedBy(second), [200, 200]);
    await member.logged("TLS files have changed and cannot be used");
  });
});

test("GHSA-6vch-q96h-7gc3: stalled handshakes block no other client, and time out", async () => {
  const authority = new TestAuthority("the authority");
  await withStartedMember({ clientScheme: "https", flags: identityFlags(authority) }, async (member) => {
    const port = Number(new URL(member.clientUrl).port);
    const silent: Socket[] = Array.from({ length: 50 }, () => connect(port, "127.0.0.1"));
    const closed = silent.map((socket) => once(socket.resume(), "close"));
    const options = { ca: authority.cert, ...authority.issue({}) };
    assert.equal(await send(`${member.clientUrl}/health`, options), 200);
    await Promise.all(closed);
  });
});

test("PR 21929: a WebSocket is authenticated by its bearer token, and not by an invalid one", async () => {
  const member = await Member.create({ program: ours("etcd") });
  try {
    await member.start();
    const post = async (path: string, body: object) => {
      const response = await fetch(`${member.clientUrl}/v3/auth/${path}`, {
        method: "POST",
        body: JSON.stringify(body),
      });
      return (await response.json()) as { readonly token: string };
    };
    await post("user/add", { name: "root", password: "p" });
    await post("user/grant", { user: "root", role: "root" });
    await post("enable", {});
    const { token } = await post("authenticate", { name: "root", password: "p" });
    const watch = async (shown: string) => {
      const socket = new WebSocket(`${member.clientUrl.replace("http", "ws")}/v3/watch`, ["Bearer", shown]);
      await once(socket, "open");
      socket.send('{"create_request":{"key":"YQ=="}}');
      const [line] = (await once(socket, "message")) as [Buffer];
      socket.terminate();
      return String(line);
    };
    assert.match(await watch(token), /"created":true/);
    assert.doesNotMatch(await watch(token), /canceled/);
    assert.match(await watch("abcdefghijklmnop.1"), /invalid auth token/);
  } finally {
    await member.dispose();
  }
});

test("PR 22147: the size of a peer's lease request is limited", async () => {
  const member = await Member.create({ program: ours("etcd") });
  try {
    await member.start();
    for (const path of ["/leases", "/leases/internal"]) {
      const response = await fetch(member.peerUrl + path, { method: "POST", body: "x".repeat(1_000_000) });
      assert.equal(response.status, 413, path);
    }
  } finally {
    await member.dispose();
  }
});
