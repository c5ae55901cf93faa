import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { EMPTY_CONF_STATE, Entry, EntryType } from "@etcd-ts/proto";
import { DiskError } from "../disk/disk.ts";
import { FaultyDisk } from "../testing/faulty-disk.ts";
import { NO_RETENTION } from "./retention.ts";
import { Wal } from "./wal.ts";
import { LOG_START, readWal } from "./wal-reader.ts";
import type { WalOptions } from "./wal-state.ts";
import { InlineWalWriter } from "./wal-writer.ts";

const DIRECTORY = "/member/wal";
const OPTIONS = { segmentSizeBytes: 2048, fillChunkBytes: 512, segmentsMax: 1 };

function setUp(options: WalOptions = OPTIONS) {
  const disk = new FaultyDisk();
  disk.makeDirectory("/member");
  const wal = Wal.create(disk, DIRECTORY, { nodeId: 1n, clusterId: 2n }, options);
  const events: string[] = [];
  const writer = new InlineWalWriter(wal, {
    onSynced: (upTo) => events.push(`synced ${upTo}`),
    onFailure: (error) => events.push(`failed: ${error.message}`),
  });
  const put = (index: number, size = 100): number => {
    writer.batch.addEntry(new Entry(EntryType.Normal, 1, index, Buffer.alloc(size)));
    writer.batch.addHardState({ term: 1, vote: 1n, commit: index });
    return writer.append();
  };
  return { disk, writer, events, put };
}

describe("the WAL writer", () => {
  test("the WAL writer reports queued batches together, after one sync", () => {
    const { disk, writer, events, put } = setUp();
    let syncs = 0;
    disk.intercept = (operation) => {
      if (operation.kind === "sync" && operation.file === 0) syncs++;
      return undefined;
    };
    assert.deepEqual([put(1), put(2), put(3)], [1, 2, 3]);
    assert.ok(writer.hasWork() && writer.pendingBytes > 300 && events.length === 0);
    writer.run();
    assert.deepEqual([events, writer.synced, writer.pendingBytes, syncs], [["synced 3"], 3, 0, 1]);
    writer.run();
    put(4);
    writer.close(() => events.push("closed"));
    assert.deepEqual(events, ["synced 3", "synced 4", "closed"]);
    assert.equal(readWal(disk, DIRECTORY, LOG_START).entries.length, 4);
  });

  test("the WAL writer does not sync if fsync is disabled", () => {
    const { disk, writer, put } = setUp({ ...OPTIONS, syncs: false });
    disk.intercept = ({ kind }) => (kind.startsWith("sync") ? assert.fail(kind) : undefined);
    for (let index = 1; index <= 40; index++) put(index);
    writer.run();
    assert.equal(writer.synced, 40);
  });

  test("the WAL writer releases segments only after earlier batches", () => {
    const { disk, writer, put } = setUp();
    for (let index = 1; index <= 40; index++) {
      put(index, 300);
      writer.run();
    }
    const before = disk.list(DIRECTORY).length;
    const confState = { ...EMPTY_CONF_STATE, voters: [1n] };
    writer.batch.addSnapshot({ index: 30, term: 1, confState });
    writer.append();
    writer.release(30, NO_RETENTION);
    assert.equal(disk.list(DIRECTORY).length, before);
    writer.run();
    assert.ok(disk.list(DIRECTORY).length < before);
    const { entries } = readWal(disk, DIRECTORY, { index: 30, term: 1 });
    assert.equal(entries.length, 10);
  });

  test("the WAL writer reports a failure once and then nothing", () => {
    const { disk, writer, events, put } = setUp();
    disk.intercept = (operation) => {
      if (operation.kind === "sync") throw new DiskError("EIO", DIRECTORY, "sync: input/output error");
      return undefined;
    };
    put(1);
    writer.run();
    disk.intercept = undefined;
    put(2);
    assert.equal(writer.hasWork(), false);
    writer.run();
    writer.close(() => events.push("closed"));
    assert.deepEqual(events, ["failed: sync: input/output error", "closed"]);
  });
});
