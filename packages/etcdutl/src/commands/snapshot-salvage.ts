/** `snapshot salvage FILE OUTPUT`: writes what is readable in a damaged database as a snapshot. */

import { mkdtempSync } from "node:fs";
import { utf8Bytes, utf8String } from "@etcd-ts/base";
import { command } from "@etcd-ts/command-line";
import {
  BUCKETS,
  type BucketName,
  Committer,
  decodeRecordKey,
  digestOf,
  encodeRecordKey,
  isInRange,
  type LostRange,
  OperationPacker,
  RealDisk,
  Salvage,
} from "@etcd-ts/storage";
import { mustExist } from "../file/database-file.ts";
import { GLOBAL_FLAGS } from "./global-flags.ts";

const BATCH_BYTES = 8 * 1024 * 1024;
const RANGES_SHOWN = 20;

export const salvageCommand = command({
  name: "salvage",
  use: "salvage <filename> <output> [flags]",
  text: "Writes the readable part of a damaged database or snapshot to a new snapshot",
  more: `This loses data, and is for the last copy of a cluster. Try "etcdutl repair" first.`,
  inherits: GLOBAL_FLAGS,
  isOwn: true,
  validateArgs: ({ length }) => (length === 2 ? undefined : `accepts 2 arg(s), received ${length}`),
  run({ args }) {
    const [path, output] = args as [string, string];
    const disk = new RealDisk();
    mustExist(disk, path);
    if (disk.exists(output)) throw new Error(`${output} already exists`);
    const file = disk.open(path, "read");
    const partial = mkdtempSync(`${output}.partial-`);
    try {
      const salvage = new Salvage(file);
      const counts = copy(salvage, disk, `${partial}/db`);
      if (counts.linked + counts.unlinked === 0 && salvage.lost.length > 0)
        throw new Error(`${path} has no readable keys`);
      disk.rename(`${partial}/db`, output);
      process.stdout.write(`${report(salvage, counts, output).join("\n")}\n`);
    } finally {
      file.close();
      disk.removeTree(partial);
    }
  },
});

/** How many versions of keys were found in the tree, and how many in unlinked pages. */
interface Counts {
  linked: number;
  unlinked: number;
}

/** Writes the readable records to a new snapshot at `path`, with its digest. */
function copy(salvage: Salvage, disk: RealDisk, path: string): Counts {
  const committer = Committer.open(disk, path, { sync: false })!;
  const { database } = committer;
  const packer = new OperationPacker();
  const counts = { linked: 0, unlinked: 0 };
  let revision = 0;
  const commit = () => {
    database.apply(packer.finish());
    database.commit({ readers: [] });
  };
  const put = (bucket: BucketName, key: Uint8Array, value: Uint8Array) => {
    if (bucket === "key" || (bucket === "meta" && /CompactRev$/.test(utf8String(key))))
      revision = Math.max(revision, decodeRecordKey(bucket === "key" ? key : value)?.main ?? 0);
    packer.put(BUCKETS.indexOf(bucket), key, value);
    if (packer.dataBytes >= BATCH_BYTES) commit();
  };
  while (committer.work());
  salvage.readTree((name) => (key, value) => {
    const bucket = BUCKETS.find((known) => known === name);
    if (bucket === undefined || (bucket === "key" && decodeRecordKey(key) === undefined)) return;
    if (bucket === "key") counts.linked++;
    put(bucket, key, value);
  });
  // A record never changes, so any copy of it is right. Only those of bucket `key` can be
  // recognized.
  const gaps = salvage.lost.filter(({ bucket }) => bucket === "key" || bucket === "");
  if (gaps.length > 0)
    salvage.readUnlinked((key, value) => {
      if (decodeRecordKey(key) === undefined || !gaps.some((gap) => gap.bucket === "" || isInRange(gap, key)))
        return;
      counts.unlinked++;
      put("key", key, value);
    });
  // A history with gaps must not be served, and a member does not start with one.
  if (gaps.length > 0) put("meta", utf8Bytes("scheduledCompactRev"), encodeRecordKey(revision, 0, false));
  commit();
  const { size } = database;
  committer.close();
  const file = disk.open(path, "write");
  file.truncate(size);
  const digest = digestOf(file, size);
  file.write(digest, 0, digest.length, size);
  file.sync();
  file.close();
  return counts;
}

function report({ lost, hasChecksums }: Salvage, { linked, unlinked }: Counts, output: string): string[] {
  const revisions = lost.filter(({ bucket }) => bucket === "key").map(revisionsText);
  const buckets = new Set(lost.map(({ bucket }) => bucket).filter((bucket) => bucket !== "key"));
  const hasLostRoot = buckets.delete("");
  const more = revisions.length > RANGES_SHOWN ? `, and ${revisions.length - RANGES_SHOWN} more ranges` : "";
  return [
    `Salvaged ${linked} versions of keys from intact parts of the tree to ${output}.`,
    lost.length === 0 && "No page was unreadable.",
    revisions.length > 0 && `Damaged: revisions ${revisions.slice(0, RANGES_SHOWN).join(", ")}${more}.`,
    revisions.length > 0 &&
      "Keys that these revisions changed may be missing, outdated, or back after a deletion.",
    hasLostRoot && "Lost: the list of buckets, with all users, roles and leases. Authentication is off.",
    buckets.size > 0 &&
      `Damaged: buckets ${[...buckets].join(", ")}. Check authentication, users, roles and leases.`,
    unlinked > 0 &&
      `Also took ${unlinked} versions, with duplicates, from unlinked pages. They may include deleted keys.`,
    !hasChecksums && "The file has no usable page checksums, so values may have changed unnoticed.",
    `Not checked: a member's WAL has later writes than its database, which only "etcdutl repair" keeps.`,
    `Restore it with "etcdutl snapshot restore ${output} --bump-revision 1000000000 --mark-compacted".`,
  ].filter((line) => line !== false);
}

function revisionsText({ lo, hi }: LostRange): string {
  return `${decodeRecordKey(lo)?.main ?? 1} to ${(hi && decodeRecordKey(hi)?.main) ?? "the last"}`;
}
