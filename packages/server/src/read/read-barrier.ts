/**
 * The barrier before linearizable reads (`api-semantics.md`; thesis 6.4). A read waits until this
 * member has applied everything up to the commit index that the leader has confirmed after the read
 * arrived.
 *
 * A round is one ReadIndex request with a new context. Reads that arrive during a round wait for
 * the next one. A round without a response is repeated with another context, and a response to any
 * of its contexts counts.
 *
 * A leader that is the only voter needs no round, because no other member can have been elected.
 */

import { ERRORS } from "@etcd-ts/proto";
import { READS_WAITING } from "../limits.ts";
import { BarrierRead, type Read } from "./read.ts";

/** A round without a response is repeated after this time. */
const RESEND_MS = 500;

interface Round {
  readonly reads: Read[];
  /** A response to any of the contexts that were sent confirms the round. */
  readonly contexts: number[];
  sentAtMs: number;
}

export class ReadBarrier {
  /** Reads that wait for the next round. */
  private next: Read[] = [];
  private round: Round | undefined;
  /** Confirmed reads that wait for entries to be applied. The read indexes ascend. */
  private confirmed: { readonly index: number; readonly reads: readonly Read[] }[] = [];

  constructor(private readonly newContext: () => number) {}

  /** Rejects the read if too many already wait for a round. */
  add(read: Read): void {
    if (this.next.length >= READS_WAITING) read.fail(ERRORS.tooManyRequests);
    else this.next.push(read);
  }

  /** The context of the next ReadIndex request, or undefined if none is due. */
  beginRound(nowMs: number): number | undefined {
    if (this.round !== undefined) return this.resend(nowMs);
    if (this.next.length === 0) return undefined;
    const context = this.newContext();
    this.round = { reads: this.next, contexts: [context], sentAtMs: nowMs };
    this.next = [];
    return context;
  }

  /** Makes the current round due again at once. Returns false if there is none. */
  retryRound(): boolean {
    if (this.round === undefined) return false;
    this.round.sentAtMs = Number.NEGATIVE_INFINITY;
    return true;
  }

  onReadState(context: number, index: number): void {
    if (this.round?.contexts.includes(context) !== true) return;
    this.confirmed.push({ index, reads: this.round.reads });
    this.round = undefined;
  }

  hasReady(appliedIndex: number): boolean {
    return this.confirmed.length > 0 && this.confirmed[0]!.index <= appliedIndex;
  }

  /** Returns reads that can run after `appliedIndex` is applied. */
  takeReady(appliedIndex: number): readonly Read[] {
    let ready: readonly Read[] = [];
    while (this.hasReady(appliedIndex)) ready = ready.concat(this.confirmed.shift()!.reads);
    return ready;
  }

  /** Takes back the end of the last result of {@link takeReady}. */
  putBack(appliedIndex: number, reads: readonly Read[]): void {
    if (reads.length > 0) this.confirmed.unshift({ index: appliedIndex, reads });
  }

  /**
   * Removes and returns the reads that arrived before `arrivedBeforeMs` and are still not
   * confirmed.
   */
  takeOverdue(arrivedBeforeMs: number): readonly Read[] {
    const overdue = (read: Read) => read.arrivedAtMs < arrivedBeforeMs;
    const late = [...this.next.filter(overdue), ...(this.round?.reads.filter(overdue) ?? [])];
    if (late.length === 0) return late;
    this.next = this.next.filter((read) => !overdue(read));
    if (this.round !== undefined) {
      const reads = this.round.reads.filter((read) => !overdue(read));
      this.round = reads.length === 0 ? undefined : { ...this.round, reads };
    }
    return late;
  }

  /**
   * Releases canceled reads, whose requests no longer count toward any memory budget. An
   * unconfirmed one leaves a placeholder, so that its round still times out and counts as failed.
   */
  releaseCanceled(): void {
    for (const reads of [this.next, this.round?.reads ?? []]) {
      reads.forEach((read, i) => {
        const isCanceled = closeIfCanceled(read);
        if (isCanceled) reads[i] = placeholder(read.arrivedAtMs);
      });
    }
    this.confirmed = this.confirmed
      .map(({ index, reads }) => ({ index, reads: reads.filter((read) => !closeIfCanceled(read)) }))
      .filter(({ reads }) => reads.length > 0);
  }

  private resend(nowMs: number): number | undefined {
    const round = this.round!;
    if (nowMs - round.sentAtMs < RESEND_MS) return undefined;
    const context = this.newContext();
    round.contexts.push(context);
    round.sentAtMs = nowMs;
    return context;
  }
}

function closeIfCanceled(read: Read): boolean {
  if (read.gone) read.close();
  return read.gone;
}

function placeholder(arrivedAtMs: number): Read {
  return Object.assign(new BarrierRead(() => {}), { arrivedAtMs });
}
