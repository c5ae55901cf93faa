/**
 * Reads the records of bucket `key` from the disk after the run. They show what really happened.
 */

import { keyString, utf8String } from "@etcd-ts/base";
import { decodeKeyValue } from "@etcd-ts/proto";
import { InlineStorage } from "@etcd-ts/storage";
import type { FaultyDisk } from "@etcd-ts/storage/testing";

export interface StoredRecord {
  readonly main: number;
  readonly sub: number;
  readonly key: string;
  /** Undefined for a tombstone. */
  readonly value: string | undefined;
}

/** Returns all records, sorted by revision. The member must be stopped. */
export function readRecords(disk: FaultyDisk, path: string): StoredRecord[] {
  const storage = InlineStorage.open(disk, path, { sync: true })!;
  const records: StoredRecord[] = [];
  storage.load(storage.opened, (chunk) => {
    chunk.visit((main, sub, tombstone, bytes, start, end) => {
      const kv = decodeKeyValue(bytes, start, end);
      records.push({
        main,
        sub,
        key: keyString(kv.key),
        value: tombstone ? undefined : utf8String(kv.value),
      });
      return true;
    });
  });
  storage.close();
  return records;
}

/** Groups the records by key or by revision, keeping their order. */
export function groupRecords<Field extends "key" | "main">(records: readonly StoredRecord[], field: Field) {
  const groups = new Map<StoredRecord[Field], StoredRecord[]>();
  for (const record of records) {
    const group = groups.get(record[field]);
    if (group === undefined) groups.set(record[field], [record]);
    else group.push(record);
  }
  return groups;
}
