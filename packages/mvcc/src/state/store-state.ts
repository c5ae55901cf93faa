/**
 * What reads, writes and compaction share. The write in progress changes the index, but only its
 * end moves `currentRevision`. So a reader between two slices of a write sees the state before it.
 */

import { equalBytes } from "@etcd-ts/base";
import type { Backend } from "@etcd-ts/storage";
import type { KeyIndex } from "../index/key-index.ts";
import type { ResponseHeaders } from "./response-header.ts";
import { type ChangeListener, type LeaseAttachments, StoreCounters } from "./store-types.ts";

/** A read that continues in a later turn. Compaction removes nothing that its revision sees. */
export interface PinnedReader {
  readonly revision: number;
}

export class StoreState {
  readonly readers = new Set<PinnedReader>();
  readonly countMemo = new CountMemo();
  readonly counters = new StoreCounters();
  listener: ChangeListener | undefined;
  currentRevision = 1;
  compactRevision = -1;
  /** The newest compaction that may have removed records. */
  removedRevision = -1;
  /**
   * `finishedCompactRev` (−1: none) and `scheduledCompactRev` (0: none), as the database has them
   * or will have them.
   */
  finishedMark = -1;
  scheduledMark = 0;
  /** While this is above 0, no removal runs. */
  removalDelays = 0;
  /** A write task has run its first slice but not its last. */
  isWriting = false;
  /** The number of live keys when that write began. */
  keyCountBeforeWrite = 0;

  constructor(
    readonly index: KeyIndex,
    readonly backend: Backend,
    readonly leases: LeaseAttachments,
    readonly headers: ResponseHeaders,
  ) {}

  /**
   * Whether a suspended read or the change listener still needs what a compaction at `revision`
   * removes.
   */
  isReadBelow(revision: number): boolean {
    if (this.listener !== undefined && this.listener.unservedRevision < revision) return true;
    for (const reader of this.readers) if (reader.revision < revision) return true;
    return false;
  }
}

const ENTRIES = 64;

interface Entry {
  readonly revision: number;
  readonly low: Uint8Array;
  readonly high: Uint8Array | undefined;
  readonly count: number;
}

/**
 * Remembers counts of ranges that a client reads page by page at a pinned revision. After a page,
 * the number of keys from its end on is the count before it less the page, whatever was written
 * since. Without this, the count for each page would read every creation and deletion since that
 * revision.
 *
 * A count at a revision never changes, so entries are never wrong. New ones overwrite the oldest.
 */
class CountMemo {
  private readonly entries: Entry[] = [];
  private next = 0;

  /** Keeps the bytes, which must not change. */
  remember(revision: number, low: Uint8Array, high: Uint8Array | undefined, count: number): void {
    this.entries[this.next] = { revision, low, high, count };
    this.next = (this.next + 1) % ENTRIES;
  }

  /** Returns −1 if the count is unknown. */
  recall(revision: number, low: Uint8Array, high: Uint8Array | undefined): number {
    for (const entry of this.entries) {
      if (entry.revision !== revision || !equalBytes(entry.low, low)) continue;
      if (
        entry.high === high ||
        (entry.high !== undefined && high !== undefined && equalBytes(entry.high, high))
      ) {
        return entry.count;
      }
    }
    return -1;
  }
}
