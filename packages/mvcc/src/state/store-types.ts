/**
 * The key-value store as the rest of the member sees it: tasks that run in slices, outcomes that
 * are values, responses that are already bytes.
 *
 * - Nothing here blocks. A task is run repeatedly, and returns `done` (its outcome is ready),
 *   `more` (its budget is used up; run it again, in this turn or a later one) or `miss` (it needs
 *   pages from disk, which `backend.takeMisses()` names; run it again when they have arrived). A
 *   budget counts keys visited, not time: the core has no clock.
 * - Writes are applied one after another. A write task that returns `more` or `miss` stays open:
 *   the index has its changes under the revision that it will make, and all readers still see the
 *   revision before. Until it is done, no other write and no compaction step may run, and no batch
 *   may be taken from the backend.
 * - The first slice of a read fixes its revision. Writes may run between its slices. Compaction
 *   waits until the task has ended before it removes what the read needs, so a task that is
 *   abandoned must be `close`d.
 * - Responses refer to the arena. They are valid until {@link KeyValueStore.reclaim}, which the
 *   core calls once a turn, after the responses were written to the sockets' buffers.
 */

import type { DeleteRangeRequest, PutRequest, RangeRequest, TxnRequest } from "@etcd-ts/proto";
import type { BackendView, RecordHashOptions, VisitRecord } from "@etcd-ts/storage";
import type { KeyIndex } from "../index/key-index.ts";

export type Progress = "done" | "more" | "miss";

/** Names in the error table of `proto`: the ones that the store can return. */
export type StoreError =
  | "ErrGRPCCompacted"
  | "ErrGRPCFutureRev"
  | "ErrGRPCKeyNotFound"
  | "ErrGRPCLeaseNotFound";

/** An encoded protobuf message. See above for how long it is valid. */
export interface EncodedMessage {
  readonly size: number;
  /** Writes `size` bytes at `position`. Returns the position after them. */
  writeTo(target: Uint8Array, position: number): number;
  /**
   * The same bytes in memory of their own, which stay valid after the next reclaim. For messages
   * too large to be written at once. What a read collected in earlier slices is not copied again.
   */
  chunks?(): readonly Uint8Array[];
}

export type TaskResult =
  | { readonly error: undefined; readonly response: EncodedMessage }
  | { readonly error: StoreError; readonly response: undefined };

export interface Task {
  run(budget: number): Progress;
}

/** A read. Its outcome is set after `done`. */
export interface ReadTask extends Task {
  readonly outcome: TaskResult | undefined;
  /** Size of what it has read so far. */
  readonly readBytes: number;
  /** Memory that it uses, which is more if it must sort. */
  readonly heldBytes: number;
  /**
   * Releases what the task pins. `run` does that itself before it returns `done`. Closing twice is
   * harmless.
   */
  close(): void;
}

export interface WriteTask extends Task {
  readonly outcome: TaskResult | undefined;
  /** The revision that the write made; 0 if it changed nothing or was rejected. */
  readonly revision: number;
}

/** Chunks of a RangeStream. `done` means that a chunk is ready, `ended` that it was the last. */
export interface RangeStreamTask extends ReadTask {
  readonly ended: boolean;
  /** Starts the next chunk. Only after `done`, and while not `ended`. */
  next(): void;
}

export interface HashOutcome {
  readonly hash: number;
  readonly hashRevision: number;
  readonly compactRevision: number;
  /** The store's revision at the first slice, for the header. */
  readonly currentRevision: number;
}

/** `key` is valid only during the call. A record that is not live is history. */
export type VisitSpace = (key: Uint8Array, recordBytes: number, isLive: boolean) => void;

/** Delays compactions past its revision until it is done or closed. */
export interface SpaceTask extends Task {
  readonly revision: number;
  close(): void;
}

/**
 * Commits everything, hashes the file on another thread, and calls `onHash` in a later step. Until
 * then the task makes no progress. Returns false to decline: the task then reads the records.
 */
export type HashFile = (options: RecordHashOptions, onHash: (hash: number) => void) => boolean;

export interface HashTask extends Task {
  readonly outcome:
    | { readonly error: undefined; readonly result: HashOutcome }
    | { readonly error: StoreError }
    | undefined;
  close(): void;
}

// ---- interfaces to the neighbours ---------------------------------------------------------------

/** The lessor, as the store sees it: which keys are attached to which lease. */
export interface LeaseAttachments {
  exists(id: bigint): boolean;
  attach(id: bigint, key: Uint8Array): void;
  detach(id: bigint, key: Uint8Array): void;
  /** These enclose each write, whose changes no reader may see before its end. */
  beginWrite?(): void;
  endWrite?(): void;
}

/**
 * What one revision changed, in order of sub revisions. Only valid during the call of {@link
 * ChangeListener.onChange}.
 */
export interface Changes {
  readonly length: number;
  isDelete(index: number): boolean;
  /** Whether this is a put of a key that did not exist. */
  isCreate(index: number): boolean;
  /** A view of the key's bytes. */
  key(index: number): Uint8Array;
  /**
   * A view of the event's encoded `mvccpb.KeyValue`. For a delete it has only the key and the mod
   * revision.
   */
  keyValue(index: number): Uint8Array;
  /**
   * A view of the previous key-value, if it is in memory. Otherwise use {@link
   * KeyValueStore.keyValueAt}.
   */
  previousKeyValue(index: number): Uint8Array | undefined;
}

export interface ChangeListener {
  onChange(revision: number, changes: Changes): void;
  /**
   * The first revision whose records the listener still has to read, even if they are compacted by
   * then. Infinity: none.
   */
  readonly unservedRevision: number;
}

export interface StoreOptions {
  /** Constant parts of every response header. */
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /**
   * Limit on the memory for current values; default: no limit. Other values are read from the
   * database.
   */
  readonly valueBytesMax?: number;
  /** Any 32 bits, which make key hashes unpredictable. */
  readonly hashSeed?: number;
  /** Number of entries in an index node. Small in tests. */
  readonly nodeEntriesMax?: number;
  /**
   * While the database uses at most this much, a compaction completes its hash at once. Default:
   * 32 MiB.
   */
  readonly hashedAtOnceBytesMax?: number;
  readonly leases: LeaseAttachments;
}

/**
 * An index between two writes, with the marks of compactions that the database has or will have.
 */
export interface QuiescentIndex {
  readonly index: KeyIndex;
  readonly revision: number;
  /** The marks of compactions in the database, which are −1 and 0 if it has none. */
  readonly finishedMark: number;
  readonly scheduledMark: number;
}

/** Indicates whether a client waits for a response that has at least so many bytes. */
export type ResponseCheck = (responseBytes: number) => boolean;

export interface KeyValueStore {
  readonly currentRevision: number;
  /** The compacted revision, or −1 before any compaction. */
  readonly compactRevision: number;
  /** The newest compaction whose removal has begun. All records above it still exist. */
  readonly removedRevision: number;
  /** Number of live keys at the current revision. */
  readonly keyCount: number;
  readonly counters: StoreCounters;
  /** The term in response headers. The core sets it. */
  raftTerm: number;
  /** Undefined if there are no watchers. Changes then cost nothing. */
  listener: ChangeListener | undefined;

  // ---- fast paths: one key, current revision, no options; they allocate nothing -----------------

  /**
   * Finds the key at the current revision. Returns the size of its RangeResponse, or −1 if its
   * value must come from disk: then use {@link range}. Call {@link writeGet} directly afterwards to
   * write the response.
   */
  prepareGet(key: Uint8Array): number;
  writeGet(target: Uint8Array, position: number): number;
  /**
   * Puts a key, which must not be empty. Returns the new revision, or 0 for ErrGRPCLeaseNotFound.
   * Lease 0n: none.
   */
  putOne(key: Uint8Array, value: Uint8Array, lease: bigint): number;
  /** Deletes a key. Returns the new revision, or 0 if the key does not exist. */
  deleteOne(key: Uint8Array): number;
  /** Size of a PutResponse without `prev_kv`. */
  putResponseSize(revision: number): number;
  writePutResponse(target: Uint8Array, position: number, revision: number): number;
  /**
   * Size of a header as field 1, with `revision` and the current term. For CompactionResponse and
   * similar ones.
   */
  headerSize(revision: number): number;
  writeHeader(target: Uint8Array, position: number, revision: number): number;

  // ---- reads; requests must be validated --------------------------------------------------------

  range(request: RangeRequest): ReadTask;
  rangeStream(request: RangeRequest, maxRequestBytes: number): RangeStreamTask;
  /** Runs a txn that has only ranges. */
  readTxn(request: TxnRequest): ReadTask;

  // ---- writes, one at a time, in the order of the log -------------------------------------------

  put(request: PutRequest): WriteTask;
  deleteRange(request: DeleteRangeRequest): WriteTask;
  /** Once no client waits for the response, the txn only writes, and its response is empty. */
  txn(request: TxnRequest, awaits?: ResponseCheck): WriteTask;
  /**
   * Deletes these keys in one revision, in order of keys, however they are given. For the
   * revocation of a lease.
   */
  deleteKeys(keys: readonly string[]): WriteTask;

  // ---- compaction -------------------------------------------------------------------------------

  /** Takes effect for reads at once. The removal becomes {@link compaction}. */
  compact(revision: number): StoreError | undefined;
  /**
   * The removal that is due or running. Run it in slices; its budget counts records. Undefined:
   * none.
   */
  readonly compaction: Task | undefined;
  /**
   * Number of removals finished since the start. For clients that wait for a `physical` compaction.
   */
  readonly compactionsFinished: number;
  /** The removal that finished last. */
  readonly lastCompaction: FinishedCompaction | undefined;
  /** Number of removals scheduled since the start. */
  readonly compactionsScheduled: number;

  /** The revision of the removal that is due or running. */
  readonly nextRemoval: number | undefined;
  /** No removal runs until the returned function is called. */
  delayRemovals(): () => void;

  /** The last ten hashes of compactions that were completed since the start, oldest first. */
  readonly compactionHashes: readonly CompactionHash[];
  /** The last compaction, if {@link hashKv} at its revision would still complete its hash. */
  readonly unhashedCompaction: number | undefined;

  /** Visits every stored record up to the current revision. */
  scanSpace(visit: VisitSpace): SpaceTask;

  hashKv(revision: number, hashFile?: HashFile): HashTask;
  /** HashKV at the current revision, for a caller that reads the file. The store must be idle. */
  recordHasher(): RecordHasher;

  /**
   * The key-value of a key at a revision, from memory or the database. For the `prev_kv` of
   * watchers.
   */
  keyValueAt(key: Uint8Array, revision: number, view: BackendView): Uint8Array | undefined | "miss";

  /** The index, for a checkpoint. Undefined while a write is open or a removal runs. */
  readonly quiescentIndex: QuiescentIndex | undefined;
  /**
   * Returns a function that takes all database records in order, and brings values back into
   * memory. A start from a checkpoint has not read them, so they are checked now. Throws a
   * DamagedRecordError for a damaged one.
   */
  warming(): VisitRecord;
  /** False if {@link warming} would bring back little more. */
  readonly hasValueCacheCapacity: boolean;

  /** Frees the memory of overwritten values. All earlier responses must have been written. */
  reclaim(): void;
  /** Throws if the internal structures are inconsistent. For tests and the simulator. */
  invariants(): void;
}

export interface RecordHasher {
  /** Takes the records of the database, in order. */
  readonly add: VisitRecord;
  readonly value: number;
}

export interface CompactionHash {
  readonly revision: number;
  readonly compactRevision: number;
  readonly hash: number;
}

/** A removal that is done. */
export interface FinishedCompaction {
  readonly revision: number;
  /** Number of records removed. */
  readonly removed: number;
  /** False if it was interrupted, or requested before the previous one had finished. */
  readonly isHashed: boolean;
  /** Undefined unless it was completed at once. */
  readonly hash: CompactionHash | undefined;
}

/** What the store has done since its start, counted as upstream does. */
export class StoreCounters {
  /** Operations, including those within txns. */
  puts = 0;
  deletes = 0;
  ranges = 0;
  /** Reads and writes with more than one operation. */
  txns = 0;
  /** Bytes of keys and values in puts. */
  putBytes = 0;
  /** Records that compactions removed. */
  compactedRecords = 0;
}
