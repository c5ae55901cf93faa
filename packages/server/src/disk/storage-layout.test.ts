import assert from "node:assert/strict";
import { test } from "node:test";
import { SILENT_LOGGER, utf8String } from "@etcd-ts/base";
import type { Backend } from "@etcd-ts/storage";
import { MemberLogger } from "../log/member-logger.ts";
import type { LogSnapshots } from "./log-snapshots.ts";
import { StorageLayout } from "./storage-layout.ts";

class Fixture {
  readonly marks: (string | undefined)[] = [];
  forced = 0;
  readonly layout: StorageLayout;

  constructor(version: string) {
    const backend = {
      put: (_bucket: string, _key: Uint8Array, value: Uint8Array) => this.marks.push(utf8String(value)),
      delete: () => this.marks.push(undefined),
    } as unknown as Backend;
    const snapshots = { force: () => this.forced++ } as unknown as LogSnapshots;
    this.layout = new StorageLayout(version, backend, snapshots, new MemberLogger(SILENT_LOGGER, 1n, 1n));
  }
}

test("the storage version is raised at once, even if none was recorded", () => {
  for (const from of ["", "3.5.0", "3.6.0"]) {
    const fixture = new Fixture(from);
    fixture.layout.follow("3.7.0", 5);
    assert.deepEqual(fixture.marks, ["3.7.0"]);
    assert.equal(fixture.layout.version, "3.7.0");
    assert.equal(fixture.forced, 0);
  }
  const same = new Fixture("3.7.0");
  same.layout.follow("3.7.0", 5);
  same.layout.follow(undefined, 5);
  same.layout.follow("3.0.0", 5);
  assert.deepEqual(same.marks, []);
});

test("the storage version is lowered only after a snapshot is durable in the WAL", () => {
  const fixture = new Fixture("3.7.0");
  fixture.layout.follow("3.6.0", 20);
  assert.equal(fixture.forced, 1);
  fixture.layout.onTick(9);
  fixture.layout.onSnapshotRecorded(19, 6);
  assert.equal(fixture.forced, 2, "one that was in flight comes too early");
  fixture.layout.onTick(9);
  fixture.layout.onSnapshotRecorded(20, 7);
  fixture.layout.onTick(6);
  assert.deepEqual(fixture.marks, []);
  fixture.layout.onTick(9);
  assert.deepEqual(fixture.marks, ["3.6.0"]);
  fixture.layout.follow("3.5.0", 30);
  fixture.layout.onSnapshotRecorded(31, 9);
  fixture.layout.onTick(9);
  assert.deepEqual(fixture.marks, ["3.6.0", undefined]);
  assert.equal(fixture.layout.version, "3.5.0");
});

test("a downgrade that is cancelled in time leaves the storage version unchanged", () => {
  const fixture = new Fixture("3.7.0");
  fixture.layout.follow("3.6.0", 20);
  fixture.layout.follow("3.7.0", 21);
  fixture.layout.onSnapshotRecorded(25, 8);
  fixture.layout.onTick(9);
  assert.deepEqual(fixture.marks, []);
});
