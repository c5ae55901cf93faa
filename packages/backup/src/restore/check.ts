/** Finds out whether a plain restore works now, by doing one, and how much it would lose. */

import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { errorMessage } from "@etcd-ts/base";
import { type Archive, StorageError } from "../archive/archive.ts";
import { type Catalog, lastFile } from "../archive/catalog.ts";
import { currentTimeline } from "../archive/lineage.ts";
import { endOf, replayTo, withScratchFile } from "./operations.ts";
import type { ReplayHooks } from "./playback.ts";

const POLL_MS = 1000;
const WAIT_MS_MAX = 60_000;

export interface LiveCluster {
  /** It is at least that of every write that was acknowledged before the call. */
  position(): Promise<{ readonly clusterId: string; readonly index: number; readonly revision: number }>;
  hashKv(revision: number): Promise<{ hash: number; compactRevision: number } | "compacted" | "future">;
}

export interface CheckOptions extends ReplayHooks {
  readonly ageMsMax: number;
  readonly cluster?: LiveCluster | undefined;
}

export interface CheckResult {
  readonly status: "ok" | "too-old" | "not-restorable";
  readonly problem?: string;
  readonly timeline?: string;
  readonly revision?: number;
  /** No write that was older than this, when the archive was listed, is missing. */
  readonly ageSeconds?: number;
  /** What was compared with the running cluster. */
  readonly compared?: readonly ("cluster-id" | "index" | "hash")[];
}

/** Rejects if the storage or the cluster does not respond, since nothing is known then. */
export async function check(archive: Archive, options: CheckOptions): Promise<CheckResult> {
  const { cluster, ageMsMax } = options;
  const startMs = performance.now();
  const live = await cluster?.position();
  for (; ; await pause(POLL_MS)) {
    const catalogs = await archive.nonemptyCatalogs();
    let catalog: Catalog;
    try {
      if (catalogs.length === 0) throw new Error("there is no backup at this location");
      catalog = currentTimeline(catalogs);
      const owner = catalog.origin?.clusterId;
      if (live && owner !== undefined && owner !== live.clusterId)
        throw new Error(`the backup is of cluster ${owner}, and not of ${live.clusterId}`);
    } catch (error) {
      return { status: "not-restorable", problem: errorMessage(error) };
    }
    const end = lastFile(catalog);
    const waitedMs = performance.now() - startMs;
    // A time in the future shows only that a clock is wrong.
    const sinceWriteMs = Math.abs(Date.now() - end.timeMs);
    // A restore begins the indexes anew, and can keep the cluster ID.
    const isCaughtUp = live !== undefined && end.last >= live.index && end.revision >= live.revision;
    const ageMs = isCaughtUp ? Math.min(sinceWriteMs, waitedMs) : sinceWriteMs;
    const isRecent = isCaughtUp || ageMs <= ageMsMax;
    // After an idle period, the first write is missing for an interval although all is well.
    if (live && !isRecent && waitedMs + POLL_MS < Math.min(ageMsMax, WAIT_MS_MAX)) continue;
    const found = { timeline: catalog.timeline, revision: end.revision, ageSeconds: Math.ceil(ageMs / 1000) };
    const { problem, isHashEqual } = await tryRestore(archive, catalog, options);
    if (problem !== undefined) return { status: "not-restorable", problem, timeline: catalog.timeline };
    const compared = (["cluster-id", "index", "hash"] as const).filter(
      (_, i) => live && [catalog.origin, true, isHashEqual][i],
    );
    if (isRecent) return { status: "ok", ...found, compared };
    const meaning = live
      ? "the cluster has later ones"
      : "pass --endpoints to tell whether the cluster is idle";
    const age = `the last archived write is from ${new Date(end.timeMs).toISOString()}; ${meaning}`;
    return { status: "too-old", problem: age, ...found, compared };
  }
}

async function tryRestore(
  archive: Archive,
  catalog: Catalog,
  options: CheckOptions,
): Promise<{ problem?: string; isHashEqual?: boolean }> {
  let damage: Error | undefined;
  const onDamage = (message: string, cause?: Error) => (damage ??= cause ?? new Error(message));
  const restored = await withScratchFile(join(tmpdir(), "etcd-backup-"), async (path) => {
    const { replica } = await replayTo(archive, catalog, endOf(catalog), path, { ...options, onDamage });
    try {
      if (damage) throw damage;
      if (replica.hasCorruptAlarm) throw new Error("a CORRUPT alarm is active in the restored state");
      return { ...replica.digest(), compactRevision: replica.store.compactRevision };
    } finally {
      replica.close();
    }
  }).catch((error: Error) => {
    if (error instanceof StorageError) throw error;
    return error;
  });
  if (restored instanceof Error) return { problem: restored.message };
  const { revision, hashKv, compactRevision } = restored;
  const live = await options.cluster?.hashKv(revision);
  if (live === "future")
    return { problem: `the backup is of another cluster: this one lacks revision ${revision}` };
  // Hashes of different compactions cannot be compared.
  if (typeof live !== "object" || typeof hashKv !== "number" || live.compactRevision !== compactRevision)
    return {};
  if (live.hash !== hashKv) return { problem: `the backup and the cluster differ at revision ${revision}` };
  return { isHashEqual: true };
}
