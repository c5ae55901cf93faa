/**
 * Finds data that users have written through the v2 API of 3.4 or 3.5. It is not in the database,
 * but in the newest `.snap` file and the entries after it, so the next snapshot would drop it.
 * Only the operator may allow that.
 */

import { type Entry, EntryType } from "@etcd-ts/proto";
import {
  type DataDirectory,
  type Disk,
  type OpenedDatabase,
  SnapError,
  Snapshotter,
  v2UserPath,
} from "@etcd-ts/storage";
import { v2UserRequest } from "../apply/raft-request.ts";
import { storageVersionOf } from "../disk/storage-layout.ts";
import { CannotStartError, type FoundLog } from "./recovery.ts";

/** The value of `--v2-deprecation` that allows the loss, as in 3.6. */
export const SKIP_V2_CHECK = "write-only-skip-check";

/** The other methods read or delete. */
const WRITING_METHODS = ["PUT", "POST"];
/** 3.4 has no storage version. */
const V2_STORAGE_VERSIONS = ["", "3.5.0"];

/** Says where a directory has v2 data, or may have. Undefined if it has none. Changes nothing. */
export function findV2Data(
  disk: Disk,
  directory: DataDirectory,
  { snapshot, entries }: Pick<FoundLog, "snapshot" | "entries">,
  opened: OpenedDatabase | undefined,
): string | undefined {
  const written = entries.map(v2DataInEntry).find((found) => found !== undefined);
  if (written !== undefined || snapshot.index === 0) return written;
  const where = `the snapshot at index ${snapshot.index} in ${directory.snap}`;
  try {
    const found = new Snapshotter(disk, directory.snap).at(snapshot.term, snapshot.index);
    if (found !== undefined) return v2DataInSnapshot(where, found.data);
  } catch (error) {
    if (!(error instanceof SnapError)) throw error;
  }
  // Later releases do not have the v2 API, and do not need this file.
  const isOld =
    opened !== undefined &&
    opened.consistentIndex > 0 &&
    V2_STORAGE_VERSIONS.includes(storageVersionOf(opened));
  return isOld ? `${where} is missing or damaged, and may have held data of the v2 API` : undefined;
}

/** `where` names the snapshot, and `data` is its v2 store. */
export function v2DataInSnapshot(where: string, data: Uint8Array | undefined): string | undefined {
  const path = data && v2UserPath(data);
  return path === undefined ? undefined : `${where} has data of the v2 API (${JSON.stringify(path)})`;
}

/** `found` is a result of {@link findV2Data} or {@link v2DataInSnapshot}. */
export function v2DataError(found: string): CannotStartError {
  return new CannotStartError(
    `${found}, which this version cannot keep. Go back to the previous release and copy the data that you need ` +
      `to the v3 API. Then add --v2-deprecation=${SKIP_V2_CHECK} to drop the v2 data`,
  );
}

function v2DataInEntry({ type, data, index }: Entry): string | undefined {
  const request = type === EntryType.Normal && data !== undefined ? v2UserRequest(data) : undefined;
  if (request === undefined || !WRITING_METHODS.includes(request.method)) return undefined;
  return `the entry at index ${index} of the log has data of the v2 API (${JSON.stringify(request.path)})`;
}
