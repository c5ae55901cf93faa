/**
 * The stable part of the log, as raft reads it. The driver of a `RawNode` writes it, in the order
 * in which each `Ready` or storage message asks. Reads are synchronous and from memory: a log on a
 * disk keeps its recent part there.
 */

import type { ConfState, Entry, HardState, Snapshot } from "@etcd-ts/proto";

/** Returned by `term` for an index that was compacted. */
export const TERM_COMPACTED = -1;
/** Returned by `term` for an index beyond the end of the log. */
export const TERM_UNAVAILABLE = -2;

export interface InitialState {
  readonly hardState: HardState;
  readonly confState: ConfState;
}

export interface Storage {
  initialState(): InitialState;
  /** The first index that `entries` can return. Of the entry before it, only the term is known. */
  firstIndex(): number;
  lastIndex(): number;
  /**
   * The term of an entry in [firstIndex - 1, lastIndex]; otherwise one of the two constants above.
   */
  term(index: number): number;
  /**
   * Entries in [lo, hi), up to `bytesMax` of encoded size but at least one. Undefined if `lo` was
   * compacted. The array belongs to the caller. Requires `lo < hi <= lastIndex + 1`.
   */
  entries(lo: number, hi: number, bytesMax: number): Entry[] | undefined;
  /** A snapshot for a follower. Undefined while it is being made: raft retries later. */
  snapshot(): Snapshot | undefined;
}

/**
 * Entries that `Storage` has compacted, and that its owner can still read from a disk. With them a
 * leader serves a follower that would otherwise need a snapshot. All of them are committed.
 */
export interface CompactedEntries {
  /** Limit on the number of unacknowledged appends to a follower that is served from here. */
  readonly inflightMessagesMax: number;
  /**
   * Returns the term at `index` and the entries after it, up to `bytesMax` but at least one. Raft
   * sends a snapshot after `unavailable`. After `reading`, it waits for `RawNode.resumeAppends`.
   */
  after(
    follower: bigint,
    index: number,
    bytesMax: number,
  ): { readonly term: number; readonly entries: readonly Entry[] } | "reading" | "unavailable";
}
