/** The earlier versions of one key, also from before it was deleted. */

import { decodeEvent, decodeKeyValue, FilterType } from "@etcd-ts/proto";
import { type Key, keySpan } from "../keys/key.ts";
import { watchSpans } from "../keys/watch.ts";
import { etcd, keyReader, reasonOf } from "../session.ts";
import type { Version } from "./versions.ts";

export interface History {
  /** The newest comes first. */
  readonly versions: readonly (Version & { readonly deletedAt: number | undefined })[];
  /** With "searched", no deletion was found from the revision `since` on. */
  readonly end: "limit" | "compacted" | "searching" | "searched";
  readonly since: number;
}

/** A member reads every change of these revisions to find those of the key. */
const SEARCH_REVISIONS = 100_000;
/**
 * A browser cannot ask whether a watch has caught up. So the search is shown as finished after a
 * short silence, but still accepts the results of a slow member.
 */
const SILENCE_MS = { shown: 2000, closed: 20_000 };

/**
 * Shows at most `limit` versions up to `revision`, or up to now if that is 0. Each version leads to
 * the one before it, but only a watch finds the deletion before a creation.
 */
export async function readVersions(
  key: Key,
  revision: number,
  limit: number,
  signal: AbortSignal,
  show: (history: History) => void,
): Promise<History> {
  const reader = keyReader(signal);
  /** Continues `known` from the revision `at`. Returns where it stopped. */
  async function walk(known: History["versions"], at: number, deletions: readonly number[]) {
    const versions = [...known];
    try {
      for (let deletedAt: number | undefined; versions.length < limit; ) {
        const version = await reader.get(key, at);
        if (version) versions.push({ ...version, deletedAt });
        at = version ? version.modRevision - 1 : at || reader.revision;
        deletedAt = undefined;
        if (version && version.version > 1) continue;
        deletedAt = deletions.findLast((deletion) => deletion <= at);
        if (deletedAt === undefined) return { versions, end: "searching", at } as const;
        at = deletedAt - 1;
      }
      return { versions, end: "limit", at } as const;
    } catch (error) {
      if (reasonOf(error) === "compacted") return { versions, end: "compacted", at } as const;
      throw error;
    }
  }

  const newest = await walk([], revision, []);
  let history: History = { ...newest, since: Math.max(1, newest.at - SEARCH_REVISIONS) };
  if (newest.end !== "searching") return history;
  show(history);
  let [deletions, isCompacted] = [[] as number[], false];
  const finished = (): History =>
    history.end === "searching" ? { ...history, end: isCompacted ? "compacted" : "searched" } : history;
  const silence = new AbortController();
  const ended = AbortSignal.any([signal, silence.signal]);
  let timers: ReturnType<typeof setTimeout>[] = [];
  try {
    while (history.since <= newest.at) {
      const watch = { span: keySpan(key), startRevision: history.since, filters: [FilterType.NOPUT] };
      for await (const { compactRevision, events } of watchSpans(etcd.raw, [watch], ended)) {
        timers.forEach(clearTimeout);
        if (compactRevision > 0) {
          [history, isCompacted] = [{ ...history, since: compactRevision }, true];
          break;
        }
        const found = events.map((event) => decodeKeyValue(decodeEvent(event).kv!).modRevision);
        if (found[0]! <= newest.at) {
          deletions = [...deletions, ...found.filter((at) => at <= newest.at)].slice(-limit);
          history = { ...history, ...(await walk(newest.versions, newest.at, deletions)) };
          show(history);
        }
        if (found.at(-1)! >= newest.at) return finished();
        timers = [
          setTimeout(() => show(finished()), SILENCE_MS.shown),
          setTimeout(() => silence.abort(), SILENCE_MS.closed),
        ];
      }
    }
  } catch (error) {
    if (!silence.signal.aborted) throw error;
  } finally {
    timers.forEach(clearTimeout);
  }
  return finished();
}
