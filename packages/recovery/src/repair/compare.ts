/**
 * Compares a rebuilt database with what is readable of the damaged one, at the same index. A
 * complete log does not prove an equal state: an earlier release may have applied its entries under
 * other rules, and a snapshot may be corrupt. Nor does an equal result, since damaged pages are
 * left out, so this can only prevent a repair.
 */

import { createHash } from "node:crypto";
import { type DiskFile, decodeRecordKey, isInRange, type LostRange, Salvage } from "@etcd-ts/storage";

const COMPARED = ["key", "lease", "alarm", "authUsers", "authRoles"];

/** The first bucket that differs. Records before `compactRevision` may be half removed. */
export function differingBucket(
  damaged: DiskFile,
  rebuilt: DiskFile,
  compactRevision: number,
): string | undefined {
  const salvage = new Salvage(damaged);
  const expected = digestsOf(salvage, [], compactRevision);
  const found = digestsOf(new Salvage(rebuilt), salvage.lost, compactRevision);
  return COMPARED.find((_, i) => expected[i] !== found[i]);
}

function digestsOf(database: Salvage, omitted: readonly LostRange[], compactRevision: number): string[] {
  const hashes = COMPARED.map(() => createHash("sha256"));
  database.readTree((bucket) => {
    const hash = hashes[COMPARED.indexOf(bucket)];
    const ranges = omitted.filter((range) => range.bucket === bucket || range.bucket === "");
    return (key, value) => {
      if (hash === undefined || ranges.some((range) => isInRange(range, key))) return;
      if (bucket === "key" && isCompacted(key, compactRevision)) return;
      hash.update(key);
      // The stored TTLs depend on the flags of a member.
      if (bucket !== "lease") hash.update(value);
    };
  });
  return hashes.map((hash) => hash.digest("hex"));
}

/** Releases differ in whether a tombstone at the compact revision stays. */
function isCompacted(key: Uint8Array, compactRevision: number): boolean {
  const { main = 0, tombstone } = decodeRecordKey(key) ?? {};
  return main < compactRevision || (main === compactRevision && tombstone === true);
}
