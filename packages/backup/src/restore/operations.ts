/** What operators do with an archive: restore, verify and search it. */

import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { appendFile, truncate } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { equalBytes, errorMessage } from "@etcd-ts/base";
import type { Changes } from "@etcd-ts/mvcc";
import { decodeInternalRaftRequest, RaftRequestField } from "@etcd-ts/proto";
import { type Archive, StorageError } from "../archive/archive.ts";
import {
  type ArchiveFile,
  type Catalog,
  chainsOf,
  hasFailedVerification,
  lastFile,
  pointText,
} from "../archive/catalog.ts";
import { renameDurably } from "../archive/directory-store.ts";
import { currentTimeline, historyOf, timelineLines } from "../archive/lineage.ts";
import { digestOf, mustMatch, Playback, type ReplayHooks, type Target } from "./playback.ts";
import type { Replica } from "./replica.ts";

export interface ReadOptions extends ReplayHooks {
  /** The name of a timeline, or `latest`. Default: see `currentTimeline`. */
  readonly timeline?: string | undefined;
}

export interface RestoreOptions extends ReadOptions {
  /** Default: the end of the timeline. */
  readonly target?: Target | undefined;
  /** The name of the snapshot file to start from. Default: the newest one that is readable. */
  readonly fromSnapshot?: string | undefined;
  /** The new revision is this far above the highest in the archive. 0 keeps the revision. */
  readonly bump: number;
  /** Replaces the highest revision in the archive, which a running cluster keeps raising. */
  readonly bumpFrom?: number;
}

/** Writes an ordinary snapshot to `output`, which must not exist. A failure leaves no file. */
export async function restore(archive: Archive, output: string, options: RestoreOptions) {
  if (existsSync(output)) throw new Error(`${output} already exists`);
  const catalogs = await archive.catalogs();
  const catalog = chooseTimeline(catalogs, options.timeline, options.target);
  const target = options.target ?? endOf(catalog);
  const highest = options.bumpFrom ?? Math.max(...catalogs.map((each) => lastFile(each).revision));
  const bumped = highest + options.bump;
  if (bumped > 2 ** 52) throw new Error("the bumped revision is too large");
  return await withScratchFile(`${output}.partial-`, async (path) => {
    const { replica, timeMs } = await replayTo(archive, catalog, target, path, options);
    try {
      const { summary, store } = replica;
      const newRevision = options.bump > 0 ? bumped : summary.revision;
      await truncate(path, replica.finish(newRevision, catalog.timeline));
      await appendFile(path, await digestOf(path));
      await renameDurably(path, output);
      return {
        timeline: catalog.timeline,
        index: replica.index,
        ...summary,
        keys: store.keyCount,
        timeMs,
        newRevision,
        hasCorruptAlarm: replica.hasCorruptAlarm,
      };
    } finally {
      replica.close();
    }
  });
}

/**
 * Replays a timeline into a database at `path`, from the newest readable snapshot before the
 * target. The caller closes the replica.
 */
export async function replayTo(
  archive: Archive,
  catalog: Catalog,
  target: Target,
  path: string,
  options: ReplayHooks & Pick<RestoreOptions, "fromSnapshot">,
): Promise<{ replica: Replica; timeMs: number }> {
  const snapshots = startingSnapshots(catalog, target, options.fromSnapshot);
  if (hasFailedVerification(catalog) && options.fromSnapshot === undefined)
    options.onDamage?.("the last verification of this timeline failed; see --from-snapshot");
  for (;;) {
    const playback = new Playback(archive, catalog, snapshots.pop()!, target, options);
    const replica = await playback.open(path).catch((error) => {
      if (snapshots.length === 0) throw error;
      options.onDamage?.(errorMessage(error), error);
    });
    if (!replica) continue;
    await playback.run(replica).catch((error) => {
      replica.close();
      throw error;
    });
    return { replica, timeMs: playback.timeMs };
  }
}

/** The snapshots from which a restore may start, oldest first. Throws if there is none. */
function startingSnapshots(catalog: Catalog, target: Target, name: string | undefined): ArchiveFile[] {
  const named = catalog.snapshots.filter(
    ({ path }) => name === undefined || basename(path) === basename(name),
  );
  if (name !== undefined && named.length === 0)
    throw new Error(`timeline ${catalog.timeline} has no snapshot ${name}`);
  const snapshots = named.filter((snapshot) => snapshot[target.by] <= target.value);
  if (snapshots.length === 0) throw noSnapshot({ ...catalog, snapshots: named });
  return snapshots;
}

/**
 * Replays a timeline from each snapshot to the next, compares the result with that snapshot, and
 * replays the rest. Throws at the first damage, or if the end cannot be restored. Returns the
 * verified ranges; there is a gap between any two. `records` writes the outcome to the archive.
 */
export async function verify(archive: Archive, options: ReadOptions & { readonly records?: boolean }) {
  const catalog = chooseTimeline(await archive.catalogs(), options.timeline);
  const { timeline } = catalog;
  const ranges = await verifiedRanges(archive, catalog, options).catch(async (error) => {
    if (options.records && !(error instanceof StorageError))
      await archive
        .recordVerification(timeline, false)
        .catch((cause) => options.onDamage?.(`cannot record the failure: ${errorMessage(cause)}`));
    throw error;
  });
  if (options.records) await archive.recordVerification(timeline, true);
  return { timeline, ranges, timeMs: lastFile(catalog).timeMs };
}

async function verifiedRanges(archive: Archive, catalog: Catalog, options: ReplayHooks) {
  const ranges: { from: number; to: number; hashKv: number | string }[] = [];
  let damage: Error | undefined;
  let replayed: { index: number; digest: ReturnType<Replica["digest"]> } | undefined;
  function onDamage(message: string, cause?: Error): void {
    damage ??= cause instanceof StorageError ? cause : new Error(`${message}; other files cover its entries`);
  }
  const hooks = { ...options, onDamage };
  await replayEach(archive, catalog, catalog.snapshots, hooks, async (playback, replica, snapshot) => {
    let from = snapshot.revision;
    if (replayed?.index === replica.index) {
      from = ranges.pop()!.from;
      try {
        mustMatch(replayed.digest, replica.digest());
      } catch (error) {
        throw new Error(
          `the replayed log differs from ${snapshot.path}: ${errorMessage(error)}; to restore without that snapshot, pass an earlier one to --from-snapshot`,
        );
      }
    }
    await playback.run(replica);
    if (damage !== undefined) throw damage;
    replayed = { index: replica.index, digest: replica.digest() };
    ranges.push({ from, to: replayed.digest.revision, hashKv: replayed.digest.hashKv });
  });
  return ranges;
}

/** What one revision did to the keys with a prefix. */
export interface Change {
  readonly revision: number;
  readonly timeMs: number;
  /** The kind of request, such as `deleteRange`, `txn` or `leaseRevoke`. */
  readonly request: string;
  /** Empty without authentication. */
  readonly user: string;
  readonly puts: number;
  readonly deletes: number;
  readonly firstKey: Uint8Array;
}

export interface SearchOptions extends ReadOptions {
  readonly prefix: Uint8Array;
  readonly sinceMs: number;
  onChange(change: Change): void;
  /** Each changed key with the prefix, also some from before `sinceMs`. `key` is only borrowed. */
  onKey?(key: Uint8Array, revision: number, isDelete: boolean, index: number): void;
}

/** Reports changes in order, including those that the cluster has compacted since. */
export async function findChanges(archive: Archive, options: SearchOptions): Promise<void> {
  const { prefix, sinceMs } = options;
  const catalogs = await archive.catalogs();
  const chosen = chooseTimeline(catalogs, options.timeline);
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
        if (revision > (searched ?? 0))
          options.onKey?.(changes.key(i), revision, changes.isDelete(i), entry!.index);
        firstKey ??= Uint8Array.from(changes.key(i));
        counts[changes.isDelete(i) ? "deletes" : "puts"]++;
      }
      // Timelines of one history may overlap.
      if (firstKey === undefined || timeMs < sinceMs || revision <= (searched ?? 0)) return;
      const { field, username: user } = decodeInternalRaftRequest(entry!.data!);
      options.onChange({ revision, timeMs, request: requests.get(field)!, user, ...counts, firstKey });
    }
    if (searched !== undefined && snapshot.revision > searched)
      options.onDamage?.(`revisions ${searched + 1} to ${snapshot.revision} are in a gap`);
    replica.store.listener = { onChange, unservedRevision: Number.POSITIVE_INFINITY };
    await playback.run(replica);
    searched = Math.max(searched ?? 0, replica.summary.revision);
  }
  for (const catalog of options.timeline ? [chosen] : historyOf(chosen, catalogs)) {
    const { snapshots } = catalog;
    if (catalog !== chosen && (snapshots.length === 0 || lastFile(catalog).timeMs < sinceMs)) continue;
    const start = snapshots.findLastIndex(({ timeMs }) => timeMs < sinceMs);
    await replayEach(archive, catalog, snapshots.slice(Math.max(0, start)), options, search);
  }
}

/** Opens each snapshot, with a playback up to the next one or the gap before it. */
async function replayEach(
  archive: Archive,
  catalog: Catalog,
  snapshots: readonly ArchiveFile[],
  hooks: ReplayHooks,
  visit: (playback: Playback, replica: Replica, snapshot: ArchiveFile) => Promise<void>,
): Promise<void> {
  if (snapshots.length === 0) throw noSnapshot(catalog);
  const chains = chainsOf(catalog);
  await withScratchFile(join(tmpdir(), "etcd-backup-"), async (path) => {
    for (const [i, snapshot] of snapshots.entries()) {
      const next = snapshots[i + 1];
      const { end } = chains.find((chain) => chain.snapshots.includes(snapshot))!;
      const target: Target = next ? { by: "last", value: Math.min(next.last, end.last) } : endOf(catalog);
      const playback = new Playback(archive, catalog, snapshot, target, hooks);
      const replica = await playback.open(path);
      await visit(playback, replica, snapshot).finally(() => replica.close());
    }
  });
}

function chooseTimeline(catalogs: readonly Catalog[], name: string | undefined, target?: Target): Catalog {
  if (name === "latest") return latestTimeline(catalogs);
  const fitting = (filesOf: (catalog: Catalog) => readonly ArchiveFile[]) =>
    catalogs.filter(
      (catalog) =>
        target === undefined ||
        (filesOf(catalog).some((file) => file[target.by] <= target.value) &&
          (target.by === "timeMs" || target.value <= lastFile(catalog)[target.by])),
    );
  const choices = name
    ? [catalogs.filter(({ timeline }) => timeline === name)]
    : [
        fitting(({ snapshots }) => snapshots),
        fitting(({ segments }) => segments),
        catalogs.length === 1 ? catalogs : [],
      ];
  const found = choices.find(({ length }) => length > 0);
  if (found === undefined) throw new Error(`no timeline fits:${timelineLines(catalogs)}`);
  return currentTimeline(found);
}

/** The newest timeline, unless another cluster has written after it. */
function latestTimeline(catalogs: readonly Catalog[]): Catalog {
  const newest = catalogs.at(-1)!;
  const history = historyOf(newest, catalogs);
  const endMs = Math.max(lastFile(newest).timeMs, newest.origin?.timeMs ?? 0);
  const later = catalogs.filter((other) => !history.includes(other) && lastFile(other).timeMs > endMs);
  if (later.length === 0) return currentTimeline(history);
  throw new Error(
    `the newest timeline was not written last; choose one by its name:${timelineLines([...later, newest])}`,
  );
}

export function endOf(catalog: Catalog): Target {
  return { by: "last", value: lastFile(catalog).last };
}

function noSnapshot({ timeline, snapshots: [first] }: Catalog): Error {
  return new Error(
    first
      ? `the first restorable point is ${pointText(first)}`
      : `timeline ${timeline} has no snapshot, so it cannot be restored; "backup list" shows what can`,
  );
}

/** The file has decrypted data, so it is private, and removed even if the program exits early. */
export async function withScratchFile<T>(
  directoryPrefix: string,
  use: (path: string) => Promise<T>,
): Promise<T> {
  const directory = mkdtempSync(directoryPrefix);
  const remove = () => rmSync(directory, { recursive: true, force: true });
  process.once("exit", remove);
  try {
    return await use(join(directory, "db"));
  } finally {
    process.off("exit", remove);
    remove();
  }
}
