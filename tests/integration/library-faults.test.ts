/** The silent faults of `startEtcd` and `startCluster`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { until } from "@etcd-ts/harness";
import { library, startEmbedded } from "../fixtures/embedded.ts";

const TIMED_OUT = { reason: "timeout", outcome: "unknown" };

test("a paused leader keeps its connections, is replaced, and catches up when it resumes", async () => {
  await using cluster = await library.startCluster();
  const old = await cluster.leader();
  const states: string[] = [];
  const etcd = old.client({ onConnectionChange: ({ state }) => states.push(state) });
  const watch = etcd.watch({ key: "k" });
  await watch.ready;
  await Promise.all([cluster.leader(), old.pause(), old.pause()]);
  await assert.rejects(etcd.put("other", "", { timeoutMs: 50 }), TIMED_OUT);
  await assert.rejects(old.compact(), /is paused/);
  const next = await cluster.leader();
  assert.notEqual(next, old);
  await next.client().put("k", "v");
  assert.deepEqual(states, ["connecting", "ready"]);
  await cluster.isolate(old);
  await cluster.heal();
  await old.resume();
  assert.equal((await watch.next()).value.events[0].value, "v");
  await next.pause(); // closing must not wait for it
});

test("a paused member can be restarted, killed and closed", async (t) => {
  const { server } = await startEmbedded(t);
  await server.pause();
  await server.restart();
  await server.pause();
  await server.kill();
  await server.start();
  await server.client().session();
  await server.pause();
  await server.close();
});

const TRANSPORTS = { gRPC: {}, gateway: { channel: library.gateway() }, "in-process": { inProcess: true } };
for (const [transport, options] of Object.entries(TRANSPORTS))
  test(`an isolation and a lost response affect one ${transport} client`, async (t) => {
    const { server } = await startEmbedded(t);
    const [etcd, other] = [server.client(options), server.client(options)];
    const watch = etcd.watch({ key: "k" });
    await watch.ready;
    const lock = await etcd.lock("l");
    await server.isolate(etcd);
    let isDelivered = false;
    const change = watch.next().finally(() => {
      isDelivered = true;
    });
    const delayed = etcd.put("delayed", "");
    await other.put("k", "v");
    await server.expireLease(lock);
    await assert.rejects(etcd.put("dropped", "", { timeoutMs: 50 }), TIMED_OUT);
    assert.deepEqual(
      [isDelivered, lock.signal.aborted, await other.get("delayed")],
      [false, false, undefined],
    );
    await server.heal(etcd);
    await Promise.all([until(() => lock.signal.aborted), delayed]);
    assert.equal((await change).value.events[0].value, "v");

    await server.loseResponse(etcd);
    assert.equal(await etcd.get("dropped"), undefined);
    await assert.rejects(etcd.put("k", "", { lease: "1" }), { outcome: "not-applied" });
    await assert.rejects(etcd.put("k", "lost"), TIMED_OUT);
    assert.equal((await other.get("k"))?.value, "lost");
    await etcd.put("k", "next");
  });

test("expireLease aborts the session at once, whichever object created its client", async () => {
  await using cluster = await library.startCluster({ members: 1 });
  const member = cluster.members[0]!;
  for (const [owner, control] of [
    [cluster, member],
    [member, cluster],
  ] as const) {
    const etcd = owner.client();
    const [session, other] = [await etcd.session(), await etcd.session()];
    await control.expireLease(session);
    assert.ok(session.signal.reason instanceof library.LeaseLostError);
    assert.equal(other.signal.aborted, false);
  }
});
