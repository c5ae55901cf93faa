/**
 * What operators change in an archive: they create timelines, request a snapshot, and remove files.
 */

import { setTimeout as pause } from "node:timers/promises";
import { currentTimeline } from "../decisions/restore.ts";
import { mayExpire, planExpiry } from "../decisions/retention.ts";
import { no, type Verdict, yes } from "../decisions/verdict.ts";
import { type Archive, UnmarkedError } from "./archive.ts";
import {
  type ArchiveFile,
  type Catalog,
  endsOf,
  HEAD,
  isBegun,
  newTimeline,
  randomId,
  TIMELINE,
  type TimelineOrigin,
} from "./catalog.ts";
import { DamageError, StorageError } from "./errors.ts";

const POLL_MS = 1000;

/** The record `request`. Any snapshot that it does not list fulfills it. */
export interface SnapshotRequest {
  readonly known: readonly string[];
  readonly timeMs: number;
}

/**
 * Marks a new location, so that members use it. Returns false if it is marked already. `id` is the
 * random part of a timeline's name.
 */
export async function initialize(archive: Archive, id = randomId()): Promise<boolean> {
  const failure = await unmarkedError(archive);
  if (failure === undefined) return false;
  if (failure.isMissing) await archive.store.create();
  const catalogs = await archive.listCatalogs();
  if (catalogs.some(isBegun))
    throw new StorageError(
      `the location has a backup, but its file "${HEAD}" is missing or damaged. If you know that the newest files are there, add --rebuild-head`,
    );
  if (!failure.isMissing) throw failure;
  // An interrupted run leaves an authentic timeline, so any other one points to a wrong secret.
  if ((await archive.store.directories()).filter((name) => TIMELINE.test(name)).length > catalogs.length)
    throw new StorageError(
      "the location has timelines that are not authentic: the secret is missing or wrong",
    );
  if (catalogs.length === 0)
    await archive.writeRecord(`${newTimeline([], id)}/origin`, { supersedes: {} } satisfies TimelineOrigin);
  await archive.writeHead();
  return true;
}

/** An operator's override: takes the listing for complete. Returns the new head. */
export async function rebuildHead(archive: Archive): Promise<ArchiveFile> {
  if ((await unmarkedError(archive)) === undefined) throw new Error(`the file "${HEAD}" is intact`);
  const newest = (await archive.listCatalogs()).findLast(isBegun);
  if (newest === undefined)
    throw new StorageError("no authentic upload is listed: the location or the secret is wrong");
  await archive.store.create();
  await archive.writeHead({ timeline: newest.timeline, file: newest.head });
  return newest.head;
}

async function unmarkedError(archive: Archive): Promise<UnmarkedError | undefined> {
  try {
    await archive.catalogs();
    return undefined;
  } catch (error) {
    if (error instanceof UnmarkedError) return error;
    throw error;
  }
}

/**
 * Creates a timeline for a cluster that cannot prove that it continues one. Returns its name, and
 * the newest timeline that it supersedes.
 */
export async function adopt(archive: Archive, clusterId: string, id = randomId()) {
  const catalogs = await archive.catalogs();
  const timeline = newTimeline(catalogs, id);
  const origin: TimelineOrigin = { supersedes: endsOf(catalogs), clusterId };
  await archive.writeRecord(`${timeline}/origin`, origin);
  return { timeline, superseded: catalogs.findLast(isBegun) };
}

/**
 * Has the uploader take a snapshot, and returns it. The uploader has the recipients, and it alone
 * can tell whether its database may be corrupt.
 */
export async function requestSnapshot(archive: Archive, waitMs: number) {
  const { timeline, snapshots, head } = currentTimeline(await archive.catalogs());
  const request: SnapshotRequest = { known: snapshots.map(({ path }) => path), timeMs: Date.now() };
  await archive.writeRecord(`${timeline}/request`, request);
  for (const endMs = performance.now() + waitMs; performance.now() < endMs; ) {
    await pause(POLL_MS);
    const listed = await archive.tail(timeline, snapshots.at(-1)?.last ?? head.last);
    const snapshot = listed?.snapshots.find(({ path }) => !request.known.includes(path));
    if (snapshot) return { timeline, snapshot };
  }
  throw new Error(
    `no snapshot has arrived in timeline ${timeline} yet; the request stays. Look for "backup failed" in the members' logs`,
  );
}

/** Downloads a file, and returns whether its tag is right. Rejects if the download fails. */
export async function isIntact(archive: Archive, file: ArchiveFile): Promise<Verdict> {
  try {
    await archive.authenticate(file);
    return yes("its tag is right");
  } catch (error) {
    if (error instanceof DamageError) return no(error.message);
    throw error;
  }
}

/**
 * The files that no restore to a time after `sinceMs` needs. Unlike a member's retention, it
 * includes superseded timelines and files that may have writes of another cluster, and its base
 * need not be confirmed.
 */
export async function prunablePaths(archive: Archive, sinceMs: number): Promise<string[]> {
  const catalogs = await archive.catalogs();
  const current = currentTimeline(catalogs);
  const expiry = planExpiry(current, sinceMs);
  if (expiry === undefined) return [];
  const verdict = mayExpire({
    check: await archive.lastCheck(current.timeline),
    isBaseIntact: await isIntact(archive, expiry.base),
  });
  if (verdict.value !== "yes") throw new Error(`older files may be needed, because ${verdict.reason}`);
  const paths = [...expiry.unproven, ...expiry.expired].map(({ path }) => path);
  for (const other of catalogs) {
    const hasEnded = other.timeline < current.timeline && (other.head?.timeMs ?? 0) <= sinceMs;
    // The current timeline may have begun with the corrupt data that the other's check has found.
    if (hasEnded && (await archive.lastCheck(other.timeline)).failure === undefined)
      paths.push(...(await pathsOf(archive, other)));
  }
  return paths;
}

/** The files of a timeline. Throws if a plain restore needs them. */
export async function timelinePaths(archive: Archive, timeline: string): Promise<string[]> {
  const catalogs = await archive.catalogs();
  const catalog = catalogs.find((each) => each.timeline === timeline);
  if (catalog === undefined) throw new Error(`there is no timeline ${timeline}`);
  let current: Catalog | undefined;
  try {
    current = currentTimeline(catalogs);
  } catch {
    // Removing one of several current timelines is how an operator decides.
  }
  if (current === catalog) throw new Error(`timeline ${timeline} is the current one`);
  if (catalog.snapshots.length > 0 && current?.snapshots.length === 0)
    throw new Error(`timeline ${current.timeline}, which replaces it, has no snapshot yet`);
  return await pathsOf(archive, catalog);
}

/** Removes files. If they include the segment that `head` names, it first names another. */
export async function removePaths(archive: Archive, paths: readonly string[]): Promise<void> {
  const removed = new Set(paths);
  const begun = (await archive.catalogs()).filter(isBegun);
  const kept = begun.findLast(({ timeline }) => !removed.has(`${timeline}/origin`));
  if (kept !== undefined && begun.some(({ timeline }) => removed.has(`${timeline}/origin`)))
    await archive.writeHead({ timeline: kept.timeline, file: kept.head });
  await archive.store.remove(paths);
}

/** The origin goes first, so that a consent never outlives the records of its use. */
async function pathsOf(archive: Archive, { timeline, snapshots, segments }: Catalog): Promise<string[]> {
  const listed = (await archive.store.list(timeline, "")).map(({ name }) => name);
  const records = listed.filter((name) => /^(check|confirmed|request|restored-[0-9a-f]+)$/.test(name));
  return [
    ...["origin", ...records].map((name) => `${timeline}/${name}`),
    ...[...snapshots, ...segments].map(({ path }) => path),
  ];
}
