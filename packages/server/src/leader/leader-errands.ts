/**
 * Runs work that only the leader can do, since only the leader keeps the deadlines of leases. A
 * member that is certain to lead does such work itself; every other member asks the leader.
 */

import { ERRORS, type Status } from "@etcd-ts/proto";
import type { Leadership } from "./leadership.ts";
import type { PeerAnswer, PeerRequest } from "./peer-questions.ts";

/** Pause before a leader that did not answer is asked again. */
const RETRY_MS = 50;

export interface ErrandContext {
  readonly id: bigint;
  readonly nowMs: number;
  /** `leader`: 0 if there is none. */
  readonly raft: { readonly leader: bigint };
  readonly leadership: Pick<Leadership, "isCertain">;
  ask(to: bigint, request: PeerRequest, then: (answer: PeerAnswer) => void): void;
}

export interface LeaderErrand {
  /** Whether the caller has given up. */
  readonly gone: boolean;
  /** The request to the leader if another member leads. */
  readonly request: PeerRequest;
  /** Does the work. Only called while this member is certain to lead. */
  doHere(): void;
  /**
   * Takes the leader's answer. Returns false if it is not usable, for example because another
   * member leads now; the leader is then asked again.
   */
  onAnswer(answer: PeerAnswer): boolean;
  fail(error: Status): void;
}

interface WaitingErrand {
  readonly errand: LeaderErrand;
  readonly endsAtMs: number;
  nextTryMs: number;
}

export class LeaderErrands {
  private readonly context: ErrandContext;
  private readonly patienceMs: number;
  /** Errands that are neither done nor sent to the leader. */
  private waiting: WaitingErrand[] = [];
  /** Requests that await a response from `forwardedTo`. */
  private readonly inFlight = new Set<WaitingErrand>();
  private forwardedTo = 0n;
  /** Set when the member has stopped: the error for all further errands. */
  private ended: Status | undefined;

  /** `patienceMs`: the longest time that an errand may take. */
  constructor(context: ErrandContext, patienceMs: number) {
    this.context = context;
    this.patienceMs = patienceMs;
  }

  send(errand: LeaderErrand): void {
    if (this.ended !== undefined) return errand.fail(this.ended);
    const { nowMs, leadership } = this.context;
    if (leadership.isCertain) return errand.doHere();
    this.followLeader();
    this.goOn({ errand, endsAtMs: nowMs + this.patienceMs, nextTryMs: nowMs });
  }

  onTick(nowMs: number): void {
    const overdue = this.waiting.filter(({ endsAtMs }) => endsAtMs <= nowMs);
    if (overdue.length === 0) return;
    this.waiting = this.waiting.filter(({ endsAtMs }) => endsAtMs > nowMs);
    for (const { errand } of overdue)
      errand.fail(this.context.raft.leader === 0n ? ERRORS.noLeader : ERRORS.timeout);
  }

  /** Continues the waiting errands if possible. */
  onTurn(): void {
    this.followLeader();
    if (this.waiting.length === 0) return;
    const { waiting } = this;
    this.waiting = [];
    for (const item of waiting) this.goOn(item);
  }

  end(error: Status): void {
    this.ended = error;
    const { waiting } = this;
    this.waiting = [];
    for (const { errand } of waiting) errand.fail(error);
  }

  /**
   * Takes back what was sent to a former leader, which may never respond: a lease could expire before
   * its renewal times out. A promotion is not idempotent, so it keeps waiting for its response.
   */
  private followLeader(): void {
    const { leader } = this.context.raft;
    if (leader === 0n || leader === this.forwardedTo) return;
    this.forwardedTo = leader;
    for (const item of this.inFlight) {
      if (item.errand.request.kind === "promote") continue;
      this.inFlight.delete(item);
      this.waiting.push({ ...item }); // A copy, so that a late response does not match it.
    }
  }

  private goOn(item: WaitingErrand): void {
    const { errand, endsAtMs, nextTryMs } = item;
    const { id, nowMs, leadership, raft } = this.context;
    const { leader } = raft;
    if (errand.gone) return;
    if (leadership.isCertain) return errand.doHere();
    if (leader === 0n || leader === id || nextTryMs > nowMs) return void this.waiting.push(item);
    this.inFlight.add(item);
    this.context.ask(leader, errand.request, (answer) => {
      if (!this.inFlight.delete(item) || errand.gone || errand.onAnswer(answer)) return;
      this.waiting.push({ errand, endsAtMs, nextTryMs: this.context.nowMs + RETRY_MS });
    });
  }
}
