/**
 * Reads the values that are not in memory after a start from a checkpoint. It runs in the
 * background, from the database's first record on, as long as the cache has capacity. Each slice is
 * short. Until a value has been read, requests for it read its page. If a record is damaged, which
 * the checkpoint cannot show, the member ends here.
 */

import { setTimeout as passed } from "node:timers/promises";
import { type KeyValueStore, type RecordSource, visitChecked } from "@etcd-ts/mvcc";
import type { PinnedRoot, ReaderThread, RecordChunk } from "@etcd-ts/storage";

/** This takes about a millisecond on the event loop, and as long on three other threads. */
const SLICE_RECORDS = 1000;
const PAUSE_MS = 3;
/** While requests read from the database, they need the same threads. */
const CONTENDED_PAUSE_MS = 30;
/** Five seconds in all. Until the end, the pinned root keeps freed pages from being reused. */
const CONTENDED_PAUSES_MAX = 5000 / CONTENDED_PAUSE_MS;
/** Requests that waited for the start are served first. */
const DELAY_MS = 1000;

export async function warmValues(
  reader: ReaderThread,
  root: PinnedRoot,
  source: RecordSource,
  store: KeyValueStore,
  isStopped: () => boolean,
): Promise<void> {
  await passed(DELAY_MS);
  if (isStopped()) return;
  const visit = store.warming();
  const warm = (chunk: RecordChunk, lo: number, hi: number) => visitChecked(chunk, visit, source, lo, hi);
  const isMoreWanted = () => store.hasValueCacheCapacity && !isStopped();
  const nextPauseMs = pacerOf(reader);
  const pause = () => passed(nextPauseMs());
  let before: Promise<unknown> = Promise.resolve();
  await reader.load(root, (chunk) => {
    const visited = before.then(() => warmChunk(chunk, store, warm, isMoreWanted, pause));
    before = visited;
    return visited;
  });
  if (!isStopped()) root.release();
}

/** Returns a function that gives the milliseconds to wait after each slice. */
export function pacerOf(reader: { readonly fetches: number }): () => number {
  let { fetches } = reader;
  let contendedPauses = 0;
  return () => {
    const hasFetched = reader.fetches !== fetches;
    if (hasFetched) contendedPauses++;
    const isContended = hasFetched && contendedPauses <= CONTENDED_PAUSES_MAX;
    fetches = reader.fetches;
    return isContended ? CONTENDED_PAUSE_MS : PAUSE_MS;
  };
}

async function warmChunk(
  chunk: RecordChunk,
  store: KeyValueStore,
  warm: (chunk: RecordChunk, lo: number, hi: number) => void,
  isMoreWanted: () => boolean,
  pause: () => Promise<void>,
): Promise<boolean> {
  for (let lo = 0; lo < chunk.count && isMoreWanted(); lo += SLICE_RECORDS) {
    warm(chunk, lo, Math.min(lo + SLICE_RECORDS, chunk.count));
    store.reclaim();
    await pause();
  }
  return isMoreWanted();
}
