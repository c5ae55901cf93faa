import assert from "node:assert/strict";
import { test } from "node:test";
import { DeadlineHeap, keyBytes } from "@etcd-ts/base";
import { ERRORS } from "@etcd-ts/proto";
import type { Lease, LeaseRecord } from "./lease.ts";
import { Lessor, type LessorOptions } from "./lessor.ts";

class StoredLeases {
  readonly records = new Map<bigint, LeaseRecord>();
  putLease(record: LeaseRecord): void {
    this.records.set(record.id, record);
  }
  deleteLease(id: bigint): void {
    this.records.delete(id);
  }
}

function lessorWith(options: Partial<LessorOptions> = {}): { lessor: Lessor; stored: StoredLeases } {
  const stored = new StoredLeases();
  const lessor = new Lessor(stored, {
    ttlSecondsMin: 2,
    requestTimeoutMs: 7000,
    checkpointIntervalMs: undefined,
    persistsCheckpoints: () => true,
    ...options,
  });
  return { lessor, stored };
}

test("a TTL below the minimum is raised to it, one above the maximum rejected", () => {
  const { lessor } = lessorWith();
  assert.deepEqual(lessor.grant(1n, -5, 0), { ok: true, ttlSeconds: 2 });
  assert.deepEqual(lessor.grant(2n, 9_000_000_001, 0), { ok: false, error: ERRORS.leaseTtlTooLarge });
  assert.deepEqual(lessor.grant(1n, 5, 0), { ok: false, error: ERRORS.leaseExist });
});

test("only the primary lessor expires leases, and never before their TTL", () => {
  const { lessor } = lessorWith();
  lessor.grant(1n, 10, 0);
  assert.deepEqual(lessor.takeExpired(1e9, 10), []);
  lessor.promote(1000, 1000);
  assert.deepEqual(lessor.takeExpired(11_999, 10), []);
  assert.deepEqual(lessor.takeExpired(12_000, 10), [1n]);
});

test("a renewed lease expires a full TTL after its renewal", () => {
  const { lessor } = lessorWith();
  lessor.promote(0, 0);
  lessor.grant(1n, 10, 0);
  assert.deepEqual(lessor.renew(1n, 9_000), 10);
  assert.deepEqual(lessor.takeExpired(18_999, 10), []);
  assert.deepEqual(lessor.takeExpired(19_000, 10), [1n]);
  assert.deepEqual(lessor.renew(1n, 19_000), "expired");
});

test("an expired lease that is not revoked is due again after the retry time, until it is removed", () => {
  const { lessor } = lessorWith();
  lessor.promote(0, 0);
  lessor.grant(1n, 2, 0);
  assert.deepEqual(lessor.takeExpired(2000, 10), [1n]);
  assert.deepEqual(lessor.takeExpired(8999, 10), []);
  assert.deepEqual(lessor.takeExpired(9000, 10), [1n]);
  assert.equal(lessor.remove(1n), true);
  assert.deepEqual(lessor.takeExpired(1e6, 10), []);
  assert.equal(lessor.remove(1n), false);
});

test("a new primary starts from the checkpointed remaining TTL plus the election timeout", () => {
  const { lessor } = lessorWith();
  lessor.restore({ id: 7n, ttlSeconds: 600, remainingTtlSeconds: 30 });
  lessor.promote(0, 1000);
  assert.equal(lessor.status(7n, 0)?.remainingSeconds, 31);
  assert.deepEqual(lessor.takeExpired(30_999, 10), []);
  assert.deepEqual(lessor.renew(7n, 5000), "checkpointed");
  lessor.checkpoint(7n, 0);
  assert.deepEqual(lessor.renew(7n, 5000), 600);
});

test("leases that outlive the checkpoint interval are checkpointed", () => {
  const { lessor, stored } = lessorWith({ checkpointIntervalMs: 300_000 });
  lessor.promote(0, 0);
  lessor.grant(1n, 600, 0);
  lessor.grant(2n, 100, 0);
  assert.deepEqual(lessor.checkpoints.takeDue(299_999, 10), []);
  assert.deepEqual(lessor.checkpoints.takeDue(300_000, 10), [
    { id: 1n, ttlSeconds: 600, remainingTtlSeconds: 300 },
  ]);
  lessor.checkpoint(1n, 300);
  assert.equal(stored.records.get(1n)?.remainingTtlSeconds, 300);
  assert.equal(lessor.checkpoints.nextMs(), Number.POSITIVE_INFINITY);
  lessor.invariants();
});

test("a renewed lease is not checkpointed, and a lost checkpoint is retried", () => {
  const { lessor } = lessorWith({ checkpointIntervalMs: 300_000 });
  lessor.promote(0, 0);
  lessor.grant(1n, 900, 0);
  lessor.renew(1n, 200_000);
  assert.deepEqual(lessor.checkpoints.takeDue(300_000, 10), []);
  const due = { id: 1n, ttlSeconds: 900, remainingTtlSeconds: 600 };
  assert.deepEqual(lessor.checkpoints.takeDue(500_000, 10), [due]);
  assert.deepEqual(lessor.checkpoints.takeDue(500_001, 10), []);
  assert.deepEqual(lessor.checkpoints.takeDue(800_000, 10), [{ ...due, remainingTtlSeconds: 300 }]);
  lessor.checkpoint(1n, 300);
  assert.deepEqual(lessor.checkpoints.takeDue(1e9, 10), []);
});

test("a renewal is ordered after an in-flight checkpoint, so that a new leader cannot shorten it", () => {
  const { lessor } = lessorWith({ checkpointIntervalMs: 100_000 });
  lessor.promote(0, 0);
  lessor.grant(1n, 600, 0);
  const clearedTooEarly = lessor.checkpoints.clearing(1n);
  assert.equal(lessor.checkpoints.takeDue(100_000, 10).length, 1);
  assert.equal(lessor.renew(1n, 100_001), "checkpointed");
  clearedTooEarly();
  assert.equal(lessor.renew(1n, 100_002), "checkpointed");
  const cleared = lessor.checkpoints.clearing(1n);
  lessor.checkpoint(1n, 500);
  lessor.checkpoint(1n, 0);
  cleared();
  assert.equal(lessor.renew(1n, 100_003), 600);
});

test("lease checkpoints are persisted only if the cluster supports them", () => {
  const { lessor, stored } = lessorWith({ persistsCheckpoints: () => false });
  lessor.grant(1n, 900, 0);
  lessor.checkpoint(1n, 10);
  assert.equal(stored.records.get(1n)?.remainingTtlSeconds, 0);
  lessor.promote(0, 0);
  assert.equal(lessor.status(1n, 0)?.remainingSeconds, 10);
});

test("a lessor that is not primary renews no lease, and ends all waits for removals", () => {
  const { lessor } = lessorWith();
  lessor.grant(1n, 10, 0);
  assert.equal(lessor.renew(1n, 0), "not-primary");
  lessor.promote(0, 0);
  assert.equal(lessor.renew(1n, 10_000), "expired");
  const reported: boolean[] = [];
  lessor.whenRemoved(1n, (gone) => reported.push(gone));
  lessor.demote();
  lessor.demote();
  assert.deepEqual(reported, [false]);
  lessor.promote(20_000, 0);
  lessor.whenRemoved(1n, (gone) => reported.push(gone));
  lessor.remove(1n);
  assert.deepEqual(reported, [false, true]);
  lessor.invariants();
});

test("a renewal resets the expiry to the TTL, dropping a new primary's extension", () => {
  const { lessor } = lessorWith();
  lessor.grant(1n, 10, 0);
  lessor.promote(0, 5000);
  assert.equal(lessor.renew(1n, 1000), 10);
  assert.equal(lessor.nextExpiryMs(), 11_000);
  lessor.invariants();
});

test("a former leader's overlap outlasts a renewal, for the leases from before the promotion only", () => {
  const { lessor } = lessorWith();
  lessor.grant(1n, 10, 0);
  lessor.promote(0, 1000, 5000);
  lessor.grant(2n, 10, 500);
  for (const id of [1n, 2n]) lessor.renew(id, 1000);
  assert.deepEqual(lessor.takeExpired(14_999, 2), [2n]);
  lessor.remove(2n);
  assert.deepEqual(lessor.takeExpired(15_000, 2), [1n]);
});

test("a lease lives for its TTL after the end of a former leader's overlap", () => {
  const { lessor } = lessorWith();
  lessor.grant(1n, 10, 0);
  lessor.promote(0, 1000, 5000);
  lessor.endOverlap(3000);
  assert.deepEqual([lessor.takeExpired(12_999, 1), lessor.takeExpired(13_000, 1)], [[], [1n]]);
});

test("the bound of the leases' lifetime follows the longest TTL that exists", () => {
  const { lessor } = lessorWith();
  lessor.grant(1n, 10, 0);
  lessor.grant(2n, 3600, 0);
  assert.equal(Math.floor(lessor.lifetimeMsMax / 1000), 4096);
  lessor.remove(2n);
  assert.equal(Math.floor(lessor.lifetimeMsMax / 1000), 16);
});

test("leases that are granted and revoked leak no state", () => {
  const { lessor } = lessorWith({ checkpointIntervalMs: 1000 });
  lessor.promote(0, 0);
  for (let id = 1n; id <= 100n; id++) {
    lessor.grant(id, 1_000_000, 0);
    lessor.remove(id);
  }
  assert.equal(lessor.nextExpiryMs(), Number.POSITIVE_INFINITY);
  assert.equal(lessor.checkpoints.nextMs(), Number.POSITIVE_INFINITY);
  lessor.invariants();
});

test("the remaining TTL is in whole seconds, also after the deadline", () => {
  const { lessor } = lessorWith();
  lessor.promote(0, 0);
  lessor.grant(1n, 2, 0);
  const left = [1, 1001, 2000, 2999, 3000].map((nowMs) => lessor.status(1n, nowMs)?.remainingSeconds);
  assert.deepEqual(left, [1, 0, 0, 0, -1]);
});

test("many leases that would expire together are spread by a new primary, none earlier", () => {
  const { lessor } = lessorWith();
  for (let id = 1n; id <= 30_000n; id++) lessor.restore({ id, ttlSeconds: 10, remainingTtlSeconds: 0 });
  lessor.promote(0, 0);
  while (lessor.isPromoting) lessor.continuePromotion();
  assert.equal(lessor.takeExpired(9_999, 50_000).length, 0);
  const firstSecond = lessor.takeExpired(10_999, 50_000).length;
  assert.equal(firstSecond, 750);
  assert.equal(lessor.takeExpired(12_999, 50_000).length, 1500);
  assert.equal(new Set(lessor.takeExpired(50_000, 50_000)).size, 30_000);
});

test("many requests for the keys of a lease share one list, until the keys change", () => {
  const { lessor } = lessorWith();
  lessor.grant(1n, 10, 0);
  lessor.attach(1n, keyBytes("a"));
  const list = lessor.keysOf(1n);
  assert.equal(lessor.keysOf(1n), list);
  lessor.attach(1n, keyBytes("b"));
  assert.deepEqual(lessor.keysOf(1n), ["a", "b"]);
  lessor.detach(1n, keyBytes("a"));
  assert.deepEqual([list, lessor.keysOf(1n)], [["a"], ["b"]]);
});

test("a key is attached to one lease, and a detached key is no longer listed", () => {
  const { lessor } = lessorWith();
  lessor.grant(1n, 10, 0);
  lessor.grant(2n, 10, 0);
  for (const key of ["b", "a"]) lessor.attach(1n, keyBytes(key));
  lessor.detach(1n, keyBytes("a"));
  lessor.attach(2n, keyBytes("a"));
  assert.deepEqual(lessor.keysOf(1n), ["b"]);
  assert.deepEqual(lessor.keysOf(2n), ["a"]);
  lessor.invariants();
});

test("the keys of an ending lease stay attached until it is removed", () => {
  const { lessor } = lessorWith();
  lessor.grant(1n, 10, 0);
  for (const key of ["b", "a", "c"]) lessor.attach(1n, keyBytes(key));
  lessor.detach(1n, keyBytes("c"));
  assert.deepEqual(lessor.takeKeys(1n), ["a", "b"]);
  lessor.detach(1n, keyBytes("a"));
  assert.deepEqual(lessor.keysOf(1n), ["a", "b"]);
  lessor.remove(1n);
  assert.deepEqual(lessor.keysOf(1n), []);
  assert.equal(lessor.takeKeys(2n), undefined);
});

test("a demotion drops all deadlines without removing them one by one", (t) => {
  const lessor = new Lessor(
    { putLease() {}, deleteLease() {} },
    {
      ttlSecondsMin: 2,
      requestTimeoutMs: 1000,
      checkpointIntervalMs: undefined,
      persistsCheckpoints: () => false,
    },
  );
  lessor.promote(0, 0);
  for (let id = 1n; id <= 100n; id++) lessor.grant(id, 60, 0);
  const remove = t.mock.method(DeadlineHeap.prototype, "remove");
  lessor.demote();
  lessor.invariants();
  assert.deepEqual([remove.mock.callCount(), lessor.nextExpiryMs()], [0, Number.POSITIVE_INFINITY]);
});

test("a new primary spreads leases in the order of their remaining TTLs, a slice at a time", (t) => {
  const { lessor } = lessorWith();
  const records = Array.from({ length: 5000 }, (_, i) => ({
    id: BigInt(i + 1),
    ttlSeconds: [4097, 10, 9_000_000_000, 9, 4095, 11][i % 6]!,
    remainingTtlSeconds: i % 7 === 0 ? 3 : 0,
  }));
  for (const record of records) lessor.restore(record);
  const push = t.mock.method(DeadlineHeap.prototype, "push");
  lessor.promote(500.25, 1000);
  assert.equal(push.mock.callCount(), 0);
  while (lessor.isPromoting) {
    const before = push.mock.callCount();
    lessor.continuePromotion();
    assert.ok(push.mock.callCount() - before <= 2000);
  }
  lessor.invariants();

  const leases: Lease[] = push.mock.calls.map((call) => call.arguments[1]);
  const deadlines = new Map(leases.map(({ id, expiresAtMs }) => [id, expiresAtMs]));
  const secondsOf = (record: LeaseRecord) => record.remainingTtlSeconds || record.ttlSeconds;
  let earliestMs = 0;
  for (const record of records.toSorted((a, b) => secondsOf(a) - secondsOf(b))) {
    const deadlineMs = Math.max(1500.25 + secondsOf(record) * 1000, earliestMs);
    assert.equal(deadlines.get(record.id), deadlineMs);
    earliestMs = deadlineMs + 1000 / 750;
  }
});

test("leases can be queried, renewed, checkpointed, granted and revoked at any point of a promotion", () => {
  for (let slices = 0; slices < 4; slices++) {
    const { lessor } = lessorWith({ checkpointIntervalMs: 1000 });
    for (let id = 1n; id <= 4500n; id++) lessor.grant(id, 10, 0);
    // The deadlines and revocations of an earlier term must not count.
    lessor.promote(0, 0);
    while (lessor.isPromoting) lessor.continuePromotion();
    lessor.checkpoints.takeDue(9000, 4500);
    assert.equal(lessor.takeExpired(50_000, 4500).length, 4500);

    lessor.promote(100_000, 1000);
    for (let i = 0; i < slices; i++) lessor.continuePromotion();
    assert.equal(lessor.status(4500n, 100_000)?.remainingSeconds, 11);
    assert.equal(lessor.renew(4499n, 100_500), 10);
    lessor.checkpoint(4498n, 1);
    lessor.remove(4497n);
    lessor.remove(4496n);
    lessor.grant(4496n, 1000, 100_000);
    lessor.invariants();
    while (lessor.isPromoting) lessor.continuePromotion();
    lessor.invariants();
    assert.deepEqual(lessor.takeExpired(110_499, 5000), []);
    assert.deepEqual(lessor.takeExpired(110_999, 5000), [4499n]);
    assert.equal(lessor.takeExpired(200_000, 5000).length, 4498);
  }
});

test("a renewal that arrived in time holds only its own lease, and at most for the request timeout", () => {
  const { lessor } = lessorWith();
  lessor.promote(0, 0);
  for (const id of [1n, 2n, 3n, 4n]) lessor.grant(id, 2, 0);
  const [, canceled] = [1n, 2n, 3n].map((id) => lessor.hold(id, 1999));
  assert.equal(lessor.hold(4n, 2000), undefined);
  assert.deepEqual(lessor.takeExpired(4000, 10), [4n]);
  assert.deepEqual(
    [1n, 4n].map((id) => lessor.status(id, 4000)?.remainingSeconds),
    [0, -2],
  );
  lessor.invariants();
  assert.equal(lessor.renew(1n, 4000), 2);
  lessor.release(canceled);
  assert.deepEqual(lessor.takeExpired(8999, 10), [2n]);
  assert.deepEqual(lessor.takeExpired(9000, 10), [3n]);
  lessor.invariants();
});
