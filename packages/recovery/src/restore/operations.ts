/** Restores a point of an archive into a database, and searches the archive for changes. */

import { createHash } from "node:crypto";
import { createReadStream, existsSync, mkdtempSync, rmSync } from "node:fs";
import { appendFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { equalBytes, errorMessage } from "@etcd-ts/base";
import type { Changes } from "@etcd-ts/mvcc";
import { decodeInternalRaftRequest, RaftRequestField } from "@etcd-ts/proto";
import { type Disk, RealDisk } from "@etcd-ts/storage";
import type { Archive } from "../archive/archive.ts";
import {
  type ArchiveFile,
  type Begun,
  type Catalog,
  chainsOf,
  findingsOf,
  pointText,
} from "../archive/catalog.ts";
import { renameDurably } from "../archive/directory-store.ts";
import { DamageError } from "../archive/errors.ts";
import { chooseTimeline, highestRevision, startingSnapshots, type Target } from "../decisions/restore.ts";
import { Playback, type ReplayHooks } from "./playback.ts";
import type { Replica } from "./replica.ts";

export interface ReadOptions extends ReplayHooks {
  /** The name of a timeline. Default: see `currentTimeline`. */
  readonly timeline?: string | undefined;
}

export interface RestoreOptions extends ReadOptions {
  /** The replay ends here, or by default at the end of the timeline. */
  readonly target?: Target | undefined;
  /** The name of the snapshot file to start from. Default: the newest one that is readable. */
  readonly fromSnapshot?: string | undefined;
  /** The new revision is this far above the highest in the archive. 0 keeps the revision. */
  readonly bump: number;
}

/** A file in which a database can be built. */
export interface Scratch {
  readonly disk: Disk;
  readonly path: string;
}

export type Restored = Awaited<ReturnType<typeof restoreDatabase>>;

/** Says why the restored data may be corrupt. Undefined if nothing suggests it. */
export function suspicionOf({ hasCorruptAlarm, checkFailure }: Restored): string | undefined {
  const reasons = [hasCorruptAlarm && "a CORRUPT alarm is active", checkFailure];
  return reasons.filter(Boolean).join("; ") || undefined;
}

/** Writes an ordinary snapshot to `output`, which must not exist. A failure leaves no file. */
export async function restore(archive: Archive, output: string, options: RestoreOptions) {
  if (existsSync(output)) throw new Error(`${output} already exists`);
  return await withScratch(async (scratch) => {
    const restored = await restoreDatabase(archive, await archive.catalogs(), scratch, options);
    const hash = createHash("sha256");
    for await (const chunk of createReadStream(scratch.path)) hash.update(chunk);
    await appendFile(scratch.path, hash.digest());
    await renameDurably(scratch.path, output);
    return restored;
  }, `${output}.partial-`);
}

/** Builds the database for a new cluster, without a sync, and describes it. */
export async function restoreDatabase(
  archive: Archive,
  catalogs: readonly Catalog[],
  { disk, path }: Scratch,
  options: RestoreOptions & { readonly newRevision?: number },
) {
  const catalog = chooseTimeline(catalogs, options.timeline, options.target);
  const bumped = options.newRevision ?? (options.bump > 0 ? highestRevision(catalogs) + options.bump : 0);
  if (bumped > 2 ** 52) throw new Error("the bumped revision is too large");
  const checkFailure = findingsOf(await archive.lastCheck(catalog.timeline));
  const target = options.target ?? endOf(catalog);
  const { replica, timeMs, snapshot } = await replayTo(archive, catalog, target, disk, path, options);
  try {
    const { index, summary, store, voters, hasCorruptAlarm } = replica;
    const newRevision = bumped || summary.revision;
    const found = { index, ...summary, keys: store.keyCount, timeMs, newRevision, voters, hasCorruptAlarm };
    const bytes = replica.finish(newRevision);
    const file = disk.open(path, "write");
    file.truncate(bytes);
    file.close();
    return { timeline: catalog.timeline, snapshot: snapshot.path, checkFailure, ...found };
  } finally {
    replica.close();
  }
}

/**
 * Replays a timeline into a database at `path`, from the best readable snapshot before the target.
 * The caller closes the replica.
 */
export async function replayTo(
  archive: Archive,
  catalog: Begun,
  target: Target,
  disk: Disk,
  path: string,
  options: ReplayHooks & Pick<RestoreOptions, "fromSnapshot">,
): Promise<{ replica: Replica; timeMs: number; snapshot: ArchiveFile }> {
  const name = options.fromSnapshot;
  const isNamed = (file: ArchiveFile) => name === undefined || basename(file.path) === basename(name);
  if (name !== undefined && !catalog.snapshots.some(isNamed))
    throw new Error(`timeline ${catalog.timeline} has no snapshot ${name}`);
  const snapshots = startingSnapshots(catalog, target).filter(isNamed);
  if (snapshots.length === 0) throw noSnapshot(catalog, catalog.snapshots.find(isNamed), target);
  warnOfIgnored(catalog, options);
  /** While a snapshot could not be read for another reason than damage, nothing is known. */
  let unknown: Error | undefined;
  for (;;) {
    const snapshot = snapshots.pop()!;
    const playback = new Playback(archive, catalog, snapshot, target, options);
    const replica = await playback.open(disk, path).catch((error) => {
      if (!(error instanceof DamageError)) unknown ??= error;
      if (snapshots.length === 0) throw unknown ?? error;
      options.onDamage?.(errorMessage(error), error);
    });
    if (!replica) continue;
    await playback.run(replica).catch((error) => {
      replica.close();
      throw unknown ?? error;
    });
    return { replica, timeMs: playback.timeMs, snapshot };
  }
}

/** What one revision did to the keys with a prefix. */
export interface RevisionSummary {
  readonly revision: number;
  readonly timeMs: number;
  /** The kind of request, such as `deleteRange`, `txn` or `leaseRevoke`. */
  readonly request: string;
  /** The user who sent the request. The name is empty without authentication. */
  readonly user: string;
  readonly puts: number;
  readonly deletes: number;
  readonly firstKey: Uint8Array;
}

export interface SearchOptions extends ReadOptions {
  readonly prefix: Uint8Array;
  readonly sinceMs: number;
  onChange(change: RevisionSummary): void;
  /** Each changed key with the prefix, also some from before `sinceMs`. `key` is only borrowed. */
  onKey?(key: Uint8Array, revision: number, isDelete: boolean, index: number): void;
}

/** Reports changes in order, including those that the cluster has compacted since. */
export async function findChanges(archive: Archive, options: SearchOptions): Promise<void> {
  const { prefix, sinceMs } = options;
  const catalog = chooseTimeline(await archive.catalogs(), options.timeline);
  const requests = new Map<number, string>(
    Object.entries(RaftRequestField).map(([name, field]) => [field, name]),
  );
  let searched: number | undefined;
  async function search(playback: Playback, replica: Replica, snapshot: ArchiveFile): Promise<void> {
    function onChange(revision: number, changes: Changes): void {
      const { entry, timeMs } = playback;
      const counts = { puts: 0, deletes: 0 };
      let firstKey: Uint8Array | undefined;
      for (let i = 0; i < changes.length; i++) {
        if (!equalBytes(changes.key(i).subarray(0, prefix.length), prefix)) continue;
        options.onKey?.(changes.key(i), revision, changes.isDelete(i), entry!.index);
        firstKey ??= Uint8Array.from(changes.key(i));
        counts[changes.isDelete(i) ? "deletes" : "puts"]++;
      }
      if (firstKey === undefined || timeMs < sinceMs) return;
      const { field, username: user } = decodeInternalRaftRequest(entry!.data!);
      options.onChange({ revision, timeMs, request: requests.get(field)!, user, ...counts, firstKey });
    }
    if (searched !== undefined && snapshot.revision > searched)
      options.onWarning?.(`revisions ${searched + 1} to ${snapshot.revision} are in a gap`);
    replica.store.listener = { onChange, unservedRevision: Number.POSITIVE_INFINITY };
    await playback.run(replica);
    searched = replica.summary.revision;
  }
  await withScratch((scratch) => replayEach(archive, catalog, scratch, options, search));
}

/** Opens each snapshot from a time on, with a playback up to the next one or the gap before it. */
export async function replayEach(
  archive: Archive,
  catalog: Begun,
  { disk, path }: Scratch,
  options: ReplayHooks & { readonly sinceMs?: number },
  visit: (playback: Playback, replica: Replica, snapshot: ArchiveFile) => Promise<void>,
): Promise<void> {
  const all = startingSnapshots(catalog, endOf(catalog)).sort((a, b) => a.last - b.last);
  if (all.length === 0) throw noSnapshot(catalog);
  warnOfIgnored(catalog, options);
  const start = all.findLastIndex(({ timeMs }) => timeMs < (options.sinceMs ?? 0));
  const snapshots = all.slice(Math.max(0, start));
  const chains = chainsOf(catalog);
  for (const [i, snapshot] of snapshots.entries()) {
    const next = snapshots[i + 1];
    const { end } = chains.find((chain) => chain.snapshots.includes(snapshot))!;
    const target: Target = next ? { by: "last", value: Math.min(next.last, end.last) } : endOf(catalog);
    const playback = new Playback(archive, catalog, snapshot, target, options);
    const replica = await playback.open(disk, path);
    await visit(playback, replica, snapshot).finally(() => replica.close());
  }
}

export function endOf({ head }: Begun): Target {
  return { by: "last", value: head.last };
}

function warnOfIgnored({ ignored }: Catalog, hooks: ReplayHooks): void {
  if (ignored.length > 0)
    hooks.onWarning?.(
      `ignored ${ignored.length} file(s) that are not authentic, such as ${JSON.stringify(ignored[0])}`,
    );
}

function noSnapshot({ timeline }: Catalog, first?: ArchiveFile, target?: Target): Error {
  if (first && target && first[target.by] > target.value)
    return new Error(`the first restorable point is ${pointText(first)}`);
  return new DamageError(
    `timeline ${timeline} has no snapshot, so it cannot be restored; "backup list" shows what can`,
  );
}

/** The file has decrypted data, so it is private, and removed even if the program exits early. */
export async function withScratch<T>(
  use: (scratch: Scratch) => Promise<T>,
  directoryPrefix = join(tmpdir(), "etcd-backup-"),
): Promise<T> {
  const directory = mkdtempSync(directoryPrefix);
  const remove = () => rmSync(directory, { recursive: true, force: true });
  process.once("exit", remove);
  try {
    return await use({ disk: new RealDisk(), path: join(directory, "db") });
  } finally {
    process.off("exit", remove);
    remove();
  }
}
