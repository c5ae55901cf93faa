/**
 * What a leader sends to its followers: appends, heartbeats and snapshots. Each follower's
 * `Progress` says whether to send, and from which index. Broadcasts visit the followers by
 * ascending id.
 */

import { type Entry, Message, MessageType, type Snapshot } from "@etcd-ts/proto";
import { panic } from "../logger.ts";
import { payloadSizeOf } from "../storage/entry-size.ts";
import type { Progress } from "../tracker/progress.ts";
import type { Raft } from "./raft.ts";

const NO_ENTRIES: readonly Entry[] = Object.freeze([]);

export function broadcastAppend(raft: Raft): void {
  for (const progress of raft.tracker.ordered) {
    if (progress.id !== raft.id) sendAppend(raft, progress);
  }
}

/** Sends the entries that the follower lacks, or an empty append that carries the commit index. */
export function sendAppend(raft: Raft, progress: Progress): void {
  maybeSendAppend(raft, progress, true);
}

/**
 * Returns false if nothing was sent: the follower is paused, or there is nothing new and `ifEmpty`
 * is false.
 */
export function maybeSendAppend(raft: Raft, progress: Progress, ifEmpty: boolean): boolean {
  if (progress.isPaused()) return false;
  const { log } = raft;
  const previous = progress.next - 1;
  const logTerm = log.term(previous);
  if (logTerm < 0) return maybeSendSnapshot(raft, progress);
  let entries: readonly Entry[] | undefined = NO_ENTRIES;
  // An empty append may go even if the window is full: the follower may need the commit index.
  if (progress.state !== "StateReplicate" || !progress.inflights.full()) {
    entries = log.entriesFrom(progress.next, raft.config.messageBytesMax);
  }
  if (entries === undefined) return maybeSendSnapshot(raft, progress);
  if (entries.length === 0 && !ifEmpty) return false;
  sendEntries(raft, progress, logTerm, entries);
  return true;
}

/** Asks again whether the logs match before `progress.next`. The follower stays paused. */
export function repeatProbe(raft: Raft, progress: Progress): void {
  const logTerm = raft.log.term(progress.next - 1);
  if (logTerm < 0) maybeSendSnapshot(raft, progress);
  else sendEntries(raft, progress, logTerm, NO_ENTRIES);
}

function sendEntries(raft: Raft, progress: Progress, logTerm: number, entries: readonly Entry[]): void {
  const { log } = raft;
  const message = new Message(MessageType.App, progress.id);
  message.index = progress.next - 1;
  message.logTerm = logTerm;
  message.entries = entries;
  message.commit = log.committed;
  raft.send(message);
  progress.sentEntries(entries.length, payloadSizeOf(entries));
  progress.sentCommit = log.committed;
}

function maybeSendSnapshot(raft: Raft, progress: Progress): boolean {
  const { logger, log, name } = raft;
  const to = progress.id.toString(16);
  if (!progress.recentActive) {
    logger.debug(`ignore sending snapshot to ${to} since it is not recently active`);
    return false;
  }
  const snapshot = log.snapshot();
  if (snapshot === undefined) {
    logger.debug(`${name} failed to send snapshot to ${to} because snapshot is temporarily unavailable`);
    return false;
  }
  startSnapshot(raft, progress, snapshot);
  return true;
}

function startSnapshot(raft: Raft, progress: Progress, snapshot: Snapshot): void {
  const { logger, log, name } = raft;
  const { index, term } = snapshot.metadata;
  if (index === 0) panic(logger, "need non-empty snapshot");
  const to = progress.id.toString(16);
  const own = `${name} [firstindex: ${log.firstIndex()}, commit: ${log.committed}]`;
  logger.debug(`${own} sent snapshot[index: ${index}, term: ${term}] to ${to} [${progress.describe()}]`);
  progress.becomeSnapshot(index);
  logger.debug(`${name} paused sending replication messages to ${to} [${progress.describe()}]`);
  const message = new Message(MessageType.Snap, progress.id);
  message.snapshot = snapshot;
  raft.send(message);
}

export function broadcastHeartbeat(raft: Raft): void {
  const context = raft.reads.heartbeatContext();
  for (const progress of raft.tracker.ordered) {
    if (progress.id !== raft.id) sendHeartbeat(raft, progress, context);
  }
}

function sendHeartbeat(raft: Raft, progress: Progress, context: Uint8Array | undefined): void {
  const message = new Message(MessageType.Heartbeat, progress.id);
  // The follower must not commit beyond what is known to match.
  const commit = Math.min(progress.match, raft.log.committed);
  message.commit = commit;
  message.context = context;
  raft.send(message);
  progress.sentCommit = commit;
}

/**
 * Tells the target of a leadership transfer, which has the whole log, to start an election at once.
 */
export function sendTimeoutNow(raft: Raft, to: bigint): void {
  raft.send(new Message(MessageType.TimeoutNow, to));
}
