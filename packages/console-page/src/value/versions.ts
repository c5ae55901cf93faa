/** The versions of one key: following the current one, and writing the next. */

import { equalBytes, keyBytes } from "@etcd-ts/base";
import type { Entry } from "@etcd-ts/client/browser";
import { parseLeaseId } from "@etcd-ts/client/lease-id";
import type { KeyValue } from "@etcd-ts/proto";
import type { Key } from "../keys/key.ts";
import { etcd, isVisible, keyReader } from "../session.ts";
import { useLoad } from "../ui/use-load.ts";

export type Version = Omit<KeyValue, "key">;

interface Live {
  readonly current: Version | undefined;
  /** The last version that was seen. Unlike `current`, it remains after a deletion. */
  readonly latest: Version | undefined;
}

const RENDER_INTERVAL_MS = 100;

/**
 * A hidden tab closes the watch: all tabs share the six connections that a browser opens to a host.
 */
export function useLiveKey(key: Key) {
  return useLoad<Live>(
    async (signal, show, previous) => {
      // Unlike the watch, this read works without a quorum.
      const first = await keyReader(signal).get(key, 0);
      let live: Live = { current: first, latest: first ?? previous?.latest };
      if (!isVisible.value) return live;
      show(live);
      let isScheduled = false;
      for await (const update of etcd.bytes().follow({ key: keyBytes(key), signal })) {
        const last = update.type === "reset" ? update.entries[0] : update.events.at(-1);
        const current = last?.value === undefined ? undefined : versionOf(last);
        if (current?.modRevision === live.current?.modRevision) continue;
        live = { current, latest: current ?? live.latest };
        if (isScheduled) continue;
        isScheduled = true;
        setTimeout(() => {
          isScheduled = false;
          show(live);
        }, RENDER_INTERVAL_MS);
      }
      return live;
    },
    [key],
    { refreshMs: 1000, reloadOn: isVisible.value },
  );
}

/** Writes only if `base` is still current, and keeps the lease. */
export async function writeAfter(base: Version | undefined, name: Key, value: Uint8Array) {
  const key = keyBytes(name);
  const result = await etcd
    .bytes()
    .txn()
    .if(key, "modRevision", "==", base?.modRevision ?? 0)
    .put(key, value, { keepLease: base !== undefined })
    .else((otherwise) => otherwise.get(key))
    .commit();
  if (result.succeeded) return { revisions: [result.revision] };
  const theirs = result.results[0] && versionOf(result.results[0]);
  // A browser can send a request twice, which then conflicts with itself.
  return theirs !== undefined && equalBytes(theirs.value, value) ? { revisions: [] } : { theirs };
}

function versionOf(entry: Entry<Uint8Array>): Version {
  return { ...entry, lease: parseLeaseId(entry.leaseId ?? "0") };
}
