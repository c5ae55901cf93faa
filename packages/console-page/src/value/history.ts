/** The earlier versions of one key, also from before it was deleted. */

import { keyBytes } from "@etcd-ts/base";
import { decodeEvent, decodeKeyValue, FilterType } from "@etcd-ts/proto";
import type { Key } from "../keys/key.ts";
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
export async function readHistory(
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
  search: while (history.since <= newest.at) {
    const stream = etcd.raw.watch.watch({ signal });
    const request = { key: keyBytes(key), startRevision: history.since, filters: [FilterType.NOPUT] };
    stream.send({ case: "createRequest", value: request });
    let [timers, isSilent] = [[] as ReturnType<typeof setTimeout>[], false];
    const close = () => {
      isSilent = true;
      stream.cancel();
    };
    try {
      for await (const { compactRevision, canceled, cancelReason, events } of stream) {
        timers.forEach(clearTimeout);
        if (compactRevision > 0) {
          [history, isCompacted] = [{ ...history, since: compactRevision }, true];
          continue search;
        }
        if (canceled) throw new Error(cancelReason);
        const found = events.map((event) => decodeKeyValue(decodeEvent(event).kv!).modRevision);
        if (found[0]! <= newest.at) {
          deletions = [...deletions, ...found.filter((at) => at <= newest.at)].slice(-limit);
          history = { ...history, ...(await walk(newest.versions, newest.at, deletions)) };
          show(history);
        }
        if (found.at(-1)! >= newest.at) break search;
        timers = [setTimeout(() => show(finished()), SILENCE_MS.shown), setTimeout(close, SILENCE_MS.closed)];
      }
    } catch (error) {
      if (!isSilent) throw error;
    } finally {
      timers.forEach(clearTimeout);
    }
    if (!isSilent) throw new Error("the member has closed the watch");
    break;
  }
  return finished();
}
