/**
 * The peer port of a member without others: what it returns, and which clients it rejects, also by
 * TLS.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { Cluster, Member, ours } from "@etcd-ts/harness";
import { TestAuthority } from "@etcd-ts/transport/testing";
import { KvClient } from "../../fixtures/kv-client.ts";

test("the peer port reports versions, membership, a hash, a lease and a downgrade", async () => {
  const member = await Member.create({ program: ours("etcd") });
  try {
    await member.start();
    const send = (path: string, init: RequestInit = {}) => fetch(member.peerUrl + path, init);
    assert.deepEqual(await (await send("/version")).json(), {
      etcdserver: "3.7.1",
      etcdcluster: "3.7.0",
      storage: "3.7.0",
    });
    const members = await send("/members");
    assert.match(members.headers.get("x-etcd-cluster-id") ?? "", /^[\da-f]{1,16}$/);
    assert.match(
      await members.text(),
      new RegExp(
        `^\\[\\{"id":\\d+,"peerURLs":\\["${member.peerUrl}"\\],"name":"m1","clientURLs":\\[".*"\\]\\}\\]\n$`,
      ),
    );
    assert.equal(await (await send("/downgrade/enabled")).text(), "false");
    assert.match(await getWithBody(`${member.peerUrl}/members/hashkv`, '{"revision":0}'), /"hash":\d+/);
    const probe = (await (await send("/raft/probing")).json()) as { OK: boolean; Now: string };
    assert.ok(probe.OK && Math.abs(Date.parse(probe.Now) - Date.now()) < 60_000);
  } finally {
    await member.dispose();
  }
});

/** `fetch` sends no body with a GET. */
async function getWithBody(url: string, body: string): Promise<string> {
  const sent = httpRequest(url, { headers: { "Content-Length": body.length } }).end(body);
  const [response] = await once(sent, "response");
  return (await response.setEncoding("utf8").toArray()).join("");
}

test("a lease is renewed for another member, and its keys are reported", async () => {
  const member = await Member.create({ program: ours("etcd") });
  try {
    await member.start();
    const client = (path: string, body: object) =>
      fetch(`${member.clientUrl}${path}?encoding=utf8`, { method: "POST", body: JSON.stringify(body) });
    await client("/v3/lease/grant", { ID: 7, TTL: 600 });
    await client("/v3/kv/put", { key: "k", value: "v", lease: 7 });
    const send = async (path: string, bytes: readonly number[]) => {
      const response = await fetch(member.peerUrl + path, { method: "POST", body: new Uint8Array(bytes) });
      return {
        type: response.headers.get("content-type"),
        bytes: [...Buffer.from(await response.arrayBuffer())],
      };
    };
    // LeaseKeepAliveResponse: ID 7, TTL 600.
    assert.deepEqual(await send("/leases", [8, 7]), {
      type: "application/protobuf",
      bytes: [0x10, 7, 0x18, 0xd8, 0x04],
    });
    // LeaseInternalResponse with ID 7, a TTL slightly below the granted one, the granted one, and
    // the key.
    const { bytes } = await send("/leases/internal", [0x0a, 4, 8, 7, 0x10, 1]);
    assert.deepEqual(bytes.slice(2, 6), [0x0a, 0, 0x10, 7]);
    assert.deepEqual(bytes.slice(-6), [0x20, 0xd8, 0x04, 0x2a, 1, 0x6b]);
  } finally {
    await member.dispose();
  }
});

/** A self-signed certificate. It names an address or a host. */
function makeCertificate(dir: string, name: string, alternative: string): { cert: string; key: string } {
  const [cert, key] = [join(dir, `${name}.pem`), join(dir, `${name}.key`)];
  const words = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
  const subject = ["-subj", `/CN=${name}`, "-addext", `subjectAltName=${alternative}`, "-days", "2"];
  execFileSync("openssl", [...words, ...subject, "-keyout", key, "-out", cert], { stdio: "ignore" });
  return { cert, key };
}

function versionOver(
  url: string,
  ca: string,
  client?: { cert: string; key: string },
): Promise<number | string> {
  return new Promise((resolve) => {
    const files = client && { cert: readFileSync(client.cert), key: readFileSync(client.key) };
    request(`${url}/version`, { ca: readFileSync(ca), agent: false, ...files })
      .on("response", (response) => {
        response.resume();
        resolve(response.statusCode ?? 0);
      })
      .on("error", () => resolve("rejected"))
      .end();
  });
}

function hasOpenssl(): boolean {
  try {
    execFileSync("openssl", ["version"], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}

test("peers must present a trusted certificate that matches their address", {
  skip: !hasOpenssl() && "there is no openssl",
}, async () => {
  const dir = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
  const own = makeCertificate(dir, "own", "IP:127.0.0.1");
  const elsewhere = makeCertificate(dir, "elsewhere", "IP:192.0.2.1");
  const untrusted = makeCertificate(dir, "untrusted", "IP:127.0.0.1");
  const trusted = join(dir, "trusted.pem");
  writeFileSync(trusted, readFileSync(own.cert, "utf8") + readFileSync(elsewhere.cert, "utf8"));
  const flags = [
    `--peer-cert-file=${own.cert}`,
    `--peer-key-file=${own.key}`,
    `--peer-trusted-ca-file=${trusted}`,
    "--peer-client-cert-auth",
  ];
  const member = await Member.create({ program: ours("etcd"), flags, peerScheme: "https" });
  try {
    await member.start();
    const send = (client?: { cert: string; key: string }) => versionOver(member.peerUrl, own.cert, client);
    assert.equal(await send(own), 200);
    assert.equal(await send(), "rejected");
    assert.equal(await send(untrusted), "rejected");
    assert.equal(await send(elsewhere), "rejected");
    for (const reason of [
      "tls: client didn't provide a certificate",
      "x509: certificate signed by unknown authority",
      "x509: certificate is valid for 192.0.2.1, not 127.0.0.1",
    ])
      await member.logged(reason);
    assert.match(member.log, /"rejected connection on peer endpoint"/);
    const client = new KvClient(member.clientUrl);
    assert.equal(await client.put("clients", "are served"), 2);
    client.close();
  } finally {
    await member.dispose();
    rmSync(dir, { recursive: true });
  }
});

test("a member logs upstream's error when it dials a peer with a wrong IP SAN", async (t) => {
  const cluster = await Cluster.createIn(t, 2, { program: ours("etcd"), peerScheme: "https" });
  const authority = new TestAuthority("ca");
  const { cert, key } = authority.issue({ commonNames: ["peer"], names: ["192.0.2.1"], usage: "both" });
  for (const member of cluster.members) {
    for (const [name, pem] of Object.entries({ cert, key, "trusted-ca": authority.cert })) {
      const path = `${member.dataDir}.${name}.pem`;
      writeFileSync(path, pem);
      member.flags.push(`--peer-${name}-file=${path}`);
    }
    member.launch();
  }
  await cluster.members[0]!.logged(
    '"rtt":"0s","error":"tls: failed to verify certificate: x509: certificate is valid for 192.0.2.1, not 127.0.0.1"',
  );
});
