import assert from "node:assert/strict";
import { test } from "node:test";
import type { Backend, CommitBatch } from "@etcd-ts/storage";
import { Persistence } from "./persistence.ts";

/** A backend that only counts: pending operations, and the indexes that are written and durable. */
class Fixture {
  pendingOperations = 0;
  consistentIndex = 0;
  committedIndex = 0;
  private inFlight: number | undefined;
  readonly persistence = new Persistence(this as unknown as Backend);
  nowMs = 1000;

  takeBatch(force = false): CommitBatch | undefined {
    const isNew = this.pendingOperations > 0 || (force && this.consistentIndex > this.committedIndex);
    if (this.inFlight !== undefined || !isNew) return undefined;
    this.inFlight = this.consistentIndex;
    this.pendingOperations = 0;
    return { id: 1, chunks: [], readers: [], file: 1 };
  }

  turn(): CommitBatch | undefined {
    return this.persistence.takeDueBatch(this.nowMs);
  }

  commit(): void {
    this.committedIndex = this.inFlight!;
    this.inFlight = undefined;
    this.persistence.onCommitted();
  }
}

test("a batch commits every 100 ms or 10,000 operations, or at once for a waiter", () => {
  const fixture = new Fixture();
  assert.equal(fixture.turn(), undefined);
  fixture.pendingOperations = 1;
  assert.notEqual(fixture.turn(), undefined);
  fixture.commit();
  fixture.nowMs += 50;
  fixture.pendingOperations = 9999;
  assert.equal(fixture.turn(), undefined);
  fixture.pendingOperations = 10_000;
  assert.notEqual(fixture.turn(), undefined);
  fixture.commit();
  fixture.consistentIndex = 7;
  assert.equal(fixture.turn(), undefined);
  const received: string[] = [];
  fixture.persistence.whenCommitted(7, () => received.push("durable"));
  assert.notEqual(fixture.turn(), undefined);
  assert.equal(received.length, 0);
  fixture.commit();
  assert.equal(received.join(), "durable");
  fixture.persistence.whenCommitted(7, () => received.push("already"));
  assert.equal(received.join(), "durable,already");
});

test("whenAllCommitted waits for the batch in flight and for writes outside of entries", () => {
  const fixture = new Fixture();
  const received: string[] = [];
  fixture.persistence.whenAllCommitted(() => received.push("nothing"));
  assert.equal(received.join(), "nothing");
  fixture.pendingOperations = 3;
  assert.notEqual(fixture.turn(), undefined);
  fixture.persistence.whenAllCommitted(() => received.push("on its way"));
  fixture.pendingOperations = 2;
  fixture.persistence.whenAllCommitted(() => received.push("behind it"));
  assert.equal(fixture.turn(), undefined);
  fixture.commit();
  assert.equal(received.join(), "nothing,on its way");
  assert.notEqual(fixture.turn(), undefined);
  fixture.commit();
  assert.equal(received.join(), "nothing,on its way,behind it");
});
