import assert from "node:assert/strict";
import { test } from "node:test";
import { protobuf } from "@etcd-ts/harness";
import { framed } from "../requests.ts";
import { WatchChecker } from "./watch-checker.ts";

/** An update whose write was scheduled at `revision` ms. */
function update(revision: number) {
  const value = Buffer.alloc(300, "v");
  value.writeDoubleLE(revision);
  return { kv: { key: "k", mod_revision: revision, version: 2, value }, prev_kv: { key: "k", value } };
}

function responseOf(...events: object[]) {
  return framed(protobuf.encode("etcdserverpb.WatchResponse", { header: { revision: 9 }, events }));
}

/** Revision 2 is acknowledged before the events arrive, and 3 and 4 afterwards. */
function faultsOf(events: object[], { keysExpire = false, unknownWrites = 0 } = {}) {
  const checker = new WatchChecker(1, keysExpire, () => {});
  const response = responseOf(...events);
  checker.onAcknowledged(2, 0);
  checker.scanner.push(response, 0, response.length);
  checker.onAcknowledged(3, 0);
  checker.onAcknowledged(4, 0);
  for (let i = 0; i < unknownWrites; i++) checker.onUnknownOutcome();
  return checker.faults();
}

test("the watch checker reports each lost event", () => {
  assert.deepEqual(faultsOf([2, 3, 4].map(update)), []);
  for (const lost of [2, 3, 4])
    assert.deepEqual(faultsOf([2, 3, 4].filter((n) => n !== lost).map(update)), ["missing events: 1"]);
});

test("the event of a failed write does not make up for a lost event", () => {
  assert.deepEqual(faultsOf([2, 3, 4, 5].map(update), { unknownWrites: 1 }), []);
  assert.deepEqual(faultsOf([2, 4, 5].map(update), { unknownWrites: 1 }), ["missing events: 1"]);
});

test("the watch checker reports a repeated event, an invented one, and a missing previous value", () => {
  assert.deepEqual(faultsOf([2, 3, 3, 4].map(update)), ["events out of order: 1"]);
  assert.deepEqual(faultsOf([2, 3, 4, 5].map(update)), ["events without a write: 1"]);
  assert.deepEqual(faultsOf([update(2), { kv: update(3).kv }, update(4)]), [
    "events without the previous value: 1",
  ]);
});

test("the watch checker accepts the deletes of an expired lease", () => {
  const expiry = { type: "DELETE", kv: { key: "k", mod_revision: 5 }, prev_kv: { key: "k" } };
  assert.deepEqual(faultsOf([...[2, 3, 4].map(update), expiry, expiry], { keysExpire: true }), []);
});

test("the watch checker reads responses that are split at any byte", () => {
  const bytes = Buffer.concat([responseOf(update(2), update(300)), responseOf(), responseOf(update(70_000))]);
  for (let split = 0; split <= bytes.length; split++) {
    const stamps: number[] = [];
    const checker = new WatchChecker(1, false, (dueMs) => stamps.push(dueMs));
    checker.scanner.push(bytes, 0, split);
    checker.scanner.push(bytes, split, bytes.length);
    assert.deepEqual([stamps, checker.revision], [[2, 300, 70_000], 70_000]);
  }
});
