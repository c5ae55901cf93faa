import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { InlineStorage } from "./inline-storage.ts";
import { PagedBackend } from "./paged-backend.ts";
import { TreeWalk } from "./tree-walk.ts";

const MIB = 1024 * 1024;

test("a walk reads a bounded number of bytes ahead where large values begin", (t) => {
  const storage = InlineStorage.open(new FaultyDisk(), "/db", { sync: false })!;
  const backend = new PagedBackend(storage.opened, { cacheBytesMax: MIB });
  const values = 60;
  for (let i = 0; i < values; i++) backend.put("lease", Uint8Array.of(i), new Uint8Array(MIB / 4));
  backend.onCommitted(storage.commit(backend.takeBatch(true)!));
  const { mock } = t.mock.method(storage.reader.file, "read");
  const walk = new TreeWalk(storage.reader, backend.pinCommitted());
  assert.ok(walk.enter(utf8Bytes("lease")) && walk.step());
  const bytes = mock.calls.reduce((sum, { result }) => sum + result!, 0);
  assert.ok(bytes < 6 * MIB, String(bytes));
  let count = 1;
  while (walk.step()) count++;
  assert.equal(count, values);
});
