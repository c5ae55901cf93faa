/**
 * The member's state machine on a database file, without raft, clients or a clock. No lease expires
 * and nothing is proposed, so the state depends only on the entries.
 */

import { createHash } from "node:crypto";
import { assert, EMPTY_BYTES, FROZEN_CLOCK, SeededRandom, SILENT_LOGGER, utf8Bytes } from "@etcd-ts/base";
import { CHECKPOINT_PACE, type KeyValueStore, type Task } from "@etcd-ts/mvcc";
import {
  AlarmType,
  type ConfState,
  decodeConfChange,
  decodeLeaseRecord,
  type Entry,
  EntryType,
  encodeLeaseRecord,
} from "@etcd-ts/proto";
import {
  MemberLogger,
  type MemberRecord,
  type MemberSettings,
  newEffects,
  ServerMetrics,
  StateMachine,
  StateRestore,
} from "@etcd-ts/server";
import { type BucketName, type Disk, encodeRecordKey, InlineStorage } from "@etcd-ts/storage";
import type { Origin } from "../archive/batch.ts";

const SLICE = 10_000;
const CACHE_BYTES = 64 * 1024 * 1024;
const COMMIT_BYTES = 16 * 1024 * 1024;
const OWNER = { clusterId: 0n, memberId: 0n };

export class Replica {
  private readonly storage: InlineStorage;
  private readonly state: StateMachine;

  /** `origin` is needed only to apply entries. */
  constructor(path: string, origin: Omit<Origin, "version"> | undefined, disk: Disk) {
    const { heartbeatMs, electionMs } = origin ?? SETTINGS;
    const settings = {
      ...SETTINGS,
      heartbeatMs,
      electionMs,
      maxLearners: origin?.learnersMax ?? SETTINGS.maxLearners,
    };
    this.storage = InlineStorage.open(disk, path, { sync: false })!;
    const { opened } = this.storage;
    const restore = new StateRestore(settings, OWNER, opened, undefined);
    this.storage.load(opened, (chunk) => restore.addRecords(chunk));
    while (this.storage.committer.work());
    const start = { index: opened.consistentIndex, term: opened.term, snapshotIndexMin: 0 };
    this.state = new StateMachine({ ...settings, ...OWNER }, restore.finish(), start, {
      id: OWNER.memberId,
      metrics: new ServerMetrics(FROZEN_CLOCK),
      memberLogger: new MemberLogger(SILENT_LOGGER, OWNER.memberId, OWNER.clusterId, path),
      slow: undefined,
      effects: newEffects(),
      nowMs: 0,
      appliedObserver: undefined,
      proposalOf: () => undefined,
      takeChange: () => undefined,
      applyToRaft: () => this.state.confState(),
      onNewTerm: () => {},
      // The alarms that members raised are entries of the log.
      raiseNoSpace: () => {},
    });
  }

  get index(): number {
    return this.state.appliedIndex;
  }

  get store(): KeyValueStore {
    return this.state.store;
  }

  /** The values that each batch records. */
  get summary() {
    const { store, lessor, auth } = this.state;
    return { revision: store.currentRevision, leases: lessor.count, authRevision: auth.revision };
  }

  get confState(): ConfState {
    return this.state.confState();
  }

  get voters(): MemberRecord[] {
    return this.state.membership.list().filter(({ isLearner }) => !isLearner);
  }

  get hasCorruptAlarm(): boolean {
    return this.state.alarms.isActive(AlarmType.CORRUPT);
  }

  apply(entry: Entry): void {
    const { state } = this;
    state.push([entry]);
    while (state.apply() !== "idle") this.serveBackend();
    assert(state.backend.consistentIndex === entry.index, "a replayed entry is applied completely");
    // Without raft, the configuration comes from the members, which have changed only now.
    if (entry.type === EntryType.ConfChange) state.applyToRaft(decodeConfChange(entry.data ?? EMPTY_BYTES));
    state.store.reclaim();
    while (state.store.compaction !== undefined) this.run(state.store.compaction);
    if (state.backend.overlayBytes > COMMIT_BYTES) this.commit();
  }

  /** Values that are equal on all members at the same index. Reads the whole database. */
  digest() {
    const hashing = this.store.hashKv(0);
    this.run(hashing);
    const outcome = hashing.outcome!;
    const hash = (parts: Uint8Array[]) => createHash("sha256").update(Buffer.concat(parts)).digest("hex");
    return {
      ...this.summary,
      hashKv: outcome.error === undefined ? outcome.result.hash : outcome.error,
      // Only the IDs of leases are hashed, because the stored TTLs depend on a member's flags.
      leaseIds: hash(this.records("lease").map(([id]) => id)),
      users: hash([...this.records("authUsers"), ...this.records("authRoles")].flat()),
      authEnabled: this.state.auth.enabled,
    };
  }

  /**
   * Prepares the database for a new cluster: gives leases their full TTL, clears NOSPACE, and
   * raises the revision as `snapshot restore --mark-compacted` does. Returns its size in bytes.
   * The replica can only be closed afterwards.
   */
  finish(revision: number): number {
    const { backend, alarms, store } = this.state;
    for (const [key, value] of this.records("lease"))
      backend.put("lease", key, encodeLeaseRecord({ ...decodeLeaseRecord(value), remainingTtl: 0 }));
    for (const { memberId, alarm } of alarms.list(AlarmType.NOSPACE)) alarms.deactivate(memberId, alarm);
    const isBumped = revision > store.currentRevision;
    if (isBumped) {
      // Nobody can read the history any more, and it may be what filled the quota.
      store.compact(store.currentRevision);
      while (store.compaction !== undefined) this.run(store.compaction);
      backend.putRecord(revision, 0, false, EMPTY_BYTES, 0, 0);
      backend.put("meta", utf8Bytes("scheduledCompactRev"), encodeRecordKey(revision, 0, false));
    }
    this.commit();
    assert(
      backend.pendingOperations === 0 && backend.committedIndex === this.index,
      "a restored database contains everything that was replayed",
    );
    return isBumped ? this.defragment() : backend.size;
  }

  private defragment(): number {
    const { committer } = this.storage;
    committer.defragment();
    let end = this.storage.work();
    while (end === undefined) end = this.storage.work();
    if ("failure" in end) throw new Error(`cannot defragment the restored database: ${end.failure}`);
    return committer.database.size;
  }

  /** Writes what was applied to the file, without a sync. */
  commit(): void {
    const batch = this.state.backend.takeBatch(true);
    if (batch !== undefined) this.state.backend.onCommitted(this.storage.commit(batch));
  }

  close(): void {
    this.storage.close();
  }

  private records(bucket: BucketName): [key: Uint8Array, value: Uint8Array][] {
    const records: [Uint8Array, Uint8Array][] = [];
    for (let from: Uint8Array = EMPTY_BYTES; ; this.serveBackend()) {
      const result = this.state.backend
        .current()
        .scan(bucket, from, undefined, (...pair) => records.push(pair) > 0);
      if (result.done) return records;
      from = result.resumeKey;
    }
  }

  private run(task: Task): void {
    while (task.run(SLICE) !== "done") this.serveBackend();
  }

  /** Does the work of a member's storage threads. */
  private serveBackend(): void {
    const { backend } = this.state;
    const fetch = backend.takeMisses();
    if (fetch !== undefined) this.state.onPages(fetch.id, this.storage.read(fetch));
    else if (backend.overlayBytes > COMMIT_BYTES) this.commit();
  }
}

/** Apart from the settings in `Origin`, none of these affects the state. */
const SETTINGS: MemberSettings = {
  name: "",
  clientUrls: [],
  heartbeatMs: 100,
  electionMs: 1000,
  maxLearners: 1,
  preVote: true,
  maxRequestBytes: 0,
  maxTxnOps: 0,
  strictReconfigCheck: true,
  quotaBackendBytes: -1,
  snapshotCount: 0,
  snapshotCatchupEntries: 0,
  checkpointPace: CHECKPOINT_PACE,
  applySliceKeys: SLICE,
  watchProgressIntervalMs: 0,
  leaseCheckpointIntervalMs: undefined,
  leaseCheckpointPersist: false,
  downgradeCheckMs: 0,
  random: new SeededRandom(1),
  pageCacheBytesMax: CACHE_BYTES,
  valueBytesMax: CACHE_BYTES,
};
