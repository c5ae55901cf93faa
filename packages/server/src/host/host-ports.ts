/**
 * The interfaces between a member's host and the rest of the world. `packages/etcd` implements them
 * with threads, files and timers, `dev/sim` with a virtual clock and a disk that loses
 * unsynced bytes.
 *
 * A port never calls back before the call to it has returned. It responds with an event ({@link
 * MemberHost.emit}), or for the log with a call of `WalListener`.
 */

import type { CheckpointCommand, LastCheckpoint } from "@etcd-ts/mvcc";
import type { Message } from "@etcd-ts/proto";
import type { CommitBatch, CommittedRoot, PageFetch, WalWriter } from "@etcd-ts/storage";
import type { SnapshotCommand } from "../disk/log-records.ts";
import type { StorageCommand } from "../disk/storage-jobs.ts";
import type { PeerCall } from "../leader/peer-calls.ts";
import type { MemberRecord } from "../membership/member-record.ts";
import type { CatchUpCommand } from "../node/catch-ups.ts";
import type { SnapshotToSend } from "../node/events.ts";

export interface HostPorts {
  readonly clock: HostClock;
  readonly log: WalWriter;
  readonly catchUp: CatchUpPort;
  readonly database: DatabasePort;
  readonly snapshots: SnapshotPort;
  readonly checkpoints: CheckpointPort;
  readonly peers: PeerPort;
  /**
   * Leads to one call of {@link MemberHost.endTurn}, when everything that has already arrived is
   * passed to the host.
   */
  expectTurnEnd(): void;
  /** Called when the member cannot continue. */
  onFatal(error: Error): void;
}

export interface HostTimer {
  cancel(): void;
}

export interface HostClock {
  /** Returns the monotonic time in milliseconds. */
  nowMs(): number;
  after(delayMs: number, run: () => void): HostTimer;
  every(intervalMs: number, run: () => void): HostTimer;
  /** Runs `run` when everything that has already arrived is handled. */
  soon(run: () => void): void;
}

export interface CatchUpPort {
  /** Reads the WAL. Exactly one event `catch-up-read` reports the outcome. */
  read(command: CatchUpCommand): void;
}

export interface DatabasePort {
  /** Completed by the event `backend-committed`. */
  commit(batch: CommitBatch): void;
  /** Completed by the event `pages`. */
  fetch(fetch: PageFetch): void;
  execute(command: StorageCommand): void;
  /** Finishes everything that was requested, then closes. */
  close(onClosed: () => void): void;
}

export interface SnapshotPort {
  /** Writes the `.snap` file. Completed by `snapshot-saved` when it is durable. */
  save(command: SnapshotCommand): void;
}

/** Calls `then` when everything that is applied is durable in the database. */
export type WhenCommitted = (then: (root: CommittedRoot) => void) => void;

export interface CheckpointPort {
  execute(command: CheckpointCommand): void;
  /**
   * Called when the member stops. Finishes running work, writes `last` if it is given, and closes
   * the file.
   */
  close(last: LastCheckpoint | undefined, whenCommitted: WhenCommitted, onClosed: () => void): void;
}

/**
 * The connections to other members. Each member has a queue with a limit in bytes. Messages are
 * dropped if the queue is full, and can get lost on the way; raft repeats those that matter. The
 * event `peer-active` says whether a member can be reached.
 */
export interface PeerPort {
  /**
   * Sets the members of the cluster, including this one. Called before anything is sent to a new
   * member.
   */
  follow(members: readonly MemberRecord[]): void;
  /**
   * Sends the messages of one turn in order. The event `unreachable` names each member to which a
   * message was dropped or lost.
   */
  send(messages: readonly Message[]): void;
  /** Exactly one event `snapshot-sent` reports the outcome. */
  sendSnapshot(snapshot: SnapshotToSend): void;
  /** Exactly one event `peer-response` reports the outcome. */
  callPeer(call: PeerCall): void;
}
