/** Leases and watches of the library and etcdctl, through our gRPC proxy and upstream's. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { text } from "node:stream/consumers";
import { describe, type TestContext, test } from "node:test";
import type { Etcd } from "@etcd-ts/client";
import { LONG_TIMEOUTS, Member, mustRun, ours, runCommand, until } from "@etcd-ts/harness";
import { clientOf, SERVERS } from "../../fixtures/client-fixtures.ts";

async function leaseScenarios(t: TestContext, program: string): Promise<void> {
  const member = await Member.startIn(t, { program });
  const proxy = await Member.startIn(t, {
    program,
    proxy: "grpc-proxy",
    flags: [`--endpoints=${member.clientUrl}`],
  });
  const etcd = await clientOf(t, proxy.clientUrl);
  const flags = [...LONG_TIMEOUTS, `--endpoints=${proxy.clientUrl}`];

  await t.test("the library and etcdctl renew a lease once", async () => {
    const lease = await etcd.leases.grant(600);
    assert.deepEqual(await etcd.leases.renew(lease), lease);
    const args = [...flags, "lease", "keep-alive", "--once", lease.leaseId];
    assert.match(await mustRun(ours("etcdctl"), args), /keepalived with TTL\(600\)/);
    await etcd.leases.revoke(lease);
    await assert.rejects(etcd.leases.renew(lease), { reason: "leaseNotFound" });
  });

  await t.test("etcdctl lock stops its command and fails when its lease is revoked", async () => {
    const script = `"$0" ${flags.join(" ")} put started yes >/dev/null; exec sleep 600`;
    const args = [...flags, "lock", "--ttl=3600", "job", "--", "sh", "-c", script, ours("etcdctl")];
    const result = runCommand(ours("etcdctl"), args);
    await until(async () => (await etcd.get("started")) !== undefined);
    for await (const { leaseId } of etcd.list({ prefix: "job/" })) await etcd.leases.revoke(leaseId!);
    const { code, stderr } = await result;
    assert.deepEqual([code, stderr], [1, "Error: session expired\n"]);
  });

  await t.test("etcdctl elect fails when its key is deleted", async (t) => {
    const child = spawn(ours("etcdctl"), [...flags, "elect", "office", "me"]);
    t.after(() => child.kill());
    const result = Promise.all([once(child, "exit"), text(child.stderr)]);
    await once(child.stdout, "data");
    for await (const { key } of etcd.list({ prefix: "office/" })) await etcd.delete(key);
    const [[code], stderr] = await result;
    assert.equal(code, 1);
    assert.match(stderr, /^Error: the key office\/\w+ was deleted\n$/);
  });

  await t.test("a session outlives its TTL", () => assertSessionsLast(etcd, [etcd]));

  await t.test("sessions outlive their TTL, with and without permission on keys", async (t) => {
    const direct = await clientOf(t, member.clientUrl);
    for (const user of ["root", "guest"]) await direct.auth.addUser(user, "secret");
    await direct.auth.grantRole("root", "root");
    await direct.auth.enable();
    const clients = [];
    // Upstream's proxy renews without the caller's token, so no client can renew through it now.
    for (const { clientUrl } of program === ours("etcd") ? [member, proxy] : [member])
      for (const user of ["root", "guest"])
        clients.push(await clientOf(t, clientUrl, { credentials: { user, password: "secret" } }));
    await assertSessionsLast(clients[0]!, clients);
  });
}

async function assertSessionsLast({ leases }: Etcd, clients: readonly Etcd[]): Promise<void> {
  const sessions = await Promise.all(clients.map((client) => client.session({ ttlSeconds: 6 })));
  const longer = await leases.grant(7);
  await until(async () => (await leases.get(longer)) === undefined);
  for (const { signal } of sessions) assert.ifError(signal.reason);
  await Promise.all(sessions.map((session) => session.close()));
}

async function restoreScenario(t: TestContext, program: string): Promise<void> {
  const member = await Member.startIn(t, { program });
  const flags = [`--endpoints=${member.clientUrl}`];
  const { clientUrl } = await Member.startIn(t, { program, proxy: "grpc-proxy", flags });
  const etcd = await clientOf(t, clientUrl);
  await etcd.put("k", "rolled back");
  using cache = await etcd.cache({ prefix: "k" });
  const watch = etcd.watch({ key: "k" });
  await watch.ready;
  await Promise.all([watch.next(), etcd.put("k", "delivered")]);
  const reported = assert.rejects(watch.next(), { name: "WatchGapError", reason: "restored" });
  await member.end();
  rmSync(member.dataDir, { recursive: true });
  await member.start();
  await Promise.all([reported, until(() => cache.size === 0 && !cache.isStale)]);
}

describe("watches through the gRPC proxy", { concurrency: true }, () => {
  for (const { name, program, skip } of SERVERS)
    test(`a rollback is noticed behind the gRPC proxy of ${name}`, { skip }, (t) =>
      restoreScenario(t, program),
    );
});

describe("leases through the gRPC proxy", { concurrency: true }, () => {
  for (const { name, program, skip } of SERVERS)
    test(`leases work through the gRPC proxy of ${name}`, { skip }, (t) => leaseScenarios(t, program));
});
