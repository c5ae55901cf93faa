/** Flags of storage, elections and TLS, whose parts have unit tests: each one reaches its part. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { get } from "node:http";
import { test } from "node:test";
import { connect } from "node:tls";
import { Member, ours, until } from "@etcd-ts/harness";

const YEAR_MS = 365.25 * 24 * 3600 * 1000;

async function call({ clientUrl }: Member, method: "put" | "range", fields = {}): Promise<string> {
  const body = JSON.stringify({ key: "aw==", ...fields });
  return (await fetch(`${clientUrl}/v3/kv/${method}`, { method: "POST", body })).text();
}

test("--backend-batch-limit commits the backend before the batch interval ends", async (t) => {
  // Not a literal flag, because this test does not show the effect of the interval.
  const env = { ETCD_BACKEND_BATCH_INTERVAL: "1h" };
  const member = await Member.startIn(t, { program: ours("etcd"), env, flags: ["--backend-batch-limit=5"] });
  const commits = () => member.metric("etcd_disk_backend_commit_duration_seconds_count");
  const before = await commits();
  for (let puts = 0; (await commits()) < before + 3; puts++) {
    assert.ok(puts < 2000, "the backend did not commit");
    await call(member, "put");
  }
});

test("flags of certificates, ciphers, hosts, elections and compaction take effect", async (t) => {
  const flags = [
    "--peer-auto-tls",
    "--self-signed-cert-validity=3",
    "--cipher-suites=TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
    "--host-whitelist=127.0.0.1",
    "--pre-vote=false",
    "--auto-compaction-retention=100ms",
  ];
  const member = await Member.startIn(t, { program: ours("etcd"), peerScheme: "https", flags });
  const port = Number(new URL(member.peerUrl).port);
  const socket = connect({ host: "127.0.0.1", port, maxVersion: "TLSv1.2", rejectUnauthorized: false });
  await once(socket, "secureConnect");
  const { valid_from, valid_to } = socket.getPeerCertificate();
  assert.equal(Math.round((Date.parse(valid_to) - Date.parse(valid_from)) / YEAR_MS), 3);
  assert.equal(socket.getCipher().standardName, "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");
  socket.destroy();

  const [response] = await once(
    get(`${member.clientUrl}/version`, { headers: { host: "other.test" } }),
    "response",
  );
  assert.equal(response.resume().statusCode, 421);

  assert.match(member.log, /became candidate/);
  assert.doesNotMatch(member.log, /became pre-candidate/);

  await until(async () => {
    await call(member, "put");
    return (await call(member, "range", { revision: 2 })).includes("has been compacted");
  });
});
