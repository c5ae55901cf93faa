/**
 * Applies committed entries, in order, to the state machine.
 *
 *     entry -> already applied? -> corrupt -> capability -> auth -> quota -> state -> response
 *
 * One entry is applied completely before the next one begins. It can take several slices (for
 * example, to delete a million keys), and it can wait for pages. Meanwhile the later entries wait,
 * and no batch closes in the middle of an entry. Results depend only on the log: never on the
 * cache, on the clock, or on whether a client waits for the response. As with upstream, three
 * flags change them, and must be equal on all members: the quota, the most learners, and the
 * time-outs that make up the shortest TTL of a lease.
 *
 * Not responsible for: which entries are committed (raft does that), and when batches close (the
 * member does that).
 */

import { type Activity, assert, REPLICATED_PEER, switchActivity } from "@etcd-ts/base";
import {
  decodeClusterVersionSetRequest,
  decodeConfChange,
  decodeInternalRaftRequest,
  type Entry,
  EntryType,
  RaftRequestField,
} from "@etcd-ts/proto";
import type { Backend } from "@etcd-ts/storage";
import type { SlowRequests } from "../log/slow-requests.ts";
import type { Proposal } from "../proposal/proposal.ts";
import { applyConfChange, type ConfChangeContext, logReplayedChange } from "./conf-change.ts";
import { decodeRaftRequest, type RaftRequest } from "./raft-request.ts";
import {
  applyRequest,
  finishWrite,
  type OpenWrite,
  type Preparation,
  type RequestContext,
  UnsupportedEntryError,
} from "./request.ts";

/** Puts of more bytes are not quick. */
const QUICK_PUT_BYTES = 32 * 1024;

/** An entry that sets the cluster version is short and has a dot. Others are not decoded for it. */
const VERSION_ENTRY_BYTES_MAX = 64;
const DOT = 0x2e;

/** Entries without a client on this member count as these activities, by the request's field. */
const REPLICATED_ENTRIES = entryActivities(REPLICATED_PEER);
const OWN_ENTRIES = entryActivities(undefined);

export type ApplyProgress = "idle" | "miss" | "more";

export interface ApplierContext extends RequestContext, ConfChangeContext {
  readonly backend: Backend;
  /** Called when the first entry of a leader's term is applied. */
  onNewTerm(term: number): void;
  /** Called after each entry, including those that the database already contained. */
  onApplied(entry: Entry): void;
  /**
   * The proposal on this member that waits for the request with this id (two 32-bit words).
   * Undefined if nobody waits, or if another member proposed it.
   */
  proposalOf(idLo: number, idHi: number): Proposal | undefined;
  /** Notified of slow requests. Undefined if the log does not show them. */
  readonly slow: SlowRequests | undefined;
  /** How many keys one slice of a large write may visit. */
  readonly applySliceKeys: number;
}

export class Applier {
  /** Entries that are committed but not applied. The next one is at `head`. */
  private queue: Entry[] = [];
  private head = 0;
  /** Bytes of data in the entries that are not applied yet. */
  pendingBytes = 0;
  /** The unfinished write of the entry at `head`. */
  private open: OpenWrite | Preparation | undefined;
  /** What its time is attributed to. */
  private openActivity: Activity | undefined;
  /** Index of the last entry that was applied, or skipped because it was applied before. */
  appliedIndex: number;
  /** The term of that entry. */
  appliedTerm: number;
  /** When the current write began, and whether its time is measured: it may not be quick. */
  private begunAtMs = 0;
  private isTimed = false;
  /** How many more keys the entry at `head` may visit in this slice. */
  private keysLeft = 0;
  /** The store's revision before the entry at `head`. */
  private revisionBefore = 0;
  private readonly context: ApplierContext;

  constructor(context: ApplierContext, appliedIndex: number, appliedTerm: number) {
    this.context = context;
    this.appliedIndex = appliedIndex;
    this.appliedTerm = appliedTerm;
  }

  get pending(): number {
    return this.queue.length - this.head;
  }

  /** Whether an entry has begun and is not finished. */
  get isInEntry(): boolean {
    return this.open !== undefined;
  }

  push(entries: readonly Entry[]): void {
    // Drops the applied entries once they are half of the queue. Under steady load the queue may
    // never be empty.
    if (this.head * 2 >= this.queue.length) {
      this.queue = this.queue.slice(this.head);
      this.head = 0;
    }
    for (const entry of entries) {
      this.queue.push(entry);
      this.pendingBytes += entry.data?.length ?? 0;
    }
  }

  /**
   * Applies entries until the budget (entries plus records written) or the time is used up: how
   * long an entry takes does not follow from its size. Returns `miss` if it must run again after
   * pages have arrived, and `more` if it must run again at once.
   */
  run(budget: number, budgetMs: number): ApplyProgress {
    const outer = switchActivity(this.openActivity);
    const progress = this.applyEntries(budget, budgetMs);
    switchActivity(outer);
    return progress;
  }

  private applyEntries(budget: number, budgetMs: number): ApplyProgress {
    const { backend, metrics } = this.context;
    const end = budget + backend.pendingOperations;
    const untilMs = metrics.clock.nowMs() + budgetMs;
    for (let entries = 0; entries + backend.pendingOperations < end; entries++) {
      const entry = this.queue[this.head];
      if (entry === undefined) return "idle";
      this.keysLeft = Math.min(this.context.applySliceKeys, end - entries - backend.pendingOperations);
      const progress = this.applyEntry(entry);
      if (progress !== "done") return progress;
      // The log keeps the entry for followers, which do not need the decoded form.
      entry.decoded = undefined;
      this.head++;
      this.pendingBytes -= entry.data?.length ?? 0;
      this.appliedIndex = entry.index;
      this.appliedTerm = entry.term;
      this.context.onApplied(entry);
      if (this.isTimed && metrics.clock.nowMs() >= untilMs) break;
    }
    return this.pending === 0 ? "idle" : "more";
  }

  private applyEntry(entry: Entry): "done" | "miss" | "more" {
    assert(entry.index === this.appliedIndex + 1, "entries are applied one by one, in order");
    // A replayed entry: the database already contains its effects, and the bucket of members its
    // configuration. Applying it again would give this member revisions that no other has.
    if (entry.index <= this.context.backend.consistentIndex) {
      this.logReplayed(entry);
      return "done";
    }
    if (this.open === undefined) this.beginEntry();
    const progress = this.applyOnce(entry);
    // failpoint: beforeWritebackBuf if progress === "done"
    if (progress === "done") this.endEntry(entry);
    // failpoint: afterWritebackBuf if progress === "done"
    return progress;
  }

  private beginEntry(): void {
    this.context.backend.beginEntry();
    this.revisionBefore = this.context.store.currentRevision;
  }

  private endEntry({ index, term }: Entry): void {
    // A batch may close after this. It would record the entry as applied with half of its writes.
    assert(this.open === undefined, "an entry ends after its write");
    // Revisions are not in the log: members agree on them only because all count in the same way.
    const revisions = this.context.store.currentRevision - this.revisionBefore;
    assert(revisions === 0 || revisions === 1, "an entry makes at most one revision");
    this.context.backend.endEntry(index, term);
  }

  private logReplayed({ type, data }: Entry): void {
    const { memberLogger, membership } = this.context;
    if (data === undefined) return;
    if (type !== EntryType.Normal) return logReplayedChange(memberLogger, decodeConfChange(data));
    if (data.length > VERSION_ENTRY_BYTES_MAX || !data.includes(DOT)) return;
    const { field, body } = decodeInternalRaftRequest(data);
    if (field !== RaftRequestField.clusterVersionSet || membership.version === undefined) return;
    memberLogger.versionSet(membership.version, decodeClusterVersionSetRequest(body).ver);
  }

  private applyOnce(entry: Entry): "done" | "miss" | "more" {
    // failpoint: beforeApplyOneEntryNormal if entry.type === EntryType.Normal && !this.open
    if (entry.type === EntryType.Normal) return this.applyNormal(entry);
    if (entry.type !== EntryType.ConfChange)
      throw new UnsupportedEntryError(
        `the log holds an entry of type ${entry.type}, which this version cannot apply`,
      );
    switchActivity(undefined);
    // failpoint: beforeApplyOneConfChange
    applyConfChange(this.context, decodeConfChange(entry.data ?? new Uint8Array(0)));
    return "done";
  }

  private applyNormal(entry: Entry): "done" | "miss" | "more" {
    if (this.open !== undefined) {
      this.isTimed = true;
      return this.proceed(entry);
    }
    const data = entry.data;
    // A leader begins its term with an empty entry. Raft also puts one in place of a change of the
    // members that it ignores.
    if (data === undefined || data.length === 0) {
      switchActivity(undefined);
      if (entry.term !== this.appliedTerm) this.context.onNewTerm(entry.term);
      return "done";
    }
    // Raft carries the slot without knowing its type. Only `encodeProposals` fills it.
    const local = entry.decoded as (Proposal & RaftRequest) | undefined;
    let proposal: Proposal | undefined = local;
    let request: RaftRequest | undefined = local;
    if (request === undefined) {
      const logged = decodeRaftRequest(data, entry.index);
      request = logged;
      proposal = this.context.proposalOf(logged.idLo, logged.idHi);
    }
    const activity = proposal?.call ?? (proposal ? OWN_ENTRIES : REPLICATED_ENTRIES).get(request.field);
    switchActivity(activity);
    this.startTiming(request.field, data.length);
    return this.begin(entry, request, proposal, activity);
  }

  private begin(
    entry: Entry,
    request: RaftRequest,
    proposal: Proposal | undefined,
    activity: Activity | undefined,
  ): "done" | "miss" | "more" {
    this.open = applyRequest(this.context, request, proposal);
    this.openActivity = this.open && activity;
    if (this.open !== undefined) return this.proceed(entry);
    this.recordApplied(proposal);
    this.logSlow(entry.data!, proposal);
    return "done";
  }

  /** Runs one slice of the unfinished write. */
  private proceed(entry: Entry): "done" | "miss" | "more" {
    const open = this.open!;
    if ("slices" in open)
      return open.slices.next().done
        ? this.begin(entry, open.request, open.proposal, this.openActivity)
        : "more";
    const progress = open.task.run(this.keysLeft);
    if (progress !== "done") return progress;
    this.open = undefined;
    this.openActivity = undefined;
    assert(
      open.task.outcome?.error === undefined || this.context.store.currentRevision === this.revisionBefore,
      "a write that fails makes no revision",
    );
    finishWrite(this.context, open);
    this.recordApplied(open.proposal);
    this.logSlow(entry.data!, open.proposal);
    return "done";
  }

  /**
   * Most puts take so little time that the turn's clock is exact enough. The clock is only read
   * again if a put had to wait for pages.
   */
  private startTiming(field: number, bytes: number): void {
    const { slow, metrics, nowMs } = this.context;
    const isQuick = field === RaftRequestField.put && bytes <= QUICK_PUT_BYTES;
    this.isTimed = !isQuick || slow?.isExact === true;
    this.begunAtMs = this.isTimed ? metrics.clock.nowMs() : nowMs;
  }

  private logSlow(data: Uint8Array, proposal: Proposal | undefined): void {
    const { slow, metrics } = this.context;
    if (!this.isTimed || slow === undefined) return;
    const tookMs = metrics.clock.nowMs() - this.begunAtMs;
    if (tookMs <= slow.applyLimitMs) return;
    const { responseBytes = -1, rejection = "" } = proposal ?? {};
    slow.onApplied({ data, tookMs, responseBytes, error: rejection });
  }

  private recordApplied(proposal: Proposal | undefined): void {
    if (proposal === undefined) return;
    proposal.applied = true;
    this.context.metrics.countRequest(proposal.field, proposal.proposedAtMs);
  }
}

function entryActivities(peer: Activity["peer"]): ReadonlyMap<number, Activity> {
  return new Map(Object.entries(RaftRequestField).map(([path, field]) => [field, { path, peer }]));
}
