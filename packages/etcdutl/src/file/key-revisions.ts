/**
 * Reads bucket `key` as revisions: the last one, the marks of compactions, and which records are
 * alive at a revision.
 */

import { decodeKeyValue } from "@etcd-ts/proto";
import { DatabaseError, decodeRecordKey } from "@etcd-ts/storage";
import type { DatabaseFile } from "./database-file.ts";

export interface Revision {
  readonly main: number;
  readonly sub: number;
}

/** Main revision of the last record; 0 if there is none. */
export function lastRevision(database: DatabaseFile): number {
  const last = database.last("key");
  return last === undefined ? 0 : revisionOf(database, last.keyCopy()).main;
}

/** The last compacted revision: the greater one of the two marks. -1 if there was no compaction. */
export function compactRevision(database: DatabaseFile): number {
  const marks = ["finishedCompactRev", "scheduledCompactRev"].map((name) => database.get("meta", name));
  return Math.max(-1, ...marks.map((mark) => (mark === undefined ? -1 : revisionOf(database, mark).main)));
}

/** Maps each key that exists at `revision` to its newest revision up to there. */
export function liveRevisions(database: DatabaseFile, revision: number): ReadonlyMap<string, Revision> {
  const live = new Map<string, Revision>();
  database.forEach("key", (cursor) => {
    const { main, sub, tombstone } = revisionOf(database, cursor.keyCopy());
    if (main > revision) return;
    const { key } = decodeKeyValue(cursor.node, cursor.keyEnd, cursor.valueEnd);
    const name = Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1");
    if (tombstone) live.delete(name);
    else live.set(name, { main, sub });
  });
  return live;
}

/** Decodes the key of a record. Throws a `DatabaseError` if it is invalid. */
export function revisionOf(
  { path }: DatabaseFile,
  key: Uint8Array,
): NonNullable<ReturnType<typeof decodeRecordKey>> {
  const revision = decodeRecordKey(key);
  if (revision === undefined) throw new DatabaseError(`${path}: invalid revision key of ${key.length} bytes`);
  return revision;
}
