/**
 * A log with one segment. An input that begins with a zero is the segment's bytes. Any other is a
 * list of records, which get correct checksums here; otherwise nothing after the first changed byte
 * would ever be read:
 *
 *     01  ( type  length u16 BE  data )*
 */

import type { FuzzTarget } from "@etcd-ts/base/testing";
import { EMPTY_CONF_STATE, Entry, EntryType } from "@etcd-ts/proto";
import { FaultyDisk } from "../testing/faulty-disk.ts";
import { openWal } from "./open-wal.ts";
import { chainCrc, type RecordType, recordSizeMax, WalError, writeRecord } from "./record.ts";
import { SegmentReader } from "./segment-reader.ts";
import { Wal } from "./wal.ts";
import { WalBatch } from "./wal-batch.ts";
import { LOG_START, newestWalSnapshot, type WalContents } from "./wal-reader.ts";

const DIRECTORY = "/member/wal";
const SEGMENT = `${DIRECTORY}/0000000000000000-0000000000000000.wal`;
const OPTIONS = { segmentSizeBytes: 1 << 20, fillChunkBytes: 0 };
const RAW = 0;
const RECORDS = 1;

export const target: FuzzTarget<WalContents> = {
  *seeds() {
    const disk = writeLog();
    yield Buffer.concat([Buffer.from([RAW]), disk.readFile(SEGMENT)]);
    yield recordsOf(disk);
  },
  read(bytes) {
    const disk = new FaultyDisk();
    disk.writeFile(SEGMENT, bytes[0] === RAW ? bytes.subarray(1) : segmentOf(bytes));
    try {
      newestWalSnapshot(disk, DIRECTORY);
      const contents = open(disk);
      if (open(disk).entries.length !== contents.entries.length)
        throw new Error("a repaired log reads differently");
      return contents;
    } catch (error) {
      if (error instanceof WalError) return undefined;
      throw error;
    }
  },
  isDeep: ({ entries, hardState }) => entries.length === 5 && hardState.commit !== 4,
};

function open(disk: FaultyDisk): WalContents {
  const { wal, contents } = openWal(disk, DIRECTORY, LOG_START, OPTIONS);
  wal.close();
  return contents;
}

/** Five entries, one of them overwritten. */
function writeLog(): FaultyDisk {
  const disk = new FaultyDisk();
  disk.makeDirectory("/member");
  const wal = Wal.create(disk, DIRECTORY, { nodeId: 0xan, clusterId: 0xcn }, OPTIONS);
  const batch = new WalBatch();
  for (const index of [1, 2, 3, 3, 4, 5]) {
    batch.clear();
    const type = index === 1 ? EntryType.ConfChange : EntryType.Normal;
    batch.addEntry(new Entry(type, index < 4 ? 1 : 2, index, Buffer.alloc(index * 3, index)));
    batch.addHardState({ term: index < 4 ? 1 : 2, vote: 0xan, commit: index - 1 });
    if (index === 4)
      batch.addSnapshot({ index: 2, term: 1, confState: { ...EMPTY_CONF_STATE, voters: [0xan] } });
    wal.append(batch.bytes, batch.length);
    wal.flush();
  }
  wal.close();
  const bytes = disk.readFile(SEGMENT);
  disk.writeFile(SEGMENT, bytes.subarray(0, wal.end + 8));
  return disk;
}

function recordsOf(disk: FaultyDisk): Buffer {
  const file = disk.open(SEGMENT, "read");
  const reader = new SegmentReader(file, true);
  const parts: Uint8Array[] = [Buffer.from([RECORDS])];
  while (reader.next() === "record") {
    const data = reader.data();
    parts.push(Buffer.from([reader.type, data.length >> 8, data.length & 0xff]), Buffer.from(data));
  }
  file.close();
  return Buffer.concat(parts);
}

function segmentOf(bytes: Buffer): Uint8Array {
  let crc = 0;
  let position = 1;
  let end = 0;
  const segment = Buffer.alloc(bytes.length * recordSizeMax(0) + 512);
  while (position + 3 <= bytes.length) {
    // any number, since the reader must reject invalid ones
    const type = bytes[position]! as RecordType;
    const start = position + 3;
    position = Math.min(start + bytes.readUInt16BE(position + 1), bytes.length);
    crc = chainCrc(crc, bytes, start, position);
    end = writeRecord(segment, end, type, crc, bytes, start, position);
  }
  return segment.subarray(0, end + 512);
}
