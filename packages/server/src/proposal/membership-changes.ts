/**
 * Changes of the membership that clients of this member have requested. Only one runs at a time,
 * because raft accepts a change only when the last one is applied.
 *
 * A change is checked immediately before it is proposed, because the changes ahead of it alter the
 * quorum. It is checked and proposed again if its term ends without it. If it is lost otherwise, it
 * times out, and the client decides whether to retry.
 */

import { utf8Bytes } from "@etcd-ts/base";
import { type ConfChangeType, Entry, EntryType, ERRORS, encodeConfChange, type Status } from "@etcd-ts/proto";
import type { MemberRecord } from "../membership/member-record.ts";
import type { RequestIds } from "./request-ids.ts";

export interface MembershipChange {
  readonly type: ConfChangeType;
  readonly nodeId: bigint;
  /** The member as JSON. Empty for a removal. */
  readonly context: string;
  readonly waiter: ChangeWaiter;
  /** Returns an error if the change would endanger the quorum of the current members. */
  readonly check?: () => Status | undefined;
  /** When it was first proposed. The request timeout counts from this time. */
  proposedAtMs?: number;
}

/** The caller that requested a change. */
export interface ChangeWaiter {
  /** Whether the caller has given up. */
  readonly gone: boolean;
  /** The caller may have left, so the change gets no second attempt. */
  readonly detached?: boolean;
  /** Returns an error if the caller has lost the permission since its request arrived. */
  checkPermission?(): Status | undefined;
  /** Called with the members after the change. */
  onApplied(members: readonly MemberRecord[]): void;
  onRejected(error: Status): void;
}

interface ProposedChange {
  readonly id: bigint;
  readonly change: MembershipChange;
  readonly term: number;
  /** Whether the member has skipped entries since, among which the change may be. */
  mayBeInSnapshot: boolean;
}

export class MembershipChanges {
  private waiting: MembershipChange[] = [];
  private inFlight: ProposedChange | undefined;

  constructor(private readonly ids: RequestIds) {}

  /** Queues a change. One that already fails its check is rejected without waiting for a leader. */
  add(change: MembershipChange): void {
    const isAdmitted = admit(change);
    if (isAdmitted) this.waiting.push(change);
  }

  /** Whether a change can be proposed now. */
  get isDue(): boolean {
    return this.inFlight === undefined && this.waiting.length > 0;
  }

  /** The change to propose now, or undefined. */
  takeDue(nowMs: number, term: number): Entry | undefined {
    while (this.isDue) {
      const change = this.waiting.shift()!;
      const { type, nodeId, waiter } = change;
      if (waiter.gone) continue;
      const isAdmitted = admit(change);
      if (!isAdmitted) continue;
      const id = this.ids.whole(this.ids.next());
      const context = change.context === "" ? undefined : utf8Bytes(change.context);
      change.proposedAtMs ??= nowMs;
      this.inFlight = { id, change, term, mayBeInSnapshot: false };
      return new Entry(EntryType.ConfChange, 0, 0, encodeConfChange({ id, type, nodeId, context }));
    }
    return undefined;
  }

  /**
   * Returns the caller of the change that is being applied, and forgets the change. Undefined if
   * nobody on this member requested it.
   */
  take(id: bigint): ChangeWaiter | undefined {
    if (this.inFlight?.id !== id) return undefined;
    const { waiter } = this.inFlight.change;
    this.inFlight = undefined;
    return waiter;
  }

  onSnapshotInstalled(): void {
    if (this.inFlight !== undefined) this.inFlight.mayBeInSnapshot = true;
  }

  /** Called with the term of the last applied entry. No change of an earlier term can follow it. */
  onApplied(appliedTerm: number): void {
    const { inFlight } = this;
    if (inFlight === undefined || inFlight.term >= appliedTerm) return;
    this.inFlight = undefined;
    const { change, mayBeInSnapshot } = inFlight;
    if (mayBeInSnapshot || change.waiter.detached) change.waiter.onRejected(ERRORS.timeoutDueToLeaderFail);
    else this.waiting.unshift(change);
  }

  /** Drops cancelled changes, and fails a change that was proposed before this time. */
  expire(beforeMs: number): void {
    const isOverdue = ({ proposedAtMs = Number.POSITIVE_INFINITY }: MembershipChange) =>
      proposedAtMs < beforeMs;
    const isOver = (change: MembershipChange) => change.waiter.gone || isOverdue(change);
    const over = this.waiting.filter(isOver);
    this.waiting = this.waiting.filter((change) => !isOver(change));
    if (this.inFlight !== undefined && isOver(this.inFlight.change)) {
      over.push(this.inFlight.change);
      this.inFlight = undefined;
    }
    for (const { waiter } of over) if (!waiter.gone) waiter.onRejected(ERRORS.timeout);
  }

  failAll(error: Status): void {
    const changes = [this.inFlight?.change, ...this.waiting];
    this.inFlight = undefined;
    this.waiting = [];
    for (const change of changes) change?.waiter.onRejected(error);
  }
}

/** Returns false, after rejecting the change, if it fails its check. */
function admit({ check, waiter }: MembershipChange): boolean {
  const error = waiter.checkPermission?.() ?? check?.();
  if (error !== undefined) waiter.onRejected(error);
  return error === undefined;
}
