import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { Entry, EntryType, encodeEntry, Message, MessageType } from "@etcd-ts/proto";
import {
  dataDirectory,
  InlineStorage,
  prepareDataDirectory,
  Snapshotter,
  snapName,
  Wal,
  WalBatch,
} from "@etcd-ts/storage";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { addRecord } from "../disk/log-records.ts";
import { recordsOf } from "../node/log-appends.ts";
import { openMemberLog } from "./member-log.ts";
import { findV2Data } from "./v2-data.ts";

const DIRECTORY = dataDirectory("/m.etcd");
const WAL_OPTIONS = { segmentSizeBytes: 65_536 };

function settings(token: string) {
  const initialCluster = [{ name: "m", peerUrls: ["http://127.0.0.1:2380"] }];
  return { name: "m", initialCluster, initialClusterToken: token, wal: WAL_OPTIONS };
}

function begin(): { disk: FaultyDisk; storage: InlineStorage } {
  const disk = new FaultyDisk();
  prepareDataDirectory(disk, DIRECTORY);
  return { disk, storage: InlineStorage.open(disk, DIRECTORY.database, { sync: true })! };
}

test("a snapshot file of 3.5 that is missing or damaged needs the consent to drop v2 data", () => {
  const { disk, storage } = begin();
  const log = { snapshot: { index: 5, term: 2 }, entries: [] };
  const old = { ...storage.opened, consistentIndex: 5, term: 2 };
  const version = { bucket: "meta", key: utf8Bytes("storageVersion"), value: utf8Bytes("3.6.0") } as const;
  for (const isMissing of [true, false]) {
    if (!isMissing) disk.writeFile(`${DIRECTORY.snap}/${snapName(2, 5)}`, Uint8Array.of(1));
    assert.match(findV2Data(disk, DIRECTORY, log, old) ?? "", /index 5 .* may have held data of the v2 API/);
    assert.equal(findV2Data(disk, DIRECTORY, log, { ...old, small: [version] }), undefined);
  }
});

test("a new WAL has the cluster's bootstrap entries, and can be reopened", () => {
  const { disk, storage } = begin();
  const made = openMemberLog(disk, DIRECTORY, settings("t"), storage.opened);
  made.wal.close();
  const found = openMemberLog(disk, DIRECTORY, settings("another"), storage.opened);
  assert.deepEqual(found.metadata, made.metadata);
  assert.deepEqual(found.entries.map(encodeEntry), made.entries.map(encodeEntry));
  assert.equal(found.entries.length, 1);
});

test("a WAL with only header records is recreated for the same member, and protected from another", () => {
  const { disk, storage } = begin();
  const { metadata, wal } = openMemberLog(disk, DIRECTORY, settings("t"), storage.opened);
  wal.close();
  disk.removeTree(DIRECTORY.wal);
  Wal.create(disk, DIRECTORY.wal, metadata, WAL_OPTIONS).close();
  const before = disk.operationCount;
  assert.throws(() => openMemberLog(disk, DIRECTORY, settings("other"), storage.opened), {
    name: "CannotStartError",
    message: /was begun by member/,
  });
  assert.equal(disk.operationCount, before);
  const anew = openMemberLog(disk, DIRECTORY, settings("t"), storage.opened);
  assert.deepEqual([anew.metadata, anew.entries.length, anew.hardState.commit], [metadata, 1, 1]);
});

test("a WAL may end after any record of the append that contains a leader's snapshot", () => {
  const message = new Message(MessageType.StorageAppend, 0n, 1n);
  const confState = { voters: [1n], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
  message.snapshot = { data: undefined, metadata: { index: 50, term: 2, confState } };
  message.entries = [51, 52].map((index) => new Entry(EntryType.Normal, 2, index, undefined));
  Object.assign(message, { term: 2, vote: 1n, commit: 51 });
  const batch = new WalBatch();
  for (const record of recordsOf(message)) addRecord(batch, record);
  const found = [0, 1, 2, 3, 4, 5].map((frames) => {
    const { disk, storage } = begin();
    const { wal } = openMemberLog(disk, DIRECTORY, settings("t"), storage.opened);
    disk.open(new Snapshotter(disk, DIRECTORY.snap).databasePath(50), "create").close();
    const { end } = wal;
    wal.append(batch.bytes, batch.length);
    wal.flush();
    const written = wal.end;
    const segment = `${DIRECTORY.wal}/${wal.segmentNames().at(-1)}`;
    wal.close();
    wipeBehind(disk, segment, frames, end, written);
    const { snapshot, hardState, entries } = openMemberLog(disk, DIRECTORY, settings("t"), storage.opened);
    return `${snapshot.index}, ${hardState.commit}, ${entries.map(({ index }) => index).join(" ")}`;
  });
  assert.deepEqual(found, ["0, 1, 1", "0, 1, 1", "50, 50, ", "50, 50, 51", "50, 50, 51 52", "50, 51, 51 52"]);
});

/**
 * Simulates that only the first frames between `start` and `end` have reached the disk
 * (`formats.md`).
 */
function wipeBehind(disk: FaultyDisk, path: string, frames: number, start: number, end: number): void {
  const file = disk.open(path, "write");
  const head = Buffer.alloc(8);
  let position = start;
  for (let i = 0; i < frames; i++) {
    file.read(head, 0, 8, position);
    position += 8 + head.readUIntLE(0, 6) + (head[7]! & 7);
  }
  file.write(new Uint8Array(end - position), 0, end - position, position);
  file.close();
}
