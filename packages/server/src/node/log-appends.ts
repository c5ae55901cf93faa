/**
 * Raft's appends on their way into the log. They are written in order. A snapshot from the leader
 * comes with a file, which must be durable first. When an append is durable, raft gets its
 * responses.
 */

import { assert } from "@etcd-ts/base";
import type { Entry, HardState, Message } from "@etcd-ts/proto";
import { NONE, type RawNode } from "@etcd-ts/raft";
import type { LogAppend, LogRecord, SnapshotRecord } from "../disk/log-records.ts";
import type { WriteTimes } from "../metrics/write-times.ts";
import type { Effects } from "./events.ts";

/** An append that is not durable yet, and the message whose responses wait for it. */
interface PendingAppend {
  readonly sequence: number;
  readonly message: Message;
}

export interface AppendSink {
  readonly effects: Effects;
  readonly metrics: { readonly writes: WriteTimes };
}

export class LogAppends {
  /** Number of the last append, and of the last durable one. */
  last = 0;
  durable = 0;
  /** Ticks with a pending append since the last completed sync. */
  ticksWithoutProgress = 0;
  private readonly appending: PendingAppend[] = [];
  /** The last hard state that was passed to the log, and one after it that was not. */
  private loggedState: HardState;
  private lateCommit: HardState | undefined;
  /** The index at which the log ends, with everything that was passed to it. */
  private loggedIndex: number;
  /** Appends that have not been passed on yet. */
  private readonly held: Message[] = [];
  /**
   * Index of the leader's snapshot whose file is being written, and of the last one that was
   * written; 0 if none.
   */
  private savingIndex = 0;
  private savedIndex = 0;

  /** `onDurable` is called with each message whose append is durable. */
  constructor(
    private readonly raft: RawNode["raft"],
    loggedState: HardState,
    private readonly sink: AppendSink,
    private readonly onDurable: (message: Message) => void,
  ) {
    this.loggedState = loggedState;
    this.loggedIndex = raft.log.lastIndex();
  }

  /** Number of appends that are not durable yet. */
  get inFlight(): number {
    return this.appending.length;
  }

  add(message: Message): void {
    this.held.push(message);
    this.appendHeld();
  }

  /** Called at every heartbeat. Writes a commit index that no other append has taken along. */
  onTick(): void {
    if (this.durable < this.last) this.ticksWithoutProgress++;
    const { lateCommit } = this;
    if (lateCommit !== undefined) this.append([{ kind: "hard-state", hardState: lateCommit }], undefined);
  }

  onSynced(sequence: number): void {
    assert(sequence > this.durable && sequence <= this.last, "appends become durable in order");
    this.durable = sequence;
    this.ticksWithoutProgress = 0;
    while (this.appending.length > 0 && this.appending[0]!.sequence <= sequence)
      this.onDurable(this.appending.shift()!.message);
  }

  /**
   * Writes the commit index when the member stops cleanly. Otherwise it is only written together
   * with other records.
   */
  addHardState(): void {
    // A held append has already moved the commit index past the end of the log.
    if (this.held.length > 0) return;
    this.append([{ kind: "hard-state", hardState: this.hardState() }], undefined);
  }

  /**
   * Records a snapshot of this member whose file is durable. The record is valid only if its index
   * is not above the commit index of a hard state.
   */
  addSnapshot({ index, term, confState }: SnapshotRecord): void {
    // A snapshot from the leader is newer, or will follow, and the log's last must be its newest.
    if (this.held.length > 0 || index < this.savedIndex) return;
    assert(index <= this.raft.log.committed, "a snapshot contains only committed entries");
    const snapshot = { index, term, confState };
    this.append(
      [
        { kind: "hard-state", hardState: this.hardState() },
        { kind: "snapshot", snapshot },
      ],
      undefined,
    );
  }

  /**
   * Passes appends on in order. An append with a snapshot waits until the snapshot's file is
   * durable, and so do all later ones.
   */
  private appendHeld(): void {
    while (this.savingIndex === 0) {
      const message = this.held.shift();
      if (message === undefined) return;
      const { snapshot } = message;
      if (snapshot === undefined || snapshot.metadata.index === this.savedIndex) {
        this.append(this.recordsFor(message), message);
        continue;
      }
      this.held.unshift(message);
      const { index, term, confState } = snapshot.metadata;
      // failpoint: raftBeforeSaveSnap
      this.savingIndex = index;
      this.sink.effects.snapshots.push({ index, term, confState, data: snapshot.data });
    }
  }

  /**
   * Called when the file of a snapshot is durable. Returns false if it is not the snapshot that the
   * leader sent.
   */
  onLeaderSnapshotSaved(index: number): boolean {
    if (index !== this.savingIndex) return false;
    // failpoint: raftAfterSaveSnap
    this.savedIndex = index;
    this.savingIndex = 0;
    this.appendHeld();
    return true;
  }

  private append(records: readonly LogRecord[], message: Message | undefined): void {
    // Without anything to write, the message is done when everything before it is durable.
    if (records.length === 0 && message !== undefined && this.appending.length === 0)
      return this.onDurable(message);
    for (const record of records) {
      if (record.kind === "hard-state") this.onHardStateLogged(record.hardState);
      else if (record.kind === "entries") this.onEntriesLogged(record.entries);
      else if (message !== undefined) this.onLeaderSnapshotLogged(record.snapshot.index);
    }
    const append: LogAppend = { sequence: ++this.last, records };
    this.sink.effects.appends.push(append);
    if (message === undefined) return;
    this.appending.push({ sequence: append.sequence, message });
    const last = message.entries.at(-1);
    if (last !== undefined) this.sink.metrics.writes.onAppended(last.index);
  }

  private onEntriesLogged(entries: readonly Entry[]): void {
    const first = entries[0]!.index;
    assert(first <= this.loggedIndex + 1, "the WAL has no gap");
    // When the WAL is read, an entry replaces all earlier ones at and after its index.
    assert(first > this.loggedState.commit, "a committed entry is never overwritten");
    this.loggedIndex = first + entries.length - 1;
  }

  private onLeaderSnapshotLogged(index: number): void {
    // A start ignores the record without the file, and would find a gap before the next entries.
    assert(index === this.savedIndex, "a snapshot's file is durable before its record is written");
    this.loggedIndex = index;
  }

  /** A start uses the last hard state, so an older one after a newer one would undo that. */
  private onHardStateLogged(hardState: HardState): void {
    const { term, vote, commit } = this.loggedState;
    assert(hardState.term >= term, "the term in the WAL never decreases");
    // A member that forgot its vote could elect a second leader in the same term.
    assert(hardState.term > term || vote === NONE || hardState.vote === vote, "a vote lasts for its term");
    assert(hardState.commit >= commit, "the commit index in the WAL never decreases");
    // A crash can cut the WAL after any record, and raft cannot start without a committed entry.
    assert(hardState.commit <= this.loggedIndex, "an entry is written before its commit index");
    this.loggedState = hardState;
    this.lateCommit = undefined;
  }

  /**
   * The records of a message, but a commit index alone waits for the next append, or for the next
   * tick. Raft does not need it to be durable, and its write would cost as much as that of an
   * entry.
   */
  private recordsFor(message: Message): readonly LogRecord[] {
    const records = recordsOf(message);
    const hardState = hardStateOf(message);
    if (hardState === undefined) {
      if (records.length === 0 || this.lateCommit === undefined) return records;
      return [...records, { kind: "hard-state", hardState: this.lateCommit }];
    }
    const { term, vote } = this.loggedState;
    if (records.length > 1 || hardState.term !== term || hardState.vote !== vote) return records;
    this.lateCommit = hardState;
    return [];
  }

  private hardState(): HardState {
    const { term, vote, log } = this.raft;
    return { term, vote, commit: log.committed };
  }
}

/**
 * A snapshot from the leader replaces the log before it. It is valid once a hard state commits its
 * index. Entries must come after that, because otherwise a crash in between would leave a log with
 * a gap.
 */
export function recordsOf(message: Message): readonly LogRecord[] {
  const { entries, snapshot } = message;
  const records: LogRecord[] = [];
  const hardState = hardStateOf(message);
  if (snapshot !== undefined) {
    const { index, term, confState } = snapshot.metadata;
    assert(hardState !== undefined, "a snapshot moves the commit index");
    records.push({ kind: "snapshot", snapshot: { index, term, confState } });
    records.push({ kind: "hard-state", hardState: { ...hardState, commit: index } });
  }
  if (entries.length > 0) records.push({ kind: "entries", entries });
  const isWritten = snapshot !== undefined && hardState?.commit === snapshot.metadata.index;
  if (hardState !== undefined && !isWritten) records.push({ kind: "hard-state", hardState });
  return records;
}

/** The hard state of the append. Undefined if it has not changed. */
function hardStateOf(message: Message): HardState | undefined {
  const { term, vote, commit } = message;
  return term === 0 && vote === 0n && commit === 0 ? undefined : { term, vote, commit };
}
