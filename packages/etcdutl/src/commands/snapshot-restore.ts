/**
 * `snapshot restore FILE`: creates the data directory of one member of a new cluster from a
 * snapshot (`formats.md`). All checks come before the first file is created. If a later step
 * fails, the new files are removed.
 */

import { EMPTY_BYTES, err, HERE, ok, type ParseResult, parseUrls, utf8Bytes } from "@etcd-ts/base";
import {
  CommandError,
  command,
  EXIT_BAD_ARGUMENTS,
  EXIT_ERROR,
  type Invocation,
  type ValuesOf,
} from "@etcd-ts/command-line";
import { log } from "@etcd-ts/logging";
import { advertisedUrlsError, parseInitialCluster, validateInitialCluster } from "@etcd-ts/peer";
import { AlarmType, decodeAlarmMember } from "@etcd-ts/proto";
import { type RestoredCluster, writeRestored } from "@etcd-ts/recovery";
import type { InitialMember } from "@etcd-ts/server";
import {
  BUCKETS,
  type Committer,
  checkDatabase,
  type DataDirectory,
  type Disk,
  type DiskFile,
  dataDirectory,
  digestOf,
  encodeRecordKey,
  endsWithDigest,
  findMeta,
  hasChecksums,
  mustHaveOrderedKeys,
  type OperationPacker,
  parentOf,
  RealDisk,
  SNAPSHOT_DIGEST_BYTES,
  SNAPSHOT_SECTOR_BYTES,
} from "@etcd-ts/storage";
import { DatabaseFile } from "../file/database-file.ts";
import { lastRevision } from "../file/key-revisions.ts";

/**
 * Size that upstream maps into memory in advance. This program maps nothing; the number is only
 * for the log line.
 */
const MEMORY_MAP_BYTES = 10 * 1024 ** 3;
const LOCAL_PEER = "http://localhost:2380";

const FLAGS = {
  "data-dir": ["string", "", "Path to the output data directory"],
  "wal-dir": ["string", "", "Path to the WAL directory (use --data-dir if none given)"],
  "initial-cluster": [
    "string",
    `default=${LOCAL_PEER}`,
    "Initial cluster configuration for restore bootstrap",
  ],
  "initial-cluster-token": [
    "string",
    "etcd-cluster",
    "Initial cluster token for the etcd cluster during restore bootstrap",
  ],
  "initial-advertise-peer-urls": [
    "string",
    LOCAL_PEER,
    "List of this member's peer URLs to advertise to the rest of the cluster",
  ],
  name: ["string", "default", "Human-readable name for this member"],
  "skip-hash-check": [
    "bool",
    false,
    "Ignore snapshot integrity hash value (required if copied from data directory)",
  ],
  "initial-memory-map-size": [
    "uint",
    MEMORY_MAP_BYTES,
    "Initial memory map size of the database in bytes. It uses the default value if not defined or defined to 0",
  ],
  "bump-revision": ["uint", 0, "How much to increase the latest revision after restore"],
  "mark-compacted": [
    "bool",
    false,
    "Mark the latest revision after restore as the point of scheduled compaction (required if --bump-revision > 0, disallowed otherwise)",
  ],
} as const;

export const restoreCommand = command({
  name: "restore",
  use: "restore <filename> --data-dir {output dir} [options] [flags]",
  text: "Restores an etcd member snapshot to an etcd directory",
  flags: FLAGS,
  run: restore,
});

async function restore({ args, flags }: Invocation<ValuesOf<typeof FLAGS>>): Promise<void> {
  const [path] = args;
  if (path === undefined || args.length !== 1)
    throw new CommandError(EXIT_BAD_ARGUMENTS, "snapshot restore requires exactly one argument");
  if (flags["bump-revision"] > 0 !== flags["mark-compacted"])
    throw new CommandError(EXIT_BAD_ARGUMENTS, "--mark-compacted required if --revision-bump > 0");
  const cluster = await clusterOf(flags);
  if (!cluster.ok) throw new CommandError(EXIT_ERROR, cluster.reason);
  const disk = new RealDisk();
  const root = flags["data-dir"] || `${cluster.value.name}.etcd`;
  const walDir = flags["wal-dir"];
  const occupied = occupiedDirectory(disk, root, walDir);
  if (occupied !== undefined) throw new CommandError(EXIT_ERROR, occupied);
  const directory = dataDirectory(root, walDir);
  const logFields = {
    path,
    "wal-dir": directory.wal,
    "data-dir": directory.root,
    "snap-dir": directory.snap,
    "initial-memory-map-size": flags["initial-memory-map-size"] || MEMORY_MAP_BYTES,
  };
  log.info(HERE, "restoring snapshot", logFields);
  try {
    copySnapshot(disk, path, directory, flags["skip-hash-check"]);
    mustBeIntact(disk, path, directory.database);
    writeRestored(disk, directory, cluster.value, log, (committer, packer) => {
      warnOfAlarms(committer);
      if (flags["bump-revision"] > 0) bumpRevision(directory.database, packer, flags["bump-revision"]);
    });
  } catch (error) {
    disk.removeTree(directory.member);
    disk.removeTree(directory.wal);
    throw error;
  }
  log.info(HERE, "restored snapshot", logFields);
}

/** Returns the directory that is in the way, or undefined if both directories are free. */
function occupiedDirectory(disk: Disk, root: string, walDir: string): string | undefined {
  if (disk.exists(root) && !isEmptyDirectory(disk, root)) {
    return `data-dir ${JSON.stringify(root)} not empty or could not be read`;
  }
  return walDir !== "" && disk.exists(walDir) ? `wal-dir ${JSON.stringify(walDir)} exists` : undefined;
}

function isEmptyDirectory(disk: Disk, path: string): boolean {
  try {
    return disk.list(path).length === 0;
  } catch {
    return false;
  }
}

async function clusterOf(flags: ValuesOf<typeof FLAGS>): Promise<ParseResult<RestoredCluster>> {
  const name = flags.name;
  const advertised = parseUrls(flags["initial-advertise-peer-urls"]);
  if (!advertised.ok) return advertised;
  const cluster = parseInitialCluster(flags["initial-cluster"]);
  if (!cluster.ok) return err(cluster.reason.replace(/^error setting up initial cluster: /, ""));
  const error =
    validateInitialCluster(cluster.value, name) ??
    (await advertisedUrlsError(name, cluster.value.get(name)!, advertised.value, log));
  if (error !== undefined) return err(error);
  const members: InitialMember[] = [...cluster.value].map(([member, urls]) => ({
    name: member,
    peerUrls: urls.map(({ text }) => text),
  }));
  return ok({ name, members, token: flags["initial-cluster-token"] });
}

/** Copies the database out of a snapshot file, and checks its digest on the way. */
function copySnapshot(disk: Disk, path: string, directory: DataDirectory, skipsCheck: boolean): void {
  if (!disk.exists(path)) throw new Error(`open ${path}: no such file or directory`);
  const source = disk.open(path, "read");
  try {
    const size = source.size();
    // Upstream fails with this text when it looks for the digest.
    if (size < SNAPSHOT_DIGEST_BYTES) throw new Error(`seek ${path}: invalid argument`);
    const hasDigest = endsWithDigest(size);
    if (!hasDigest && !skipsCheck) throw new Error("snapshot missing hash but --skip-hash-check=false");
    disk.makeDirectory(directory.snap);
    const target = disk.open(directory.database, "create");
    const bytes = hasDigest ? size - SNAPSHOT_DIGEST_BYTES : size;
    const digest = digestOf(source, bytes, target);
    target.sync();
    target.close();
    if (!skipsCheck) mustEqual(bytesAt(source, bytes, SNAPSHOT_DIGEST_BYTES), digest);
    disk.syncDirectory(parentOf(directory.database));
  } finally {
    source.close();
  }
}

/**
 * A digest covers only the transfer. Without checksums, upstream's tool decides what is accepted.
 */
function mustBeIntact(disk: Disk, source: string, copied: string): void {
  const file = disk.open(copied, "read");
  try {
    const meta = findMeta((at) => bytesAt(file, at, SNAPSHOT_SECTOR_BYTES));
    const problem = typeof meta !== "string" && hasChecksums(meta) && checkDatabase(disk, copied).problems[0];
    if (problem)
      throw new Error(
        `${problem.text.replace(copied, source)}. If there is no other copy, run "etcdutl snapshot salvage ${source} OUTPUT"`,
      );
    if (typeof meta !== "string") mustHaveOrderedKeys(file);
  } finally {
    file.close();
  }
}

function bytesAt(source: DiskFile, position: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  source.read(bytes, 0, length, position);
  return bytes;
}

function mustEqual(expected: Uint8Array, digest: Uint8Array): void {
  if (Buffer.compare(expected, digest) === 0) return;
  throw new Error(`expected sha256 [${expected.join(" ")}], got [${digest.join(" ")}]`);
}

/** Alarms are kept, so that members restored by upstream's tool have the same state. */
function warnOfAlarms({ opened }: Committer): void {
  for (const { bucket, key } of opened.small) {
    if (bucket !== "alarm") continue;
    const { memberId, alarm } = decodeAlarmMember(key);
    log.warn(
      HERE,
      'the snapshot has an active alarm; the restored cluster rejects writes until you run "etcdctl alarm disarm"',
      {
        alarm:
          Object.entries(AlarmType)
            .find(([, value]) => value === alarm)?.[0]
            .toUpperCase() ?? alarm,
        "member-id": memberId.toString(16),
      },
    );
  }
}

/**
 * Raises the last revision with a record without a value, and marks everything up to there as
 * compacted. A client that knows later revisions of the old cluster can then not mistake new
 * changes for ones that it has seen.
 */
function bumpRevision(path: string, packer: OperationPacker, bump: number): void {
  const database = DatabaseFile.openLocked(path);
  const latest = lastRevision(database);
  database.close();
  const raised = latest + bump;
  log.info(HERE, "bumping latest revision", {
    "latest-revision": latest,
    "bump-amount": bump,
    "new-latest-revision": raised,
  });
  const key = encodeRecordKey(raised, 0, false);
  packer.put(BUCKETS.indexOf("key"), key, EMPTY_BYTES);
  log.info(HERE, "marking revision compacted", { revision: raised });
  packer.put(BUCKETS.indexOf("meta"), utf8Bytes("scheduledCompactRev"), key);
}
