/**
 * Serves followers that lag behind the log in memory from the leader's WAL, and tells the WAL what
 * to keep for them. They get ordinary appends, so they can be upstream members.
 *
 *     raft ─ after ─> page in memory? ─ no ─> CatchUpCommand .. catch-up-read ─> resumeAppends
 *                          │ yes                                     │ unavailable, failed
 *                          └─> append                                └─> snapshot
 *
 * Invariants: a follower costs one page, one read in flight, and a window of appends. It is served
 * only if it has acknowledged an entry in this leader's term, or has its snapshot. Equal indexes and
 * terms do not prove a common history, because a restore keeps the IDs and numbers the log anew.
 */

import type { Entry } from "@etcd-ts/proto";
import { type CompactedEntries, countWithin, type Progress } from "@etcd-ts/raft";
import {
  type CatchUpRead,
  type CatchUpResult,
  DEFAULT_WAL_OPTIONS,
  NO_RETENTION,
  type WalPosition,
  type WalRetention,
} from "@etcd-ts/storage";
import { AFTER_SNAPSHOT_MS } from "../limits.ts";
import type { MemberLogger } from "../log/member-logger.ts";
import type { MemberRecord } from "../membership/member-record.ts";

/**
 * - `off`: a follower that lags behind the log in memory gets a snapshot, as upstream.
 * - `read`: it is served from the segments that the WAL has anyway.
 * - `retain`: the WAL also keeps segments for it.
 */
export type CatchUpMode = "off" | "read" | "retain";

/** Completed by the event `catch-up-read`. */
export interface CatchUpCommand extends CatchUpRead {
  readonly follower: bigint;
}

export interface CatchUpContext {
  readonly id: bigint;
  readonly nowMs: number;
  readonly appendBytesMax: number;
  readonly effects: { readonly catchUpReads: CatchUpCommand[] };
  readonly memberLogger: MemberLogger;
  readonly metrics: { catchUpReadFailures: number };
  readonly backend: { readonly size: number };
  readonly membership: { list(): readonly MemberRecord[] };
  readonly raft: {
    readonly committedIndex: number;
    readonly compacted: WalPosition;
    progressOf(member: bigint): Readonly<Progress> | undefined;
    resumeAppends(member: bigint): void;
  };
}

/** The entries after `index`. */
type Page = Extract<CatchUpResult, { kind: "entries" }> & { readonly index: number };

/** A follower that is being served from the WAL. */
interface CatchUp {
  readonly firstIndex: number;
  readonly beganAtMs: number;
  page: Page;
  loggedAtMs: number;
  usedAtMs: number;
}

interface SentSnapshot {
  readonly index: number;
  arrivedAtMs?: number;
  /** When its receiver last responded, or was still receiving it. */
  reachedAtMs: number;
}

const APPENDS_PER_PAGE = 4;
const READ_MS_MAX = 30_000;
const LOG_INTERVAL_MS = 10_000;
/** A catch-up ends if its follower has not responded for this long. */
const SILENCE_MS_MAX = 10_000;
const USUAL_WAL_BYTES = DEFAULT_WAL_OPTIONS.segmentsMax * DEFAULT_WAL_OPTIONS.segmentSizeBytes;
/** The WAL measures a lag in segments, and always serves the last two. */
const LAG_BYTES_MIN = 2 * DEFAULT_WAL_OPTIONS.segmentSizeBytes;
/** Applying a small entry takes about as long as sending this much of a snapshot. */
const ENTRY_COST_BYTES = 1024;
/** Entries that cost less take under a second, so a snapshot would gain little. */
const COST_BYTES_MIN = 32 * 2 ** 20;

export class CatchUps implements CompactedEntries {
  /** This is far less than the queue of a peer's stream, beyond which messages are dropped. */
  readonly inflightMessagesMax = 16;
  private readonly catchUps = new Map<bigint, CatchUp>();
  private readonly reads = new Map<bigint, { readonly index: number; readonly beganAtMs: number }>();
  /** For each follower, the index after which the WAL has failed to serve it. */
  private readonly unavailable = new Map<bigint, number>();
  /** The last snapshot of each follower that has not caught up since, or only just. */
  private readonly snapshots = new Map<bigint, SentSnapshot>();
  /** The largest size of the database in this process, and the commit index when it last shrank. */
  private readonly sizes = { last: 0, peak: 0, shrunkAtIndex: 0 };

  /** `quotaBytes` may be Infinity. */
  constructor(
    private readonly context: CatchUpContext,
    private readonly mode: CatchUpMode,
    private readonly quotaBytes: number,
  ) {}

  // ---- serving a follower -----------------------------------------------------------------------

  after(follower: bigint, index: number, bytesMax: number): ReturnType<CompactedEntries["after"]> {
    const { context } = this;
    const catchUp = this.catchUps.get(follower);
    if (catchUp !== undefined) catchUp.usedAtMs = context.nowMs;
    const page = catchUp?.page;
    if (page !== undefined && page.index <= index && index < page.end.index)
      return appendOf(page, index, bytesMax);
    if (this.unavailable.get(follower) === index) return "unavailable";
    const pending = this.reads.get(follower);
    const isLate = pending !== undefined && context.nowMs - pending.beganAtMs > READ_MS_MAX;
    if (pending !== undefined && !isLate) return "reading";
    const reason = isLate ? "the read has timed out" : this.reasonForSnapshot(follower, index);
    if (reason !== undefined) {
      this.fallBack(follower, index, reason, isLate);
      return "unavailable";
    }
    const read: CatchUpCommand = {
      follower,
      index,
      location: page?.end.index === index ? page.end : undefined,
      last: context.raft.compacted,
      bytesMax: APPENDS_PER_PAGE * context.appendBytesMax,
      lagBytesMax: this.lagBytesMax(index, this.followsSnapshot(follower, index)),
    };
    this.reads.set(follower, { index, beganAtMs: context.nowMs });
    context.effects.catchUpReads.push(read);
    return "reading";
  }

  private reasonForSnapshot(follower: bigint, index: number): string | undefined {
    const { raft, backend } = this.context;
    if (this.followsSnapshot(follower, index)) return undefined;
    if (raft.progressOf(follower)!.match === 0) return "it has acknowledged no entry in this term";
    if (this.quotaShareBytes(index) < LAG_BYTES_MIN) return "the quota is almost used up";
    const applyCostBytes = (raft.committedIndex - index) * ENTRY_COST_BYTES;
    return applyCostBytes > Math.max(backend.size, COST_BYTES_MIN) ? "a snapshot is quicker" : undefined;
  }

  private followsSnapshot(follower: bigint, index: number): boolean {
    const snapshot = this.snapshots.get(follower);
    return snapshot?.arrivedAtMs !== undefined && index >= snapshot.index;
  }

  onRead(follower: bigint, result: CatchUpResult): void {
    const { raft } = this.context;
    const { index } = this.reads.get(follower)!;
    this.reads.delete(follower);
    if (raft.progressOf(follower) === undefined) return;
    if (result.kind !== "entries") this.fallBack(follower, index, result.reason, result.kind === "failed");
    else this.keepPage(follower, { ...result, index });
    raft.resumeAppends(follower);
  }

  private fallBack(follower: bigint, index: number, reason: string, isFailure: boolean): void {
    this.catchUps.delete(follower);
    this.unavailable.set(follower, index);
    if (isFailure) this.context.metrics.catchUpReadFailures++;
    this.context.memberLogger.catchUpImpossible(follower, index, reason, isFailure);
  }

  private keepPage(follower: bigint, page: Page): void {
    const { nowMs, raft, memberLogger } = this.context;
    const catchUp = this.catchUps.get(follower) ?? {
      firstIndex: page.index,
      beganAtMs: nowMs,
      page,
      loggedAtMs: Number.NEGATIVE_INFINITY,
      usedAtMs: nowMs,
    };
    this.catchUps.set(follower, catchUp);
    catchUp.page = page;
    if (nowMs - catchUp.loggedAtMs < LOG_INTERVAL_MS) return;
    catchUp.loggedAtMs = nowMs;
    memberLogger.catchingUp(follower, page.index, raft.committedIndex - page.index);
  }

  /**
   * Called when a follower is sent a snapshot at `index` or later. Returns whether the WAL can be
   * expected to serve the entries after it. If the WAL failed to do so after the last snapshot, it
   * could fail each time, and the follower would never catch up.
   */
  onSnapshot(follower: bigint, index: number): boolean {
    const isRepeated = this.snapshots.get(follower)?.arrivedAtMs !== undefined;
    // A transfer that fails must not hide the earlier one.
    if (!isRepeated) this.snapshots.set(follower, { index, reachedAtMs: this.context.nowMs });
    this.catchUps.delete(follower);
    return this.mode === "retain" && !isRepeated;
  }

  onSnapshotArrived(follower: bigint): void {
    const snapshot = this.snapshots.get(follower);
    if (snapshot !== undefined) snapshot.arrivedAtMs = this.context.nowMs;
  }

  /** How a follower of this leader is catching up. Undefined if it is not. */
  sourceOf(follower: bigint): "wal" | "snapshot" | undefined {
    if (this.context.raft.progressOf(follower)?.state === "StateSnapshot") return "snapshot";
    return this.catchUps.has(follower) ? "wal" : undefined;
  }

  onTick(): void {
    const { raft, nowMs, memberLogger } = this.context;
    for (const [follower, { firstIndex, beganAtMs, page, usedAtMs }] of this.catchUps) {
      const isDone = this.hasCaughtUp(follower);
      if (isDone) memberLogger.caughtUp(follower, page.end.index - firstIndex, nowMs - beganAtMs);
      if (isDone || nowMs - usedAtMs > SILENCE_MS_MAX) this.catchUps.delete(follower);
    }
    for (const byFollower of [this.catchUps, this.unavailable]) {
      for (const follower of byFollower.keys())
        if (raft.progressOf(follower) === undefined || this.hasCaughtUp(follower))
          byFollower.delete(follower);
    }
    this.expireSnapshots();
    this.trackSize();
  }

  private hasCaughtUp(follower: bigint): boolean {
    const { raft } = this.context;
    return (raft.progressOf(follower)?.match ?? -1) >= raft.compacted.index;
  }

  private expireSnapshots(): void {
    const { raft, nowMs } = this.context;
    for (const [follower, snapshot] of this.snapshots) {
      // A transfer has its own time limit, and its receiver may be silent while it syncs the file.
      const isReached = raft.progressOf(follower)?.recentActive || this.sourceOf(follower) === "snapshot";
      if (isReached) snapshot.reachedAtMs = nowMs;
      const isAbsent = nowMs - snapshot.reachedAtMs > AFTER_SNAPSHOT_MS;
      const isRecent = nowMs - (snapshot.arrivedAtMs ?? Number.NEGATIVE_INFINITY) <= AFTER_SNAPSHOT_MS;
      const isDone = !isRecent && this.hasCaughtUp(follower);
      if (isAbsent || isDone || raft.progressOf(follower) === undefined) this.snapshots.delete(follower);
    }
  }

  private trackSize(): void {
    const { raft, backend } = this.context;
    const { sizes } = this;
    if (backend.size < sizes.last) sizes.shrunkAtIndex = raft.committedIndex;
    sizes.last = backend.size;
    sizes.peak = Math.max(sizes.peak, backend.size);
  }

  // ---- keeping the WAL --------------------------------------------------------------------------

  /** Only a leader keeps segments, since no successor would serve an absent member. */
  get retention(): WalRetention {
    if (this.mode !== "retain") return NO_RETENTION;
    const { raft, backend, membership } = this.context;
    const members = membership.list().flatMap(({ id }) => {
      const snapshot = this.snapshots.get(id);
      const index = Math.max(raft.progressOf(id)?.match ?? 0, snapshot?.index ?? 0);
      if (id === this.context.id || index === 0) return [];
      return [{ index, lagBytesMax: this.lagBytesMax(index, snapshot !== undefined) }];
    });
    // A defragmentation, and a snapshot from a leader, need space for another database.
    return { members, reservedBytes: backend.size };
  }

  /**
   * The most that is sent to a member as entries. Beyond the size of the database, a snapshot is
   * cheaper. After a snapshot there is no choice.
   */
  private lagBytesMax(index: number, isAfterSnapshot: boolean): number {
    const { size } = this.context.backend;
    if (isAfterSnapshot) return Math.max(size, USUAL_WAL_BYTES);
    return Math.min(size, this.quotaShareBytes(index));
  }

  /**
   * A member applies missed entries faster than its compactions free pages, so they must fit into
   * the quota, with a margin for the overhead of pages. One that has missed a defragmentation may
   * still have the larger file.
   */
  private quotaShareBytes(index: number): number {
    const { peak, shrunkAtIndex } = this.sizes;
    const size = Math.max(this.context.backend.size, index <= shrunkAtIndex ? peak : 0);
    return (this.quotaBytes - size) / 2;
  }
}

function appendOf(page: Page, index: number, bytesMax: number): { term: number; entries: Entry[] } {
  const { entries } = page;
  const start = index - page.index;
  const count = countWithin(entries, start, entries.length, bytesMax);
  return { term: entries[start - 1]?.term ?? page.term, entries: entries.slice(start, start + count) };
}
