/**
 * Runs work that only the leader can do, since only the leader keeps the deadlines of leases. A
 * member that is certain to lead does such work itself; every other member asks the leader.
 */

import { ERRORS, type Status } from "@etcd-ts/proto";
import type { Leadership } from "./leadership.ts";
import type { PeerRequest, PeerResponse } from "./peer-calls.ts";

/** Pause before a leader that did not respond is retried. */
const RETRY_MS = 50;

export interface ForwarderContext {
  readonly id: bigint;
  readonly nowMs: number;
  /** `leader`: 0 if there is none. */
  readonly raft: { readonly leader: bigint };
  readonly leadership: Pick<Leadership, "isCertain">;
  callPeer(to: bigint, request: PeerRequest, then: (response: PeerResponse) => void): void;
}

export interface LeaderTask {
  /** Whether the caller has given up. */
  readonly gone: boolean;
  /** The request to the leader if another member leads. */
  readonly request: PeerRequest;
  /** Does the work. Only called while this member is certain to lead. */
  runLocally(): void;
  /**
   * Takes the leader's response. Returns false if it is not usable, for example because another
   * member leads now; the leader is then asked again.
   */
  onResponse(response: PeerResponse): boolean;
  fail(error: Status): void;
}

interface PendingTask {
  readonly task: LeaderTask;
  readonly deadlineMs: number;
  nextTryMs: number;
}

export class LeaderForwarder {
  /** Tasks that are neither done nor sent to the leader. */
  private waiting: PendingTask[] = [];
  /** Requests that await a response from `forwardedTo`. */
  private readonly inFlight = new Set<PendingTask>();
  private forwardedTo = 0n;
  /** Once the member has stopped, all further tasks fail with this error. */
  private ended: Status | undefined;

  /** `timeoutMs`: the longest time that a task may take. */
  constructor(
    private readonly context: ForwarderContext,
    private readonly timeoutMs: number,
  ) {}

  send(task: LeaderTask): void {
    if (this.ended !== undefined) return task.fail(this.ended);
    const { nowMs, leadership } = this.context;
    if (leadership.isCertain) return task.runLocally();
    this.followLeader();
    this.dispatch({ task, deadlineMs: nowMs + this.timeoutMs, nextTryMs: nowMs });
  }

  /** Fails overdue tasks, also those in flight: the timeout of a retry ends after the deadline. */
  onTick(nowMs: number): void {
    if (this.waiting.length + this.inFlight.size === 0) return;
    const overdue = this.waiting.filter(({ deadlineMs }) => deadlineMs <= nowMs);
    for (const item of this.inFlight) {
      if (item.deadlineMs > nowMs) continue;
      this.inFlight.delete(item);
      overdue.push(item);
    }
    if (overdue.length === 0) return;
    this.waiting = this.waiting.filter(({ deadlineMs }) => deadlineMs > nowMs);
    for (const { task } of overdue)
      task.fail(this.context.raft.leader === 0n ? ERRORS.noLeader : ERRORS.timeout);
  }

  /** Continues the waiting tasks if possible. */
  onTurn(): void {
    if (this.waiting.length + this.inFlight.size === 0) return;
    this.followLeader();
    if (this.waiting.length === 0) return;
    const { waiting } = this;
    this.waiting = [];
    for (const item of waiting) this.dispatch(item);
  }

  end(error: Status): void {
    this.ended = error;
    const { waiting } = this;
    this.waiting = [];
    for (const { task } of waiting) task.fail(error);
  }

  /**
   * Takes back what was sent to a former leader, which may never respond: a lease could expire
   * before its renewal times out. A promotion is not idempotent, so it keeps waiting for its
   * response.
   */
  private followLeader(): void {
    const { leader } = this.context.raft;
    if (leader === 0n || leader === this.forwardedTo) return;
    this.forwardedTo = leader;
    for (const item of this.inFlight) {
      if (item.task.request.kind === "promote") continue;
      this.inFlight.delete(item);
      this.waiting.push({ ...item }); // A late response must not match the copy.
    }
  }

  private dispatch(item: PendingTask): void {
    const { task, deadlineMs, nextTryMs } = item;
    const { id, nowMs, leadership, raft } = this.context;
    const { leader } = raft;
    if (task.gone) return;
    if (leadership.isCertain) return task.runLocally();
    if (leader === 0n || leader === id || nextTryMs > nowMs) return void this.waiting.push(item);
    this.inFlight.add(item);
    this.context.callPeer(leader, task.request, (response) => {
      const wasInFlight = this.inFlight.delete(item);
      if (!wasInFlight || task.gone) return;
      const isFinal = task.onResponse(response);
      if (isFinal) return;
      this.waiting.push({ task, deadlineMs, nextTryMs: this.context.nowMs + RETRY_MS });
    });
  }
}
