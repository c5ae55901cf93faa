/**
 * `migrate --data-dir DIR --target-version X.Y`: marks a stopped member's database with the version
 * of another release. It moves one minor version at a time, as far as the releases' layouts allow
 * (`formats.md`).
 */

import { HERE, utf8Bytes } from "@etcd-ts/base";
import {
  CommandError,
  command,
  EXIT_BAD_ARGUMENTS,
  EXIT_ERROR,
  parseFlagValue,
  type ValuesOf,
} from "@etcd-ts/command-line";
import { log } from "@etcd-ts/logging";
import { decodeInternalRaftRequest, type Entry, EntryType, RaftRequestField } from "@etcd-ts/proto";
import { type FoundLog, findV2Data, SERVER_VERSION, storageVersionOf } from "@etcd-ts/server";
import {
  BUCKETS,
  type Committer,
  type DataDirectory,
  dataDirectory,
  LOG_START,
  newestWalSnapshot,
  OperationPacker,
  RealDisk,
  readWal,
  walExists,
} from "@etcd-ts/storage";
import { mustExist } from "../file/database-file.ts";
import { openForWriting } from "../file/locks.ts";
import { GLOBAL_FLAGS, type GlobalFlags } from "./global-flags.ts";

const META = BUCKETS.indexOf("meta");
const STORAGE_VERSION = utf8Bytes("storageVersion");
/** The oldest layout, which is also the last one that stores no version. */
const OLDEST_MINOR = 5;
const NEWEST_MINOR = Number(SERVER_VERSION.split(".")[1]);

interface Version {
  readonly major: number;
  readonly minor: number;
}

const FLAGS = {
  "data-dir": ["string", "", "Path to the etcd data dir", { required: true }],
  "target-version": [
    "string",
    "",
    'Target etcd version to migrate contents of data dir. Minimal value 3.5. Format "X.Y" for example 3.6.',
    { required: true },
  ],
  force: [
    "bool",
    false,
    "Ignore migration failure and forcefully override storage version. Not recommended.",
  ],
} as const;

export const migrateCommand = command({
  name: "migrate",
  text: "Migrates schema of etcd data dir files to make them compatible with different etcd version",
  flags: FLAGS,
  inherits: GLOBAL_FLAGS,
  run: ({ flags }) => migrate(flags),
});

function migrate(flags: GlobalFlags & ValuesOf<typeof FLAGS>): void {
  const target = parseTarget(flags["target-version"]);
  const directory = dataDirectory(flags["data-dir"]);
  mustExist(new RealDisk(), directory.database);
  const committer = openForWriting(directory.database, flags.timeout);
  try {
    const rejection = move(committer, target, directory);
    if (rejection === undefined) return;
    if (!flags.force) throw new CommandError(EXIT_ERROR, rejection);
    log.info(HERE, "normal migrate failed, trying with force", { error: rejection });
    setVersion(committer, target);
    if (isStored(target))
      log.warn(HERE, "forcefully set storage version", {
        "storage-version": `${target.major}.${target.minor}`,
      });
    else log.warn(HERE, "forcefully cleared storage version");
  } finally {
    committer.close();
  }
}

/** Parses "X.Y". */
function parseTarget(text: string): Version {
  const parts = text.split(".");
  if (parts.length !== 2) {
    throw new CommandError(
      EXIT_BAD_ARGUMENTS,
      `wrong target version format, expected "X.Y", got ${JSON.stringify(text)}`,
    );
  }
  const [major, minor] = parts.map((part) => {
    const value = parseFlagValue("int", part);
    if (value.ok) return Number(value.value);
    throw new CommandError(EXIT_BAD_ARGUMENTS, `failed to parse target version: ${value.reason}`);
  }) as [number, number];
  if (major < 3 || (major === 3 && minor < OLDEST_MINOR)) {
    const reason = `target version "${major}.${minor}" not supported. Minimal "3.${OLDEST_MINOR}"`;
    throw new CommandError(EXIT_BAD_ARGUMENTS, reason);
  }
  return { major, minor };
}

/** Changes one minor version at a time. Returns the reason if a step is not allowed. */
function move(
  committer: Committer,
  { major, minor: target }: Version,
  directory: DataDirectory,
): string | undefined {
  const stored = storageVersionOf(committer.opened);
  // Not even --force overrides this, because the layout of the database is unknown.
  if (stored === "")
    throw new CommandError(EXIT_ERROR, "cannot detect storage schema version: missing term information");
  const [currentMajor, current = 0] = stored.split(".").map(Number);
  if (currentMajor === major && current === target) {
    log.info(HERE, "storage version up-to-date", { "storage-version": `${major}.${target}` });
    return undefined;
  }
  if (currentMajor !== major)
    return "cannot create migration plan: changing major storage version is not supported";
  if (major > 3 || Math.max(current, target) > NEWEST_MINOR) {
    const unknown = target < current ? current : Math.max(current, NEWEST_MINOR) + 1;
    return `cannot create migration plan: version "${major}.${unknown}.0" is not supported`;
  }
  const found = readLog(directory.wal);
  const ofLog = logVersion(found.entries);
  if (target < current && ofLog > target) {
    return `cannot downgrade storage, WAL contains newer entries, as the target version (3.${target}.0) is lower than the version (3.${ofLog}.0) detected from WAL logs`;
  }
  const v2Data =
    target > current ? findV2Data(new RealDisk(), directory, found, committer.opened) : undefined;
  if (v2Data !== undefined) return `cannot upgrade storage: ${v2Data}, which releases after 3.5 cannot keep`;
  const step = Math.sign(target - current);
  for (let minor = current + step; ; minor += step) {
    setVersion(committer, { major, minor });
    log.info(HERE, "updated storage version", { "new-storage-version": `3.${minor}.0` });
    if (minor === target) return undefined;
  }
}

/** The newest snapshot record, and the entries after it. */
function readLog(directory: string): Pick<FoundLog, "snapshot" | "entries"> {
  const disk = new RealDisk();
  if (!walExists(disk, directory)) return { snapshot: LOG_START, entries: [] };
  const snapshot = newestWalSnapshot(disk, directory) ?? LOG_START;
  return { snapshot, entries: readWal(disk, directory, snapshot).entries };
}

function isStored({ major, minor }: Version): boolean {
  return major > 3 || minor > OLDEST_MINOR;
}

function setVersion(committer: Committer, version: Version): void {
  const packer = new OperationPacker();
  if (isStored(version)) packer.put(META, STORAGE_VERSION, utf8Bytes(`${version.major}.${version.minor}.0`));
  else packer.delete(META, STORAGE_VERSION);
  const { database } = committer;
  database.apply(packer.finish());
  database.commit({ readers: [] });
}

// Finds the oldest release that understands the entries of a log after its last snapshot
// (`formats.md`). A database can be moved back to 3.5 at most; all entries are of 3.5 or
// older, except for one kind that only tests of 3.6 write.

const OLDEST_WAL_MINOR = 5;
const MINOR_OF_VERSION_TEST = 6;

/** Returns the minor version. */
function logVersion(entries: readonly Entry[]): number {
  const isNewer = entries.some(({ type, data }) => type === EntryType.Normal && isVersionTest(data));
  return isNewer ? MINOR_OF_VERSION_TEST : OLDEST_WAL_MINOR;
}

function isVersionTest(data: Uint8Array | undefined): boolean {
  if (data === undefined || data.length === 0) return false;
  return decodeInternalRaftRequest(data).field === RaftRequestField.downgradeVersionTest;
}
