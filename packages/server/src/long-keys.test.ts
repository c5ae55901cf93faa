/** Node gives all long strings of one length the same hash, so none may be the key of a table. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { HASHED_LENGTH_MAX } from "@etcd-ts/base";
import { AttachedKeys } from "./lease/attached-keys.ts";
import { ONE_KEY, Watcher, type WatchStream } from "./watch/watcher.ts";
import { WatcherIndex } from "./watch/watcher-index.ts";
import type { WatcherSet } from "./watch/watcher-set.ts";

const KEYS = ["c", "a", "b"].map((last) => "k".repeat(HASHED_LENGTH_MAX) + last);

function unhashedInsertions(t: TestContext, insert: () => void): number {
  const spies = [t.mock.method(Map.prototype, "set"), t.mock.method(Set.prototype, "add")];
  insert();
  const keys = spies.flatMap(({ mock }) => mock.calls.map((call): unknown => call.arguments[0]));
  t.mock.restoreAll();
  return keys.filter((key) => typeof key === "string" && key.length > HASHED_LENGTH_MAX).length;
}

test("long keys of a lease do not share a hash", (t) => {
  const attached = new AttachedKeys();
  const insert = () => {
    for (const key of [...KEYS, ...KEYS]) attached.add(key);
  };
  assert.equal(unhashedInsertions(t, insert), 0);
  attached.delete(KEYS[1]!);
  assert.deepEqual(attached.list(), [KEYS[2], KEYS[0]]);
});

test("long keys of watchers do not share a hash", (t) => {
  const index = new WatcherIndex();
  const watchers = KEYS.map((key, id) => new Watcher({} as WatchStream, id, key, ONE_KEY, 1, 0));
  const insert = () => {
    for (const watcher of watchers) index.add(watcher);
  };
  assert.equal(unhashedInsertions(t, insert), 0);
  index.remove(watchers[1]!);
  const found: WatcherSet[] = [];
  for (const key of KEYS) index.find(key, found);
  assert.deepEqual(
    found.map(({ head }) => head?.id),
    [0, 2],
  );
});
