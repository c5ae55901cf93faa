/**
 * The replicated state: keys, leases, alarms and members as the log's entries have made them, and
 * the database in which they are stored. Entries go in, in order. Batches for the database,
 * snapshots of the log and index checkpoints come out as effects.
 *
 * The whole object can be replaced: a member that lags too far receives a database from its leader,
 * and a new state machine is made from it. Everything that keeps a part of the state must therefore
 * belong to this object. All other code reads the parts through the member each time.
 *
 * Not responsible for: which entries are committed (raft), reads and watches (they change nothing),
 * and waiting callers.
 */

import { assert, switchActivity, utf8Bytes } from "@etcd-ts/base";
import { Checkpoints, type KeyValueStore, type UsedCheckpoint } from "@etcd-ts/mvcc";
import type { ConfChange, ConfState, Entry } from "@etcd-ts/proto";
import {
  type Backend,
  type CommitReport,
  encodeV2Store,
  type PageNode,
  type PinnedRoot,
} from "@etcd-ts/storage";
import type { AlarmStore } from "../alarm/alarm-store.ts";
import { Applier, type ApplierContext } from "../apply/applier.ts";
import { effectiveQuota } from "../apply/quota.ts";
import { Headers, Responses } from "../apply/responses.ts";
import type { AuthStore } from "../auth/auth-store.ts";
import type { Logins } from "../auth/logins.ts";
import { Compactions, DEFAULT_COMPACTION_PACE } from "../disk/compactions.ts";
import type { SnapshotCommand, SnapshotRecord } from "../disk/log-records.ts";
import { LogSnapshots } from "../disk/log-snapshots.ts";
import { Persistence } from "../disk/persistence.ts";
import { SLICE_MS, SlicePace } from "../disk/slice-pace.ts";
import { StorageLayout } from "../disk/storage-layout.ts";
import type { Lessor } from "../lease/lessor.ts";
import { TXN_RESPONSE_BYTES } from "../limits.ts";
import type { DatabaseSizes, MemberLogger } from "../log/member-logger.ts";
import type { SlowRequests } from "../log/slow-requests.ts";
import type { MemberRecord } from "../membership/member-record.ts";
import { confStateJson, confStateOf, type Membership } from "../membership/membership.ts";
import type { ServerMetrics } from "../metrics/server-metrics.ts";
import type { ChangeWaiter } from "../proposal/membership-changes.ts";
import type { Proposal } from "../proposal/proposal.ts";
import type { Effects } from "./events.ts";
import type { MemberOptions } from "./member-options.ts";

/**
 * How much one step applies before other work can run, in entries plus records written: the
 * lowest and the highest limit.
 */
const APPLY_SLICE_MIN = 64;
const APPLY_SLICE_MAX = 4096;

/** With this many unfinished writes, a member is short of time. */
const BACKLOG_WRITES = 128;

const MAINTENANCE = { path: "compaction or index checkpoint" };

const META_CONF_STATE = utf8Bytes("confState");

/** A database and the state that was restored from it. */
export interface RestoredState {
  readonly backend: Backend;
  readonly store: KeyValueStore;
  readonly lessor: Lessor;
  readonly alarms: AlarmStore;
  readonly auth: AuthStore;
  /** Notified of changes to {@link auth}. Not replicated. */
  readonly logins: Logins;
  readonly membership: Membership;
  readonly storageVersion: string;
  /** Undefined if there was no index checkpoint, so that all records were read. */
  readonly checkpoint: UsedCheckpoint | undefined;
}

/** The point in the log from which a state machine continues. */
export interface StateStart {
  /** Index of the last entry before that point. */
  readonly index: number;
  readonly term: number;
  /** Clients are served only after a snapshot at or after this index. 0: none is needed. */
  readonly snapshotIndexMin: number;
}

/** The parts of the member that the state machine needs. */
export interface StateContext {
  readonly id: bigint;
  readonly metrics: ServerMetrics;
  readonly memberLogger: MemberLogger;
  readonly slow: SlowRequests | undefined;
  readonly effects: Effects;
  /** Clock of the turn. It moves the leader's lease deadlines, but nothing that is replicated. */
  readonly nowMs: number;
  readonly appliedObserver: ((entry: Entry) => void) | undefined;
  proposalOf(idLo: number, idHi: number): Proposal | undefined;
  takeChange(id: bigint): ChangeWaiter | undefined;
  /** Passes the change to raft. Returns the new configuration. */
  applyToRaft(change: ConfChange): ConfState;
  /** Called when the first entry of a leader's term is applied. */
  onNewTerm(term: number): void;
  /** Raises this member's NOSPACE alarm, then calls `then`. */
  raiseNoSpace(then: () => void): void;
}

export class StateMachine implements ApplierContext {
  readonly backend: Backend;
  readonly store: KeyValueStore;
  readonly lessor: Lessor;
  readonly alarms: AlarmStore;
  readonly auth: AuthStore;
  readonly logins: Logins;
  readonly membership: Membership;
  readonly headers: Headers;
  readonly responses: Responses;
  readonly metrics: ServerMetrics;
  readonly memberLogger: MemberLogger;
  readonly slow: SlowRequests | undefined;
  readonly maxLearners: number;
  readonly applySliceKeys: number;
  readonly checkpoints: Checkpoints;
  readonly persistence: Persistence;
  readonly snapshots: LogSnapshots;
  readonly layout: StorageLayout;
  private readonly context: StateContext;
  private readonly quotaBytes: number;
  private readonly applier: Applier;
  private readonly applyPace = new SlicePace(APPLY_SLICE_MIN, APPLY_SLICE_MAX);
  private readonly compactions: Compactions;
  private applyWaitsForPages = false;
  private isRetired = false;
  /** Contents of the committed root, and of the root after the batch that is being written. */
  committed: StateContents;
  private committing: StateContents;

  constructor(options: MemberOptions, restored: RestoredState, start: StateStart, context: StateContext) {
    this.context = context;
    this.backend = restored.backend;
    this.store = restored.store;
    this.lessor = restored.lessor;
    this.alarms = restored.alarms;
    this.auth = restored.auth;
    this.logins = restored.logins;
    this.membership = restored.membership;
    this.metrics = context.metrics;
    this.memberLogger = context.memberLogger;
    this.slow = context.slow;
    this.maxLearners = options.maxLearners;
    this.applySliceKeys = options.applySliceKeys;
    this.quotaBytes = effectiveQuota(options.quotaBackendBytes);
    this.headers = new Headers(options.clusterId, context.id, this.store);
    this.responses = new Responses(this.store);
    this.applier = new Applier(this, start.index, start.term);
    this.persistence = new Persistence(this.backend, options.batchPace, options.uncommittedBytesMax);
    const { index, snapshotIndexMin } = start;
    this.snapshots = new LogSnapshots(
      this.persistence,
      options.snapshotCount,
      index,
      snapshotIndexMin,
      options.logBytesMax,
    );
    this.layout = new StorageLayout(restored.storageVersion, this.backend, this.snapshots, this.memberLogger);
    this.compactions = new Compactions(
      this.store,
      this.persistence,
      this.metrics,
      options.compactionPace ?? DEFAULT_COMPACTION_PACE,
      (done, tookMs) => this.memberLogger.compacted(done, tookMs, this.databaseSizes()),
    );
    this.checkpoints = this.indexCheckpoints(options, restored.checkpoint);
    this.store.raftTerm = this.backend.consistentTerm;
    this.committed = contentsOf(this);
    this.committing = this.committed;
    // An earlier run may have ended after the cluster's decision but before this step.
    this.layout.follow(this.membership.version, this.backend.consistentIndex);
  }

  private indexCheckpoints(options: MemberOptions, used: UsedCheckpoint | undefined): Checkpoints {
    const { context } = this;
    const checkpoints = new Checkpoints({
      clusterId: options.clusterId,
      memberId: context.id,
      store: this.store,
      backend: this.backend,
      pace: options.checkpointPace,
      command: (command) => context.effects.checkpointCommands.push(command),
      clockMs: () => this.metrics.clock.nowMs(),
      whenCommitted: (index, then) => this.persistence.whenCommitted(index, then),
    });
    if (used !== undefined) checkpoints.startedFrom(used);
    return checkpoints;
  }

  // ---- applying ---------------------------------------------------------------------------------

  /** Index of the last entry that is completely applied. */
  get appliedIndex(): number {
    return this.applier.appliedIndex;
  }

  /** Term of that entry. */
  get appliedTerm(): number {
    return this.applier.appliedTerm;
  }

  /** Index of the entry that is being applied. */
  get applyingIndex(): number {
    return this.appliedIndex + 1;
  }

  /** Bytes of data in committed entries that are not applied yet. */
  get pendingBytes(): number {
    return this.applier.pendingBytes;
  }

  get isInEntry(): boolean {
    return this.applier.isInEntry;
  }

  /** Adds committed entries, in order. */
  push(entries: readonly Entry[]): void {
    this.applier.push(entries);
    this.snapshots.countEntries(entries);
  }

  /**
   * Applies a slice. Returns `idle` if nothing is left, and `later` if it must continue in another
   * turn or when pages have arrived.
   */
  apply(): "idle" | "later" {
    assert(!this.isRetired, "a replaced state machine applies no entries");
    if (this.applier.pending === 0) return "idle";
    if (this.applyWaitsForPages || this.persistence.isFull) return "later";
    this.metrics.beginApplies();
    const progress = this.applier.run(this.applyPace.size, SLICE_MS);
    this.applyPace.learn(this.metrics.endApplies(), progress === "more");
    this.applyWaitsForPages = progress === "miss";
    if (progress === "more") this.context.effects.again = true;
    return progress === "idle" ? "idle" : "later";
  }

  get nowMs(): number {
    return this.context.nowMs;
  }

  proposalOf(idLo: number, idHi: number): Proposal | undefined {
    return this.context.proposalOf(idLo, idHi);
  }

  onApplied(entry: Entry): void {
    this.context.appliedObserver?.(entry);
  }

  onNewTerm(term: number): void {
    this.store.raftTerm = term;
    this.context.onNewTerm(term);
  }

  raiseNoSpace(then: () => void): void {
    this.context.raiseNoSpace(then);
  }

  hasQuotaFor(cost: number): boolean {
    return cost === 0 || this.backend.size + cost < this.quotaBytes;
  }

  get txnResponseBytesMax(): number {
    return Math.max(TXN_RESPONSE_BYTES, this.backend.size);
  }

  /**
   * Calls `then` when the records that were compacted so far are removed, and the removal is
   * durable.
   */
  afterCompactions(then: () => void): void {
    this.compactions.whenFinished(then);
  }

  onCompactionScheduled(): void {
    this.memberLogger.indexCompacted(this.store.compactRevision);
    this.compactions.onScheduled();
  }

  onClusterVersion(version: string): void {
    this.layout.follow(version, this.applyingIndex);
  }

  takeChange(id: bigint): ChangeWaiter | undefined {
    return this.context.takeChange(id);
  }

  applyToRaft(change: ConfChange): void {
    const confState = this.context.applyToRaft(change);
    this.backend.put("meta", META_CONF_STATE, utf8Bytes(confStateJson(confState)));
  }

  // ---- the database -----------------------------------------------------------------------------

  onCommitted(report: CommitReport): void {
    this.backend.onCommitted(report);
    this.committed = this.committing;
    // A follower that got this root under another index would skip entries, or never get them.
    assert(this.committed.index === this.backend.committedIndex, "the committed root has its recorded index");
    this.persistence.onCommitted();
  }

  onPages(fetch: number, nodes: readonly PageNode[]): void {
    this.backend.onPages(fetch, nodes);
    this.applyWaitsForPages = false;
    this.compactions.waitsForPages = false;
  }

  get waitsForPages(): boolean {
    return this.applyWaitsForPages || this.compactions.waitsForPages;
  }

  /** Runs slices of the background work. `pendingWrites`: those of this member's clients. */
  work(pendingWrites: number): void {
    const { compactions, checkpoints, nowMs } = this;
    if (compactions.isIdle && !checkpoints.hasWork(nowMs)) return;
    const outer = switchActivity(MAINTENANCE);
    const areWritesWaiting = Math.max(pendingWrites, this.applier.pending) >= BACKLOG_WRITES;
    // A checkpoint that a removal needs must begin before it.
    checkpoints.run(nowMs, areWritesWaiting);
    compactions.run(nowMs, areWritesWaiting);
    switchActivity(outer);
  }

  /** Requests a snapshot of the log and a batch for the database, if they are due. */
  persist(): void {
    const { effects } = this.context;
    const { persistence, snapshots, appliedIndex } = this;
    assert(!this.isRetired, "a replaced database is not written");
    // After a crash, the database may contain entries that raft does not know to be committed yet.
    // No snapshot may be made of it before raft knows.
    const isCaughtUp = appliedIndex >= this.backend.consistentIndex;
    // A database of 3.4 has no term until another entry is applied, and a snapshot needs one.
    const hasTerm = this.backend.consistentTerm > 0;
    if (isCaughtUp && hasTerm && snapshots.isDue(appliedIndex, this.membership.cluster.isAlone)) {
      const command = snapshotOf(contentsOf(this));
      snapshots.begin(appliedIndex, () => {
        // The snapshot releases the WAL before it, so a crash would lose what the database lacks.
        assert(command.index <= this.backend.committedIndex, "a snapshot follows the database's commit");
        effects.snapshots.push(command);
        return command;
      });
    }
    if (effects.commit !== undefined) return;
    effects.commit = persistence.takeDueBatch(this.nowMs);
    if (effects.commit !== undefined) this.committing = contentsOf(this);
  }

  /** Returns when the next turn is needed, or Infinity if only an event can make work due. */
  nextWakeMs(): number {
    return Math.min(this.checkpoints.wakeAtMs, this.compactions.nextWakeMs());
  }

  databaseSizes(): DatabaseSizes {
    return { bytes: this.backend.size, bytesInUse: this.backend.sizeInUse };
  }

  readonly confState = (): ConfState => confStateOf(this.membership.list());

  /**
   * Called when another state machine replaces this one. Its database is then only read, by reads
   * that have already begun. Returns the callers that wait until it is durable: the new database
   * contains everything that this one had, and is durable.
   */
  retire(): readonly (() => void)[] {
    assert(!this.isRetired, "a state machine is replaced once");
    this.isRetired = true;
    this.checkpoints.retire();
    this.lessor.demote();
    this.backend.retire();
    this.snapshots.retire();
    return [...this.persistence.retire(), ...this.compactions.retire()];
  }

  /** Pins the committed database, for a snapshot to a slow member. */
  pinCommitted(): PinnedState {
    return { root: this.backend.pinCommitted(), contents: this.committed };
  }
}

// What a root of the database contains. Snapshots of the log, snapshots for slow members and
// backups are all made from a root and its contents.

/** Everything up to and including the entry at `index`. */
export interface StateContents extends SnapshotRecord {
  readonly revision: number;
  readonly members: readonly MemberRecord[];
  readonly removed: readonly bigint[];
  /** The cluster version. Undefined if there is none. */
  readonly version: string | undefined;
}

export interface PinnedState {
  readonly root: PinnedRoot;
  readonly contents: StateContents;
}

/** What the database will contain when everything that is applied is committed. */
export function contentsOf({
  backend,
  store,
  membership,
}: Pick<StateMachine, "backend" | "store" | "membership">): StateContents {
  return {
    index: backend.consistentIndex,
    term: backend.consistentTerm,
    revision: store.currentRevision,
    confState: confStateOf(membership.list()),
    members: membership.list(),
    removed: membership.removed(),
    version: membership.version,
  };
}

/** The form for a `.snap` file. */
export function snapshotOf(contents: StateContents): SnapshotCommand {
  const { index, term, confState } = contents;
  return { index, term, confState, data: encodeV2Store(contents) };
}
