/**
 * The key-value store: every change of every key, by revision. The newest are in memory, and all
 * are in the database. `store-types.ts` says what callers must respect. The parts are
 *
 *     key-index ── key-tree (order, counts), key-slots (newest changes), key-history,
 *                  generation-log
 *     reads     ── range-scan, count-scan, compare-scan, hash-scan
 *     writes    ── writer, used by put-write, delete-write, txn-tasks
 *     upkeep    ── compaction, restoration
 */

import { assert } from "@etcd-ts/base";
import {
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  sizeOfVarint,
  type TxnRequest,
  writeVarint,
} from "@etcd-ts/proto";
import { type Backend, type BackendView, MISS, type VisitRecord } from "@etcd-ts/storage";
import { Removal, SCHEDULED_COMPACTION } from "./compaction/compaction.ts";
import { CompactionHashTask, type IncompleteHash } from "./compaction/compaction-hash.ts";
import { KeyIndex, ResolvedChange } from "./index/key-index.ts";
import { COLD, LIVE } from "./index/key-slots.ts";
import { HashScan, IndexedHasher, KnownHash } from "./read/hash-scan.ts";
import { RangeTask, StreamTask } from "./read/read-tasks.ts";
import { KVS_TAG } from "./read/responses.ts";
import { SpaceScan } from "./read/space-scan.ts";
import { revisionKey } from "./records/key-value.ts";
import { damaged, RecordCheck } from "./records/record-check.ts";
import { type CompactionMarks, Restoration } from "./restore/restoration.ts";
import { ResponseHeaders } from "./state/response-header.ts";
import { StoreState } from "./state/store-state.ts";
import type {
  ChangeListener,
  CompactionHash,
  FinishedCompaction,
  HashFile,
  HashTask,
  KeyValueStore,
  QuiescentIndex,
  RangeStreamTask,
  ReadTask,
  RecordHasher,
  ResponseCheck,
  SpaceTask,
  StoreCounters,
  StoreError,
  StoreOptions,
  Task,
  VisitSpace,
  WriteTask,
} from "./state/store-types.ts";
import { liveSlot } from "./write/put-write.ts";
import { ReadTxnTask, TxnTask } from "./write/txn-tasks.ts";
import { DeleteKeysTask, DeleteRangeTask, PutTask } from "./write/write-tasks.ts";
import { Writer } from "./write/writer.ts";

/** An index that a store adopts must have this shape. */
export const INDEX_SHAPE = { nodeEntriesMax: 64 } as const;
/** How many compaction hashes are remembered. */
const HASHES_MAX = 10;
const HASHED_AT_ONCE_BYTES_MAX = 32 * 1024 * 1024;
/** While slabs waste less memory than this, no records are moved. */
const SLACK_BYTES = 32 * 1024 * 1024;
/** `count` of a response with one key-value: field 4, value 1. */
const COUNT_ONE = [0x20, 0x01] as const;

const change = new ResolvedChange();

export class MvccStore implements KeyValueStore {
  compactionsFinished = 0;
  compactionsScheduled = 0;
  lastCompaction: FinishedCompaction | undefined;

  private readonly state: StoreState;
  private readonly writer: Writer;
  private readonly removals: Removal[] = [];
  readonly compactionHashes: CompactionHash[] = [];
  /** The hash of the last removal, if nobody has asked for it yet. */
  private incompleteHash: IncompleteHash | undefined;
  private readonly hashedAtOnceBytesMax: number;
  /** The slot that {@link prepareGet} found; −1: none. */
  private preparedSlot = -1;

  constructor(backend: Backend, options: StoreOptions) {
    const index = new KeyIndex({
      nodeEntriesMax: options.nodeEntriesMax ?? INDEX_SHAPE.nodeEntriesMax,
      valueBytesMax: options.valueBytesMax ?? Number.POSITIVE_INFINITY,
      hashSeed: options.hashSeed ?? 0,
    });
    const headers = new ResponseHeaders(options.clusterId, options.memberId);
    this.state = new StoreState(index, backend, options.leases, headers);
    this.writer = new Writer(this.state);
    this.hashedAtOnceBytesMax = options.hashedAtOnceBytesMax ?? HASHED_AT_ONCE_BYTES_MAX;
  }

  get currentRevision(): number {
    return this.state.currentRevision;
  }

  get compactRevision(): number {
    return this.state.compactRevision;
  }

  get removedRevision(): number {
    return this.state.removedRevision;
  }

  get keyCount(): number {
    const { isWriting, keyCountBeforeWrite, index } = this.state;
    return isWriting ? keyCountBeforeWrite : index.tree.live;
  }

  get counters(): StoreCounters {
    return this.state.counters;
  }

  get raftTerm(): number {
    return this.state.headers.term;
  }

  set raftTerm(term: number) {
    this.state.headers.term = term;
  }

  get listener(): ChangeListener | undefined {
    return this.state.listener;
  }

  set listener(listener: ChangeListener | undefined) {
    this.state.listener = listener;
  }

  // ---- fast paths -------------------------------------------------------------------------------

  prepareGet(key: Uint8Array): number {
    const { index, headers, currentRevision } = this.state;
    const headerSize = headers.size(currentRevision);
    const slot = index.find(key);
    this.preparedSlot = -1;
    if (slot < 0) return headerSize;
    const flags = index.slots.flags(slot);
    if (index.slots.mod(slot) > currentRevision || (flags & COLD) !== 0) return -1;
    if ((flags & LIVE) === 0) return headerSize;
    this.preparedSlot = slot;
    index.records.noteRead(slot);
    const length = index.arena.length(index.slots.record(slot));
    return headerSize + 1 + sizeOfVarint(length) + length + COUNT_ONE.length;
  }

  writeGet(target: Uint8Array, position: number): number {
    const { index, headers, currentRevision, counters } = this.state;
    counters.ranges++;
    position = headers.writeTo(target, position, currentRevision);
    if (this.preparedSlot < 0) return position;
    const record = index.slots.record(this.preparedSlot);
    const length = index.arena.length(record);
    target[position++] = KVS_TAG;
    position = writeVarint(target, position, length);
    position = index.arena.copyTo(target, position, record, length);
    target[position++] = COUNT_ONE[0];
    target[position++] = COUNT_ONE[1];
    return position;
  }

  putOne(key: Uint8Array, value: Uint8Array, lease: bigint): number {
    if (lease !== 0n && !this.state.leases.exists(lease)) return 0;
    this.writer.begin();
    this.writer.put(key, value, lease);
    return this.writer.end();
  }

  deleteOne(key: Uint8Array): number {
    this.state.counters.deletes++;
    if (liveSlot(this.state, key) < 0) return 0;
    this.writer.begin();
    this.writer.delete(key);
    return this.writer.end();
  }

  putResponseSize(revision: number): number {
    return this.state.headers.size(revision);
  }

  writePutResponse(target: Uint8Array, position: number, revision: number): number {
    return this.state.headers.writeTo(target, position, revision);
  }

  headerSize(revision: number): number {
    return this.state.headers.size(revision);
  }

  writeHeader(target: Uint8Array, position: number, revision: number): number {
    return this.state.headers.writeTo(target, position, revision);
  }

  // ---- reads ------------------------------------------------------------------------------------

  range(request: RangeRequest): ReadTask {
    this.state.counters.ranges++;
    return new RangeTask(this.state, request);
  }

  rangeStream(request: RangeRequest, maxRequestBytes: number): RangeStreamTask {
    this.state.counters.ranges++;
    return new StreamTask(this.state, request, maxRequestBytes);
  }

  readTxn(request: TxnRequest): ReadTask {
    return new ReadTxnTask(this.state, request);
  }

  scanSpace(visit: VisitSpace): SpaceTask {
    return new SpaceScan(this.state, visit);
  }

  keyValueAt(key: Uint8Array, revision: number, view: BackendView): Uint8Array | undefined | "miss" {
    const { index } = this.state;
    const slot = index.find(key);
    if (slot < 0 || !index.resolve(slot, revision, change)) return undefined;
    if (change.isNewest && !index.records.isCold(slot)) return index.arena.view(index.slots.record(slot));
    const kv = view.record(change.main, change.sub, false);
    if (kv === MISS) return "miss";
    if (kv === undefined) throw damaged(change.main, change.sub, "it is not there");
    return kv;
  }

  // ---- writes -----------------------------------------------------------------------------------

  put(request: PutRequest): WriteTask {
    return new PutTask(this.state, this.writer, request);
  }

  deleteRange(request: DeleteRangeRequest): WriteTask {
    return new DeleteRangeTask(this.state, this.writer, request);
  }

  txn(request: TxnRequest, awaits: ResponseCheck = () => true): WriteTask {
    return new TxnTask(this.state, this.writer, request, awaits);
  }

  deleteKeys(keys: readonly string[]): WriteTask {
    return new DeleteKeysTask(this.state, this.writer, keys);
  }

  // ---- compaction -------------------------------------------------------------------------------

  compact(revision: number): StoreError | undefined {
    const { state } = this;
    if (revision <= state.compactRevision) return "ErrGRPCCompacted";
    if (revision > state.currentRevision) return "ErrGRPCFutureRev";
    // Upstream looks up a key to fill the response's header, and counts that.
    state.counters.ranges++;
    this.schedule(revision, this.removals.length === 0);
    return undefined;
  }

  get compaction(): Task | undefined {
    return this.removals.length === 0 ? undefined : this.runningRemoval;
  }

  get nextRemoval(): number | undefined {
    return this.removals[0]?.revision;
  }

  delayRemovals(): () => void {
    this.state.removalDelays++;
    return () => void this.state.removalDelays--;
  }

  get unhashedCompaction(): number | undefined {
    return this.incompleteHash?.revision;
  }

  hashKv(revision: number, hashFile?: HashFile): HashTask {
    const { incompleteHash } = this;
    if (incompleteHash?.revision === revision)
      return new CompactionHashTask(this.state, incompleteHash, (hash) => this.completeHash(hash), hashFile);
    const known = this.compactionHashes.find((hash) => hash.revision === revision);
    if (known === undefined) return new HashScan(this.state, revision, hashFile);
    const { hash, compactRevision } = known;
    const { currentRevision } = this.state;
    return new KnownHash({ hash, hashRevision: revision, compactRevision, currentRevision });
  }

  recordHasher(): RecordHasher {
    const { index, compactRevision, currentRevision } = this.state;
    return new IndexedHasher(index, compactRevision, currentRevision, this.keyCount);
  }

  // ---- start and upkeep -------------------------------------------------------------------------

  /**
   * For the start: pass all records of bucket `key` to `add`, in order, then call `end`. Must come
   * before anything else.
   */
  restore(marks: CompactionMarks): Restoration {
    assert(this.state.currentRevision === 1 && this.keyCount === 0, "a store is restored when it is new");
    return new Restoration(this.state, marks, (revision) => this.schedule(revision, false));
  }

  get quiescentIndex(): QuiescentIndex | undefined {
    const { index, currentRevision: revision, finishedMark, scheduledMark, isWriting } = this.state;
    if (isWriting || this.removals[0]?.hasBegun || index.obsoleteRaises.length > 0) return undefined;
    return { index, revision, finishedMark, scheduledMark };
  }

  get hasValueCacheCapacity(): boolean {
    return this.state.index.records.hasCapacity;
  }

  warming(): VisitRecord {
    const { index } = this.state;
    const check = new RecordCheck();
    return (main, sub, tombstone, bytes, start, end) => {
      const isKeyValue = check.next(index.generationsFrom, main, sub, tombstone, bytes, start, end);
      if (isKeyValue && !tombstone) index.warmRecord(bytes, start, end, main, sub);
      return true;
    };
  }

  reclaim(): void {
    // Responses and changes of an open write still refer to what it has superseded.
    if (this.state.isWriting) return;
    const { arena } = this.state.index;
    if (arena.retiredRecords > 0) arena.reclaim();
    if (arena.slabBytes > 1.5 * arena.usedBytes + SLACK_BYTES) this.state.index.records.evacuate();
  }

  describe(): string {
    const { currentRevision, compactRevision, index } = this.state;
    return `revision ${currentRevision} compacted ${compactRevision} removals ${this.removals.length} ${index.describe()}`;
  }

  invariants(): void {
    const { state } = this;
    state.index.invariants();
    assert(state.compactRevision <= state.currentRevision, "nothing is compacted that is not written");
    assert(
      this.compactionsFinished + this.removals.length === this.compactionsScheduled,
      "every compaction is done or due",
    );
    const isOpen = state.isWriting;
    assert(
      isOpen || state.index.newestRevision <= state.currentRevision,
      "only a write is ahead of the revision",
    );
  }

  /** Runs the first removal. When it is done, the next one is the first. */
  private readonly runningRemoval: Task = {
    run: (budget) => {
      const removal = this.removals[0] as Removal;
      const progress = removal.run(budget);
      if (removal.hasBegun) this.incompleteHash = undefined;
      if (progress !== "done") return progress;
      this.removals.shift();
      this.compactionsFinished++;
      const { revision, removed, isHashed, hash } = removal;
      this.lastCompaction = { revision, removed, isHashed, hash };
      if (hash !== undefined) this.rememberHash(hash);
      else this.incompleteHash = removal.incompleteHash;
      return "done";
    },
  };

  private schedule(revision: number, isHashed: boolean): void {
    const { state } = this;
    state.backend.put("meta", SCHEDULED_COMPACTION, revisionKey(revision, 0, false));
    state.scheduledMark = revision;
    this.removals.push(
      new Removal(state, revision, state.compactRevision, isHashed, this.hashedAtOnceBytesMax),
    );
    state.compactRevision = revision;
    this.compactionsScheduled++;
  }

  /** Several callers can have asked at the same time. The first result counts. */
  private completeHash(hash: CompactionHash): void {
    if (this.incompleteHash?.revision !== hash.revision) return;
    this.incompleteHash = undefined;
    this.rememberHash(hash);
  }

  private rememberHash(hash: CompactionHash): void {
    this.compactionHashes.push(hash);
    if (this.compactionHashes.length > HASHES_MAX) this.compactionHashes.shift();
  }
}
