/**
 * Events for a member, and the effects that it requests. `step(event, nowMs)` moves the state
 * machine; the host then executes the effects before it steps again. All times are from the
 * host's monotonic clock, in milliseconds.
 *
 * Responses to callers are not effects. They are written directly into the caller's output,
 * because they copy bytes that the next write may move.
 */

import type { CheckpointCommand, ReadyIndex } from "@etcd-ts/mvcc";
import type { Message } from "@etcd-ts/proto";
import type {
  CatchUpResult,
  CommitBatch,
  CommitReport,
  CommittedRoot,
  MoveReport,
  OpenedDatabase,
  PageFetch,
  PageNode,
  SnapshotChunk,
} from "@etcd-ts/storage";
import type { LogAppend, SnapshotCommand } from "../disk/log-records.ts";
import type { StorageCommand } from "../disk/storage-jobs.ts";
import type { PeerCall, PeerResponse } from "../leader/peer-calls.ts";
import type { CatchUpCommand } from "./catch-ups.ts";

export type MemberEvent =
  /**
   * All events that arrived in this turn of the host's loop have been stepped, or `wakeAtMs` has
   * come. The member now works on them together.
   */
  | { readonly kind: "turn-end" }
  /** One heartbeat interval is over. */
  | { readonly kind: "tick" }
  /** The log is durable up to and including this append. */
  | { readonly kind: "log-synced"; readonly sequence: number }
  | { readonly kind: "catch-up-read"; readonly follower: bigint; readonly result: CatchUpResult }
  | { readonly kind: "backend-committed"; readonly report: CommitReport }
  | { readonly kind: "pages"; readonly fetch: number; readonly nodes: readonly PageNode[] }
  /** A defragmented file has replaced the database's file. */
  | { readonly kind: "moved"; readonly report: MoveReport }
  /** Results of `StorageCommand`s. */
  | { readonly kind: "hashed"; readonly job: number; readonly hash: number }
  | { readonly kind: "snapshot-chunk"; readonly job: number; readonly chunk: SnapshotChunk }
  | { readonly kind: "defragmented"; readonly job: number; readonly failure: string | undefined }
  /** The `.snap` file of this index is durable. */
  | { readonly kind: "snapshot-saved"; readonly index: number }
  /** A block of the current checkpoint is written. The checkpoint is durable, or has failed. */
  | { readonly kind: "checkpoint-block-written" }
  | { readonly kind: "checkpoint-ended" }
  /**
   * A message from a peer. If it contains a snapshot, the database of the snapshot is already
   * durable, as a separate file.
   */
  | { readonly kind: "message"; readonly message: Message }
  /** Something that was sent to this member was lost. */
  | { readonly kind: "unreachable"; readonly member: bigint }
  /** A connection with this member works again, or the last one has failed. */
  | { readonly kind: "peer-active"; readonly member: bigint; readonly isActive: boolean }
  /**
   * All streams with this member have ended, and its peer port refuses connections: its process has
   * probably ended.
   */
  | { readonly kind: "peer-refused"; readonly member: bigint }
  | { readonly kind: "peer-response"; readonly job: number; readonly response: PeerResponse }
  /** Whether the member has received the whole snapshot. */
  | { readonly kind: "snapshot-sent"; readonly to: bigint; readonly failed: boolean }
  /** The database of a leader's snapshot has replaced the current one. */
  | { readonly kind: "database-received"; readonly received: ReceivedDatabase };

export interface ReceivedDatabase {
  /** Index of the snapshot that came with the database. */
  readonly index: number;
  readonly opened: OpenedDatabase;
  readonly keys: ReadyIndex;
}

export interface Effects {
  readonly appends: LogAppend[];
  readonly messages: Message[];
  readonly snapshotsToSend: SnapshotToSend[];
  readonly catchUpReads: CatchUpCommand[];
  readonly peerCalls: PeerCall[];
  commit: CommitBatch | undefined;
  fetch: PageFetch | undefined;
  readonly snapshots: SnapshotCommand[];
  /** The database's threads execute these in order. */
  readonly commands: StorageCommand[];
  /** The thread that writes checkpoints executes these in order. */
  readonly checkpointCommands: CheckpointCommand[];
  /**
   * There is more work that needs no event. Step `turn-end` again after the sockets have been read.
   */
  again: boolean;
  /** Step `turn-end` at this time at the latest. Infinity: not needed. */
  wakeAtMs: number;
}

export function newEffects(): Effects {
  return {
    appends: [],
    messages: [],
    snapshotsToSend: [],
    catchUpReads: [],
    peerCalls: [],
    commit: undefined,
    fetch: undefined,
    snapshots: [],
    commands: [],
    checkpointCommands: [],
    again: false,
    wakeAtMs: Number.POSITIVE_INFINITY,
  };
}

/**
 * A command for the network: the message, and the root of its database. Completed by
 * `snapshot-sent`.
 */
export interface SnapshotToSend {
  readonly message: Message;
  readonly root: CommittedRoot;
}
