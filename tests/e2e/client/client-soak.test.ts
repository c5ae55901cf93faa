/**
 * The client behind a proxy that cuts, delays, half-closes and blackholes its connections, at 100
 * writes a second at most. `CLIENT_SOAK_SECONDS=600` is the long form.
 */
import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { collectGarbage } from "@etcd-ts/base";
import { RequestError } from "@etcd-ts/client";
import { type FaultyProxy, Member, until } from "@etcd-ts/harness";
import { proxied, SERVERS } from "../../fixtures/client-fixtures.ts";

const DURATION_MS = Number(process.env.CLIENT_SOAK_SECONDS ?? 6) * 1000;
const HEAP_GROWTH_BYTES_MAX = 4 * 2 ** 20;

/** Every tenth fault is an outage that can outlast a lease. */
async function injectFault(proxy: FaultyProxy, index: number): Promise<void> {
  proxy.delayMs = index % 2 === 0 ? Math.random() * 100 : 0;
  await sleep(Math.random() * 1000);
  if (index % 10 === 4) {
    proxy.mode = "reject";
    proxy.blackhole();
    await sleep(Math.random() * 5000);
    proxy.mode = "forward";
  } else if (index % 3 === 0) proxy.halfClose();
  else proxy.cut();
}

async function soak(t: TestContext, program: string): Promise<void> {
  const member = await Member.startIn(t, { program, flags: ["--grpc-keepalive-min-time=100ms"] });
  const { etcd, direct, proxy } = await proxied(t, member, {
    keepaliveIntervalMs: 1000,
    keepaliveTimeoutMs: 3000,
  });
  const counts = {
    faults: 0,
    revisions: 0,
    acknowledged: 0,
    unknown: 0,
    "not-applied": 0,
    lostLeases: 0,
    socketsMax: 0,
  };
  const heap: number[] = [];
  const stop = new AbortController();
  t.after(() => stop.abort());
  const endMs = performance.now() + DURATION_MS;
  const isRunning = () => performance.now() < endMs && !stop.signal.aborted;
  const repeat = async (pauseMs: number, step: (index: number) => Promise<unknown>) => {
    for (let index = 0; isRunning(); index++) await step(index).then(() => sleep(pauseMs));
  };
  const notApplied: string[] = [];

  const watchAll = async () => {
    for await (const { revision, events } of etcd.watch({ all: true, fromRevision: 2 })) {
      assert.equal(revision, 2 + counts.revisions++, "no revision is missed or repeated");
      const event = events[0]!;
      if (event.type === "put" && event.key.startsWith("once/")) assert.equal(event.version, 1);
      if (event.key === "end") return;
    }
    assert.fail("the watch ended early");
  };
  const writeOnce = async (index: number) => {
    try {
      await etcd.put(`once/${index}`, "", { timeoutMs: 1000 });
      counts.acknowledged++;
    } catch (error) {
      assert.ok(error instanceof RequestError);
      counts[error.outcome]++;
      if (error.outcome === "not-applied") notApplied.push(`once/${index}`);
    }
  };
  const holdLease = async () => {
    const session = await etcd.session({ ttlSeconds: 3 }).catch(() => undefined);
    if (session === undefined) return;
    while (isRunning() && (await direct.leases.get(session))) await sleep(50);
    if (!isRunning()) return await session.close();
    assert.ok(session.signal.aborted, "a lost lease has been reported");
    counts.lostLeases++;
  };
  const load = Promise.all([
    repeat(20, () => direct.put("direct", "x".repeat(100))),
    repeat(20, writeOnce),
    repeat(20, holdLease),
    repeat(0, async () => {
      await injectFault(proxy, counts.faults++);
      counts.socketsMax = Math.max(counts.socketsMax, proxy.connectionCount);
    }),
    repeat(0, async () => {
      await sleep(DURATION_MS / 10, undefined, { signal: stop.signal });
      collectGarbage();
      heap.push(process.memoryUsage().heapUsed);
    }),
  ]);
  await Promise.all([watchAll(), load.then(() => direct.put("end", ""))]);

  t.diagnostic(`${JSON.stringify(counts)}; heap MiB: ${heap.map((bytes) => (bytes / 2 ** 20).toFixed(1))}`);
  for (const key of notApplied) assert.equal(await direct.get(key), undefined);
  assert.ok(heap.at(-1)! - heap[0]! < HEAP_GROWTH_BYTES_MAX);
  await until(() => proxy.connectionCount === 1);
  await etcd.close();
  await until(() => proxy.connectionCount === 0);
}

describe("the client behind a faulty proxy", { concurrency: true }, () => {
  for (const { name, program, skip } of SERVERS)
    test(`the client survives a faulty proxy on ${name}`, { skip }, (t) => soak(t, program));
});
