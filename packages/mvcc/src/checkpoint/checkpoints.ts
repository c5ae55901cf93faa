/**
 * Decides when to write an index checkpoint, and writes it in slices. Full blocks go to the host's
 * thread, a few at a time. Before the last block, the database is made durable at the checkpoint's
 * revision; its root is pinned while the thread reads the records that the checkpoint must match.
 *
 * A checkpoint is due when the last one lacks so many changes that a start would be slower. But the
 * pause between two is in proportion to the cost of writing one, a few hundredths of the loop's
 * time for any number of keys and changes.
 *
 * A checkpoint stays valid through compactions up to its revision. Before a removal goes beyond
 * that, a new one is written at once, unless the same has happened within one pause. Removals
 * wait while one is being written.
 */

import { assert } from "@etcd-ts/base";
import { type Backend, type CommittedRoot, hasChecksums, type PinnedRoot } from "@etcd-ts/storage";
import type { KeyValueStore, QuiescentIndex } from "../state/store-types.ts";
import { type Block, encodeHead } from "./checkpoint-format.ts";
import type { ReadCheckpoint } from "./checkpoint-work.ts";
import { IndexImage } from "./index-image.ts";

/** How often checkpoints are written. */
export interface CheckpointPace {
  /** Smaller stores are restored from the database as quickly as from a checkpoint. */
  readonly keysMin: number;
  /** A checkpoint is due after this many changes since the last one. */
  readonly changes: number;
  /** A checkpoint is due after this many changes once `intervalMs` have passed. */
  readonly changesAfterInterval: number;
  /** A clean stop, which must wait for the checkpoint, writes one after this many changes. */
  readonly changesAtStop: number;
  readonly intervalMs: number;
  /** The shortest pause between the end of one checkpoint and the start of the next. */
  readonly pauseMsMin: number;
  readonly pauseMsPerKey: number;
}

/**
 * A start reads 100,000 records behind a checkpoint in about a seventh of a second. A checkpoint of
 * 1,000,000 keys takes half a second at a stop.
 */
export const CHECKPOINT_PACE: CheckpointPace = {
  keysMin: 10_000,
  changes: 50_000,
  changesAfterInterval: 5_000,
  changesAtStop: 100_000,
  intervalMs: 300_000,
  pauseMsMin: 10_000,
  pauseMsPerKey: 0.02,
};

/**
 * Keys or changes that one slice visits. This takes less than a millisecond, but ten or more while
 * the code is cold.
 */
const SLICE = 1000;
/** The shortest pause after a slice, and the pause in proportion to the time of that slice. */
const SLICE_PAUSE_MS = 2;
const PAUSE_PER_SLICE = 4;
/** While a removal waits, slices are larger and the pause is shorter by this factor. */
const URGENT_SPEEDUP = 4;
/** The pause between two checkpoints, in proportion to the time of all slices of the last one. */
const PAUSE_PER_CHECKPOINT = 30;
/** While writes wait, the pause is this much longer. */
const YIELDING_SLOWDOWN = 4;
const BLOCKS_IN_FLIGHT_MAX = 4;

/** Commands to the host about the checkpoint that is being written. */
export type CheckpointCommand =
  | { readonly kind: "checkpoint-block"; readonly block: Block }
  /** The last command: the checkpoint is complete and the database durable. */
  | { readonly kind: "end-checkpoint"; readonly revision: number; readonly root: CommittedRoot }
  | { readonly kind: "abandon-checkpoint" };

export interface CheckpointsContext {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly store: KeyValueStore;
  readonly backend: Backend;
  /** Undefined: no checkpoint is written. */
  readonly pace: CheckpointPace | undefined;
  command(command: CheckpointCommand): void;
  /** Milliseconds. Only used to pace the slices. */
  clockMs(): number;
  /** Runs `then` when the database is durable at or past the index. */
  whenCommitted(index: number, then: () => void): void;
}

/** The checkpoint that a start has used. */
export type UsedCheckpoint = Pick<ReadCheckpoint, "revision" | "added">;

export interface LastCheckpoint {
  readonly revision: number;
  blocks(): Iterable<Block>;
}

interface Writing {
  readonly image: IndexImage;
  readonly consistentIndex: number;
  readonly isUrgent: boolean;
  readonly resumeRemovals: () => void;
  blocksInFlight: number;
  /** "no" while blocks remain, "waits" until the database is durable, and then its pinned root. */
  ending: "no" | "waits" | PinnedRoot;
}

export class Checkpoints {
  private writing: Writing | undefined;
  /** The index's changes at the last checkpoint, of this run or the one before, and its revision. */
  private lastChanges = Number.NEGATIVE_INFINITY;
  private lastRevision = 0;
  private lastEndMs = Number.NEGATIVE_INFINITY;
  private lastUrgentEndMs = Number.NEGATIVE_INFINITY;
  private slicesMs = 0;
  private resumesAtMs = 0;
  /** The member is stopping: the last checkpoint is made at once, and no other begins. */
  private stopped = false;

  constructor(private readonly context: CheckpointsContext) {}

  /** Call if the member started from a checkpoint. */
  startedFrom({ revision, added }: UsedCheckpoint): void {
    this.lastChanges = -added;
    this.lastRevision = revision;
  }

  /** Runs a slice, or begins a checkpoint if one is due. */
  run(nowMs: number, areWritesWaiting = false): void {
    if (!this.hasWork(nowMs)) return;
    if (this.writing === undefined) return this.begin();
    this.resumesAtMs = nowMs + SLICE_PAUSE_MS;
    const beganAtMs = this.context.clockMs();
    const speedup = this.context.store.nextRemoval === undefined || areWritesWaiting ? 1 : URGENT_SPEEDUP;
    const slowdown = areWritesWaiting ? YIELDING_SLOWDOWN : 1;
    this.runSlice(this.writing, speedup * SLICE);
    const tookMs = this.context.clockMs() - beganAtMs;
    this.slicesMs += tookMs;
    this.resumesAtMs = nowMs + Math.max(SLICE_PAUSE_MS, (PAUSE_PER_SLICE * tookMs * slowdown) / speedup);
  }

  /** Whether `run` would do anything now. */
  hasWork(nowMs: number): boolean {
    if (this.lastEndMs === Number.NEGATIVE_INFINITY) this.lastEndMs = nowMs;
    return this.writing === undefined ? !this.stopped && this.isDue(nowMs) : nowMs >= this.resumesAtMs;
  }

  /** When `run` must be called again. Infinity: not before some other event. */
  get wakeAtMs(): number {
    const { writing } = this;
    const isWaiting =
      writing === undefined || writing.ending !== "no" || writing.blocksInFlight >= BLOCKS_IN_FLIGHT_MAX;
    return isWaiting ? Number.POSITIVE_INFINITY : this.resumesAtMs;
  }

  onBlockWritten(): void {
    if (this.writing !== undefined) this.writing.blocksInFlight--;
  }

  /** Call when the checkpoint is durable or has failed. */
  onEnd(nowMs: number): void {
    const { writing } = this;
    if (writing === undefined) return;
    if (typeof writing.ending !== "string") writing.ending.release();
    // A failed checkpoint counts too: the next one is written when it is due.
    this.close(nowMs);
  }

  /**
   * For a clean stop, after the last write: returns the whole checkpoint at once, or undefined if
   * the last one is good enough. Its last block is made when the database is durable.
   */
  atStop(): LastCheckpoint | undefined {
    this.stopped = true;
    this.abandon(this.lastEndMs);
    const quiescent = this.context.store.quiescentIndex;
    const { pace } = this.context;
    if (pace === undefined || quiescent === undefined) return undefined;
    if (!this.isBehind(quiescent, pace.keysMin, pace.changesAtStop)) return undefined;
    const { head, image } = this.imageOf(quiescent);
    return {
      revision: image.revision,
      *blocks() {
        yield head;
        while (!image.isDone) {
          const block = image.run(Number.POSITIVE_INFINITY);
          if (block !== undefined) yield block;
        }
      },
    };
  }

  /** Call when another store replaces this one. */
  retire(): void {
    this.stopped = true;
    this.abandon(this.lastEndMs);
  }

  /** Whether the next removal would make the last checkpoint useless. */
  private get isUrgent(): boolean {
    return (this.context.store.nextRemoval ?? 0) > this.lastRevision;
  }

  private isDue(nowMs: number): boolean {
    const { pace } = this.context;
    if (pace === undefined) return false;
    const { keysMin, pauseMsMin, pauseMsPerKey, intervalMs, changes, changesAfterInterval } = pace;
    const { store } = this.context;
    const sinceMs = nowMs - this.lastEndMs;
    const pausedMs = this.isUrgent ? nowMs - this.lastUrgentEndMs : sinceMs;
    if (pausedMs < Math.max(pauseMsMin, PAUSE_PER_CHECKPOINT * this.slicesMs)) return false;
    const quiescent = store.quiescentIndex;
    if (quiescent === undefined || pausedMs < quiescent.index.slots.count * pauseMsPerKey) return false;
    return this.isBehind(quiescent, keysMin, sinceMs < intervalMs ? changes : changesAfterInterval);
  }

  private isBehind({ index }: QuiescentIndex, keysMin: number, changes: number): boolean {
    if (index.slots.count < keysMin) return false;
    const hasChanged =
      index.changes - this.lastChanges >= changes || this.context.store.compactRevision > this.lastRevision;
    return hasChanged && this.isDatabaseVerified();
  }

  /**
   * Damage that nothing finds would reach the checkpoint, and outlive a replacement of the file.
   */
  private isDatabaseVerified(): boolean {
    const root = this.context.backend.pinCommitted();
    root.release();
    return hasChecksums(root);
  }

  private begin(): void {
    const quiescent = this.context.store.quiescentIndex;
    assert(quiescent !== undefined, "a checkpoint begins between writes");
    const { head, image } = this.imageOf(quiescent);
    const { isUrgent } = this;
    this.slicesMs = 0;
    this.lastRevision = quiescent.revision;
    this.lastChanges = quiescent.index.changes;
    this.writing = {
      image,
      consistentIndex: this.context.backend.consistentIndex,
      isUrgent,
      resumeRemovals: this.context.store.delayRemovals(),
      blocksInFlight: 0,
      ending: "no",
    };
    this.hand(this.writing, head);
  }

  private imageOf({ index, revision, finishedMark, scheduledMark }: QuiescentIndex): {
    head: Block;
    image: IndexImage;
  } {
    const { clusterId, memberId, backend } = this.context;
    const { consistentIndex } = backend;
    const keys = index.slots.count;
    const head = encodeHead({
      clusterId,
      memberId,
      keys,
      revision,
      raisedRevision: index.raisedRevision,
      consistentIndex,
      finishedMark,
      scheduledMark,
    });
    return { head, image: new IndexImage(index, revision) };
  }

  private runSlice(writing: Writing, budget: number): void {
    if (writing.ending !== "no" || writing.blocksInFlight >= BLOCKS_IN_FLIGHT_MAX) return;
    // During a write that takes several slices, the index is ahead of the revision. The image skips
    // those changes.
    const block = writing.image.run(budget);
    if (block !== undefined) this.hand(writing, block);
    else if (writing.image.isDone) this.end(writing);
  }

  private hand(writing: Writing, block: Block): void {
    writing.blocksInFlight++;
    this.context.command({ kind: "checkpoint-block", block });
  }

  private end(writing: Writing): void {
    writing.image.close();
    writing.ending = "waits";
    this.context.whenCommitted(writing.consistentIndex, () => {
      if (this.writing !== writing) return;
      const pinned = this.context.backend.pinCommitted();
      writing.ending = pinned;
      const { file, transaction, root, highWaterMark } = pinned;
      this.context.command({
        kind: "end-checkpoint",
        revision: writing.image.revision,
        root: { file, transaction, root, highWaterMark },
      });
    });
  }

  /** If the thread already has the last command, it finishes. */
  private abandon(nowMs: number): void {
    if (this.writing === undefined || typeof this.writing.ending !== "string") return;
    this.context.command({ kind: "abandon-checkpoint" });
    this.lastChanges = Number.NEGATIVE_INFINITY;
    this.close(nowMs);
  }

  private close(nowMs: number): void {
    this.writing?.image.close();
    this.writing?.resumeRemovals();
    if (this.writing?.isUrgent) this.lastUrgentEndMs = nowMs;
    this.writing = undefined;
    this.lastEndMs = nowMs;
  }
}
