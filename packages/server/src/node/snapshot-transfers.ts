/**
 * Snapshots on their way to members that lag behind the log. Each one is the committed database,
 * pinned until it has been sent. The member then needs the entries after it. Unless the WAL serves
 * them, the log in memory keeps them during the transfer and for a while longer.
 */

import { assert } from "@etcd-ts/base";
import type { Message } from "@etcd-ts/proto";
import { AFTER_SNAPSHOT_MS } from "../limits.ts";
import type { SnapshotToSend } from "./events.ts";
import { type PinnedState, type StateMachine, snapshotOf } from "./state-machine.ts";

export interface TransfersContext {
  readonly state: StateMachine;
  readonly nowMs: number;
  readonly effects: { readonly snapshotsToSend: SnapshotToSend[] };
}

interface Transfer {
  /** Undefined until the database is durable up to the required index, and after the end. */
  pinned: PinnedState | undefined;
  /** The log in memory keeps the entries after this index. */
  readonly keptIndex: number;
  endedAtMs: number;
}

export class SnapshotTransfers {
  private readonly byMember = new Map<bigint, Transfer>();

  constructor(private readonly context: TransfersContext) {}

  /**
   * `message` comes from raft and has the lowest index that helps the receiver. A leader that was
   * elected again may request a snapshot while the last one is still on its way to the same member.
   * That one is used then, and its end is reported to raft as the end of the new one.
   */
  begin(message: Message, isServedFromWal: boolean): void {
    const { state } = this.context;
    const { index } = message.snapshot!.metadata;
    if (this.byMember.get(message.to)?.endedAtMs === Number.POSITIVE_INFINITY) return;
    // Raft probes at its own index, even if the database is sent at a later one.
    const keptIndex = isServedFromWal ? Number.POSITIVE_INFINITY : index;
    const transfer = { pinned: undefined, keptIndex, endedAtMs: Number.POSITIVE_INFINITY };
    this.byMember.set(message.to, transfer);
    state.persistence.whenCommitted(index, () => this.send(message, transfer));
  }

  /** Called when the snapshot has arrived or failed. */
  onEnd(to: bigint, hasFailed = false): void {
    const transfer = this.byMember.get(to);
    if (transfer === undefined) return;
    transfer.pinned?.root.release();
    transfer.pinned = undefined;
    transfer.endedAtMs = this.context.nowMs;
    // Otherwise a series of failures would keep the log from ever being trimmed.
    if (hasFailed) this.byMember.delete(to);
  }

  /** The log must keep the entries after this index. Infinity if no snapshot needs any. */
  get neededIndex(): number {
    let needed = Number.POSITIVE_INFINITY;
    for (const [to, { keptIndex, endedAtMs }] of this.byMember) {
      if (this.context.nowMs - endedAtMs > AFTER_SNAPSHOT_MS) this.byMember.delete(to);
      else needed = Math.min(needed, keptIndex);
    }
    return needed;
  }

  private send(message: Message, transfer: Transfer): void {
    // Only `onEnd` releases the root. If it missed this transfer, no page would ever be reused.
    assert(this.byMember.get(message.to) === transfer, "a member gets one snapshot at a time");
    const pinned = this.context.state.pinCommitted();
    const { index, term, confState, data } = snapshotOf(pinned.contents);
    const { file, transaction, root, highWaterMark } = pinned.root;
    transfer.pinned = pinned;
    message.snapshot = { data, metadata: { index, term, confState } };
    const sent = { message, root: { file, transaction, root, highWaterMark } };
    this.context.effects.snapshotsToSend.push(sent);
  }
}
