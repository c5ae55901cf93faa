/**
 * Finds out whether a backup can be restored, by replaying it, and how much a restore would lose.
 * The result says what was not checked. An error that proves nothing about the backup is thrown.
 */

import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { errorMessage } from "@etcd-ts/base";
import type { Archive } from "../archive/archive.ts";
import { type Begun, type CheckRecord, findingsOf } from "../archive/catalog.ts";
import { DamageError } from "../archive/errors.ts";
import { chooseTimeline } from "../decisions/restore.ts";
import type { KeyValueHash } from "../decisions/verdict.ts";
import { endOf, type ReadOptions, replayEach, replayTo, type Scratch } from "./operations.ts";
import { mustMatch } from "./playback.ts";
import type { Replica } from "./replica.ts";

const POLL_MS = 1000;
const WAIT_MS_MAX = 60_000;

type LiveHash = KeyValueHash | "compacted" | "future";

export interface LiveCluster {
  /** Returns a position at or after every write that was acknowledged before the call. */
  position(): Promise<{ readonly clusterId: string; readonly index: number; readonly revision: number }>;
  hashKv(revision: number): Promise<LiveHash>;
}

export interface CheckOptions extends ReadOptions {
  /** `latest` does what a plain restore does. `all` also compares every snapshot with the log. */
  readonly depth: "latest" | "all";
  /** Undefined if the age is not to be checked. */
  readonly ageMsMax?: number | undefined;
  readonly cluster?: LiveCluster | undefined;
  /** Whether damage, and a pass at the depth `all`, are recorded in the archive. */
  readonly records?: boolean;
}

export interface CheckResult {
  readonly status: "ok" | "too-old" | "not-restorable";
  readonly problem?: string;
  readonly timeline?: string;
  /** The revisions that were replayed. There is a gap between any two ranges. */
  readonly ranges?: readonly { readonly from: number; readonly to: number }[];
  /** The time of the last archived write. */
  readonly time?: string;
  /** What the check has not established. */
  readonly unchecked?: readonly string[];
}

type Digest = ReturnType<Replica["digest"]>;

interface Replayed {
  readonly ranges: NonNullable<CheckResult["ranges"]>;
  readonly digest: Digest;
  readonly compactRevision: number;
}

export async function check(archive: Archive, scratch: Scratch, options: CheckOptions): Promise<CheckResult> {
  let timeline: string | undefined;
  try {
    const { catalog, isRecent } = await recentTimeline(archive, options);
    timeline = catalog.timeline;
    const before = await archive.lastCheck(timeline);
    async function recordDamage(error: unknown, differsFromCluster = false): Promise<never> {
      if (options.records && error instanceof DamageError)
        await archive
          .recordDamage(catalog.timeline, error.finding, differsFromCluster)
          .catch((cause) => options.onWarning?.(`cannot record the failure: ${errorMessage(cause)}`));
      throw error;
    }
    // The cluster may compact during a long replay, so its hash is taken first. Its error waits,
    // because damage must be recorded in any case.
    const liveHash = options.cluster?.hashKv(catalog.head.revision);
    await Promise.allSettled([liveHash]);
    const replayed = await replay(archive, catalog, scratch, options).catch(recordDamage);
    const isHashEqual = compareWithCluster(replayed, await liveHash);
    if (isHashEqual === false)
      await recordDamage(
        new DamageError(`the backup and the cluster differ at revision ${replayed.digest.revision}`),
        true,
      );
    // The replay can take long, and it proves nothing about a failure that was recorded meanwhile.
    const recorded = await archive.lastCheck(timeline);
    if (recorded.failure !== undefined && !isDeepStrictEqual(recorded, before))
      throw new DamageError(`a failure was recorded during this check: ${recorded.failure}`);
    if (options.depth === "latest" && recorded.failure !== undefined)
      throw new DamageError(
        `an earlier check failed, and only one with --depth=all --record can clear that: ${findingsOf(recorded)}`,
      );
    const whyNotCompared = options.cluster
      ? "a compaction lies between them; write a key, and try again"
      : "--endpoints";
    if (isHashEqual === undefined && recorded.differsFromCluster)
      throw new DamageError(
        `the replay reaches revision ${replayed.digest.revision}, but only equal hashes of backup and cluster (${whyNotCompared}) and --record can clear this: ${findingsOf(recorded)}`,
      );
    if (options.records && options.depth === "all")
      await archive.writeRecord(`${timeline}/check`, { passedAtMs: Date.now() } satisfies CheckRecord);
    const unchecked = [
      options.depth === "latest" &&
        "earlier points, and whether the snapshot agrees with the log (--depth=all)",
      options.ageMsMax === undefined && "whether later writes are missing (--max-age, --endpoints)",
      !isHashEqual && `whether the backup has the cluster's data (${whyNotCompared})`,
      replayed.ranges.length > 1 && "whether the revisions before a gap have the cluster's data",
    ].filter((text) => text !== false);
    const time = new Date(catalog.head.timeMs).toISOString();
    const found = { timeline, ranges: replayed.ranges, time, unchecked };
    if (isRecent) return { status: "ok", ...found };
    const meaning = options.cluster
      ? "the cluster has later ones"
      : "pass --endpoints to tell whether the cluster is idle";
    return { status: "too-old", problem: `the last archived write is from ${time}; ${meaning}`, ...found };
  } catch (error) {
    if (!(error instanceof DamageError)) throw error;
    return { status: "not-restorable", problem: error.message, ...(timeline && { timeline }) };
  }
}

/** After an idle period, the first write is missing for an interval although all is well. */
async function recentTimeline(archive: Archive, { cluster, ageMsMax, timeline }: CheckOptions) {
  const startMs = performance.now();
  const live = await cluster?.position();
  for (; ; await pause(POLL_MS)) {
    const catalog = chooseTimeline(await archive.catalogs(), timeline);
    const { head } = catalog;
    if (live && head.clusterId !== live.clusterId)
      throw new DamageError(`the backup is of cluster ${head.clusterId}, and not of ${live.clusterId}`);
    // The revision is compared too, because a restore restarts the indexes and can keep the cluster
    // ID.
    const isCaughtUp = live !== undefined && head.last >= live.index && head.revision >= live.revision;
    // A time in the future shows only that a clock is wrong.
    const isRecent = ageMsMax === undefined || isCaughtUp || Math.abs(Date.now() - head.timeMs) <= ageMsMax;
    const mayWait = live && performance.now() - startMs + POLL_MS < Math.min(ageMsMax ?? 0, WAIT_MS_MAX);
    if (isRecent || !mayWait) return { catalog, isRecent };
  }
}

/** Throws at the first file that is unusable, even if others cover its entries. */
async function replay(
  archive: Archive,
  catalog: Begun,
  scratch: Scratch,
  options: CheckOptions,
): Promise<Replayed> {
  const ranges: { from: number; to: number }[] = [];
  let failure: Error | undefined;
  let last: (Omit<Replayed, "ranges"> & { index: number; hasCorruptAlarm: boolean }) | undefined;
  const hooks = { ...options, onDamage: (_: string, cause: Error) => (failure ??= cause) };
  function finish(replica: Replica, from: number): void {
    if (failure !== undefined) throw failure;
    const { index, hasCorruptAlarm, store } = replica;
    last = { index, hasCorruptAlarm, digest: replica.digest(), compactRevision: store.compactRevision };
    ranges.push({ from, to: last.digest.revision });
  }
  if (options.depth === "latest") {
    const { replica, snapshot } = await replayTo(
      archive,
      catalog,
      endOf(catalog),
      scratch.disk,
      scratch.path,
      hooks,
    );
    try {
      finish(replica, snapshot.revision);
    } finally {
      replica.close();
    }
  } else {
    await replayEach(archive, catalog, scratch, hooks, async (playback, replica, snapshot) => {
      const continues = last?.index === replica.index;
      if (continues) mustMatchSnapshot(last!.digest, replica.digest(), snapshot.path);
      await playback.run(replica);
      finish(replica, continues ? ranges.pop()!.from : snapshot.revision);
    });
  }
  if (last!.hasCorruptAlarm) throw new DamageError("a CORRUPT alarm is active in the restored state");
  return { ...last!, ranges };
}

function mustMatchSnapshot(replayed: Digest, found: Digest, path: string): void {
  try {
    mustMatch(replayed, found);
  } catch (error) {
    throw new DamageError(
      `the replayed log differs from ${path}: ${errorMessage(error)}; either that snapshot or the one before it is corrupt, and their neighbors may be`,
    );
  }
}

/** Whether the hashes are equal. Undefined if they cannot be compared. */
function compareWithCluster({ digest, compactRevision }: Replayed, live?: LiveHash): boolean | undefined {
  const { revision, hashKv } = digest;
  if (live === "future")
    throw new DamageError(`the backup is of another cluster: this one lacks revision ${revision}`);
  if (typeof live !== "object" || typeof hashKv !== "number" || live.compactRevision !== compactRevision)
    return undefined;
  return live.hash === hashKv;
}
