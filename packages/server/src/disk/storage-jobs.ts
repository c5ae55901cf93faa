/**
 * Work on committed pages that would block the event loop for too long: hashes, snapshots and
 * defragmentation. Threads of the host do it. This class is the core's side: it waits for a commit,
 * pins a root, sends commands, and passes the results on.
 *
 * A snapshot is read one chunk at a time, so a slow client costs the memory of one chunk. As in
 * upstream, the pages of its tree are kept until it ends, and a slow snapshot is logged.
 *
 * Not responsible for: the content of a chunk, threads, and files.
 */

import { assert } from "@etcd-ts/base";
import type { Backend, CommittedRoot, PinnedRoot, RecordHashOptions, SnapshotChunk } from "@etcd-ts/storage";

/**
 * A snapshot is reported as slow after this time, or after the time that its bytes take at this
 * rate if that is longer. It is reported again after each further period.
 */
const SLOW_SNAPSHOT_MS = 30_000;
const SNAPSHOT_BYTES_PER_MS = 100_000;
/** The loop hashes a smaller database in about the time that a commit takes. */
const THREAD_HASH_BYTES_MIN = 4 * 1024 * 1024;
/** Each holds a few mebibytes, and delays the thread's fetches by one slice. */
const THREAD_HASHES_MAX = 8;

/** Commands for the host's threads. They are completed by events with the same job number. */
export type StorageCommand =
  /** HashKV if there are `records`, or else the hash of all buckets. */
  | {
      readonly kind: "hash";
      readonly job: number;
      readonly root: CommittedRoot;
      readonly records?: RecordHashOptions;
    }
  | { readonly kind: "open-snapshot"; readonly job: number; readonly root: CommittedRoot }
  | { readonly kind: "next-chunk"; readonly job: number; readonly bytesMax: number }
  /** Sent whether the snapshot was read to its end or not. */
  | { readonly kind: "end-snapshot"; readonly job: number }
  | { readonly kind: "defragment"; readonly job: number }
  /**
   * The database that arrived with the snapshot at `index` replaces the current one, which can
   * still be read but is never written again. Completed by `database-received`, with the index of
   * the keys. `hashSeed`: any 32 bits, for that index.
   */
  | { readonly kind: "receive-database"; readonly index: number; readonly hashSeed: number }
  /** This file of the database is no longer read. */
  | { readonly kind: "close-file"; readonly file: number };

/** Receives the events of a snapshot. */
export interface SnapshotConsumer {
  /**
   * The snapshot can be read; `bytes` is its total size. May be called before `openSnapshot`
   * returns.
   */
  onOpen(job: SnapshotJob, bytes: number): void;
  onChunk(chunk: SnapshotChunk): void;
}

/** A snapshot that is being read. */
export interface SnapshotJob {
  /** Requests the next chunk. Only one request may be open. */
  next(bytesMax: number): void;
  /** Ends the snapshot, at its end or earlier. */
  end(): void;
}

type OnDefragmented = (failure: string | undefined) => void;
type OnHashed = (hash: number) => void;
type OnDatabaseHashed = (hash: number, revision: number) => void;

interface Hashing {
  readonly job: number;
  readonly callers: readonly OnDatabaseHashed[];
  /** The revision of `pinned`. */
  revision: number;
  /** Undefined until everything is committed. */
  pinned: PinnedRoot | undefined;
}

interface RecordHashing {
  readonly records: RecordHashOptions;
  readonly callers: OnHashed[];
  /** Undefined until everything is committed. */
  pinned: PinnedRoot | undefined;
}

/** The parts of the member that the jobs need. */
export interface StorageJobsContext {
  readonly backend: Backend;
  /** The revision in the committed root. */
  readonly committedRevision: number;
  readonly nowMs: number;
  readonly commands: StorageCommand[];
  /** Called if a snapshot takes long. */
  onSlowSnapshot(takingMs: number, bytes: number): void;
  /** Runs `then` when everything written so far is in durable pages. */
  whenAllIsCommitted(then: () => void): void;
  /** Like `whenAllIsCommitted`, but also waits until the compacted records are removed. */
  whenAllIsCompacted(then: () => void): void;
}

export class StorageJobs {
  private lastJob = 0;
  private hashing: Hashing | undefined;
  /** Callers that wait for the next hash. */
  private hashesNext: OnDatabaseHashed[] = [];
  private readonly recordHashes = new Map<number, RecordHashing>();
  private readonly snapshots = new Map<number, Snapshot>();
  private defragmentation: { readonly job: number; readonly onEnd: readonly OnDefragmented[] } | undefined;
  /** Callers that wait for the next run. */
  private defragmentsNext: OnDefragmented[] = [];

  constructor(private readonly context: StorageJobsContext) {}

  /**
   * Computes the hash of everything that is applied now, or later. Concurrent callers share the
   * next run: each reads the whole database.
   */
  hash(onHash: OnDatabaseHashed): void {
    this.hashesNext.push(onHash);
    if (this.hashing === undefined) this.beginHash();
  }

  private beginHash(): void {
    const { commands } = this.context;
    const hashing: Hashing = {
      job: ++this.lastJob,
      callers: this.hashesNext,
      revision: 0,
      pinned: undefined,
    };
    this.hashing = hashing;
    this.hashesNext = [];
    this.context.whenAllIsCommitted(() => {
      hashing.pinned = this.context.backend.pinCommitted();
      hashing.revision = this.context.committedRevision;
      commands.push({ kind: "hash", job: hashing.job, root: plainRoot(hashing.pinned) });
    });
  }

  /** Computes HashKV from the file. Returns false if the caller has to do it. */
  maybeHashRecords(records: RecordHashOptions, onHash: OnHashed): boolean {
    const { context, recordHashes } = this;
    // Callers repeat a request for a compaction's hash if it outlasts their timeout.
    const same =
      records.removed && [...recordHashes.values()].find((it) => it.records.removed === records.removed);
    if (same !== undefined) {
      same.callers.push(onHash);
      return true;
    }
    if (context.backend.sizeInUse < THREAD_HASH_BYTES_MIN || recordHashes.size >= THREAD_HASHES_MAX)
      return false;
    const job = ++this.lastJob;
    const hashing: RecordHashing = { records, callers: [onHash], pinned: undefined };
    recordHashes.set(job, hashing);
    context.whenAllIsCommitted(() => {
      hashing.pinned = context.backend.pinCommitted();
      context.commands.push({ kind: "hash", job, root: plainRoot(hashing.pinned), records });
    });
    return true;
  }

  /** Opens a snapshot with everything that is applied now. */
  openSnapshot(consumer: SnapshotConsumer): SnapshotJob {
    const job = ++this.lastJob;
    const snapshot = new Snapshot(job, this.context, consumer, () => this.snapshots.delete(job));
    this.snapshots.set(job, snapshot);
    this.context.whenAllIsCommitted(() => snapshot.open());
    return snapshot;
  }

  /**
   * `onEnd` gets the reason if it failed. Concurrent callers share the next run, not the current
   * one, which may already have copied records that they have deleted since.
   */
  defragment(onEnd: OnDefragmented): void {
    this.defragmentsNext.push(onEnd);
    if (this.defragmentation === undefined) this.beginDefragmentation();
  }

  /**
   * Waits for earlier compactions first. They remove records after their response is sent, and
   * operators who need space compact and then defragment.
   */
  private beginDefragmentation(): void {
    const job = ++this.lastJob;
    this.defragmentation = { job, onEnd: this.defragmentsNext };
    this.defragmentsNext = [];
    this.context.whenAllIsCompacted(() => this.context.commands.push({ kind: "defragment", job }));
  }

  onHash(job: number, hash: number): void {
    const ofRecords = this.recordHashes.get(job);
    if (ofRecords !== undefined) {
      this.recordHashes.delete(job);
      ofRecords.pinned?.release();
      for (const onHash of ofRecords.callers) onHash(hash);
      return;
    }
    const done = this.hashing;
    assert(done?.job === job, "a hash that was not requested");
    done.pinned?.release();
    this.hashing = undefined;
    if (this.hashesNext.length > 0) this.beginHash();
    for (const onHash of done.callers) onHash(hash, done.revision);
  }

  /** The snapshot may have ended since the request. */
  onChunk(job: number, chunk: SnapshotChunk): void {
    this.snapshots.get(job)?.onChunk(chunk);
  }

  onDefragmented(job: number, failure: string | undefined): void {
    const done = this.defragmentation;
    assert(done?.job === job, "a defragmentation that was not requested");
    this.defragmentation = undefined;
    if (this.defragmentsNext.length > 0) this.beginDefragmentation();
    for (const onEnd of done.onEnd) onEnd(failure);
  }

  /** Must be called regularly. */
  onTick(nowMs: number): void {
    for (const snapshot of this.snapshots.values()) snapshot.onTick(nowMs);
  }
}

class Snapshot implements SnapshotJob {
  private pinned: PinnedRoot | undefined;
  private ended = false;
  private bytes = 0;
  private openedAtMs = 0;
  /** When to report that the snapshot is slow. */
  private slowAtMs = 0;
  /** Whether the snapshot is open and no read is in flight. */
  private isReadable = false;

  constructor(
    private readonly job: number,
    private readonly context: StorageJobsContext,
    private readonly consumer: SnapshotConsumer,
    private readonly forget: () => void,
  ) {}

  /** Called when everything that the snapshot must contain is committed. */
  open(): void {
    if (this.ended) return;
    const { backend, commands, nowMs } = this.context;
    this.pinned = backend.pinCommitted();
    commands.push({ kind: "open-snapshot", job: this.job, root: plainRoot(this.pinned) });
    this.isReadable = true;
    this.openedAtMs = nowMs;
    this.bytes = backend.size;
    this.slowAtMs = nowMs + slowSnapshotMs(this.bytes);
    this.consumer.onOpen(this, backend.size);
  }

  next(bytesMax: number): void {
    assert(this.isReadable && !this.ended, "one chunk of an open snapshot at a time");
    this.isReadable = false;
    this.context.commands.push({ kind: "next-chunk", job: this.job, bytesMax });
  }

  end(): void {
    if (this.ended) return;
    this.ended = true;
    this.forget();
    if (this.pinned === undefined) return;
    this.context.commands.push({ kind: "end-snapshot", job: this.job });
    this.pinned.release();
  }

  onChunk(chunk: SnapshotChunk): void {
    this.isReadable = true;
    this.consumer.onChunk(chunk);
  }

  onTick(nowMs: number): void {
    if (this.pinned === undefined || nowMs < this.slowAtMs) return;
    this.context.onSlowSnapshot(nowMs - this.openedAtMs, this.bytes);
    this.slowAtMs = nowMs + slowSnapshotMs(this.bytes);
  }
}

function slowSnapshotMs(bytes: number): number {
  return Math.max(SLOW_SNAPSHOT_MS, bytes / SNAPSHOT_BYTES_PER_MS);
}

/** The fields of a pinned root that a thread needs. */
function plainRoot({ file, transaction, root, highWaterMark }: CommittedRoot): CommittedRoot {
  return { file, transaction, root, highWaterMark };
}
