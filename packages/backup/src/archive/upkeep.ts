/** What operators change in an archive: they request a snapshot, and remove files. */

import { Readable } from "node:stream";
import { setTimeout as pause } from "node:timers/promises";
import type { Archive } from "./archive.ts";
import { hasFailedVerification } from "./catalog.ts";
import { currentTimeline } from "./lineage.ts";
import { allPaths, expiredPaths, type Retention } from "./retention.ts";

const POLL_MS = 1000;

/**
 * Has the uploader take a snapshot, and returns it. The uploader has the recipients, and it alone
 * can tell whether its database may be corrupt.
 */
export async function requestSnapshot(archive: Archive, waitMs: number) {
  const { timeline, snapshots } = currentTimeline(await archive.catalogs());
  const before = snapshots.at(-1);
  await archive.store.put(`${timeline}/request-${before?.timeMs ?? 0}`, Readable.from([]));
  for (const endMs = performance.now() + waitMs; performance.now() < endMs; ) {
    await pause(POLL_MS);
    const listed = await archive.catalog(timeline, before?.last);
    const snapshot = listed.snapshots.find(({ path }) => !snapshots.some((old) => old.path === path));
    if (snapshot) return { timeline, snapshot };
  }
  throw new Error(
    `no snapshot has arrived in timeline ${timeline} yet; the request stays. Look for "backup failed" in the members' logs`,
  );
}

/** The files of all timelines that `retention` does not need. */
export async function prunablePaths(archive: Archive, retention: Retention): Promise<string[]> {
  const catalogs = await archive.catalogs();
  const current = currentTimeline(catalogs);
  if (hasFailedVerification(current))
    throw new Error(
      `the last verification of timeline ${current.timeline} failed, so older files may be needed`,
    );
  return expiredPaths(
    current,
    catalogs.filter((other) => other !== current),
    retention,
  );
}

/** The files of a timeline. Throws if a plain restore needs them. */
export async function timelinePaths(archive: Archive, timeline: string): Promise<string[]> {
  const catalogs = await archive.catalogs();
  const catalog = catalogs.find((each) => each.timeline === timeline);
  if (catalog === undefined) throw new Error(`there is no timeline ${timeline}`);
  let isCurrent = false;
  try {
    isCurrent = currentTimeline(catalogs) === catalog;
  } catch {
    // Removing one of the rivals is how an operator decides.
  }
  if (isCurrent) throw new Error(`timeline ${timeline} is the current one`);
  return allPaths(catalog);
}
