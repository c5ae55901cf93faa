/**
 * Runs reads: a linearizable read first passes the barrier, and then every read runs until it is
 * served, over several turns and fetches of pages if necessary. The contexts of ReadIndex
 * requests are request ids. They are unique in the cluster, also after a restart, so a response to
 * an earlier run of this member is never mistaken for a new one.
 */

import { asBuffer, type Clock } from "@etcd-ts/base";
import type { Status } from "@etcd-ts/proto";
import type { ReadState } from "@etcd-ts/raft";
import { READ_RELEASE_MS } from "../limits.ts";
import type { RequestIds } from "../proposal/request-ids.ts";
import type { Read } from "./read.ts";
import type { ClientMemory } from "./read-admission.ts";
import { ReadBarrier } from "./read-barrier.ts";
import { ReadQueue } from "./read-queue.ts";

/** The parts of the member that decide when a linearizable read can run. */
export interface ReadContext {
  readonly ids: RequestIds;
  readonly raft: {
    readonly isLeader: boolean;
    /** 0 if there is none. */
    readonly leader: bigint;
    readonly committedIndex: number;
    readIndex(context: Uint8Array): void;
  };
  /** Whether this member leads and has applied everything of earlier leaders. */
  readonly leadership: { readonly isReady: boolean };
  readonly isOnlyVoter: boolean;
  /** The current state machine. */
  readonly state: {
    readonly appliedIndex: number;
    readonly membership: { readonly cluster: { readonly isAlone: boolean } };
  };
  readonly clock: Clock;
  readonly nowMs: number;
  readonly options: { readonly clientMemory?: ClientMemory };
  /** Called when the next turn has work. */
  wake(): void;
}

export class ReadPath {
  private readonly barrier: ReadBarrier;
  private readonly queue: ReadQueue;

  constructor(private readonly context: ReadContext) {
    this.barrier = new ReadBarrier(() => context.ids.next());
    this.queue = new ReadQueue(() => context.wake(), context.clock, context.options.clientMemory);
  }

  get waitsForPages(): boolean {
    return this.queue.waitsForPages;
  }

  add(read: Read): void {
    if (!read.linearizable || this.needsNoBarrier) this.queue.begin(read);
    else this.barrier.add(read);
  }

  /**
   * Whether no other member can lead, and everything that was acknowledged is applied. A member
   * without others acknowledges only what it has applied itself, so reads need not wait for a large
   * write that is being applied. If there are learners, one of them may have become a voter and
   * acknowledged a write with an entry that this member must still apply.
   */
  get needsNoBarrier(): boolean {
    const { isOnlyVoter, leadership, state, raft } = this.context;
    if (!isOnlyVoter || !leadership.isReady) return false;
    return state.membership.cluster.isAlone || state.appliedIndex >= raft.committedIndex;
  }

  /** Continues a suspended read. */
  resume(read: Read): void {
    this.queue.resume(read);
  }

  onTurn(): void {
    this.queue.onTurn(this.context.nowMs);
    if (this.barrier.hasReady(this.context.state.appliedIndex)) this.onApplied();
  }

  onFetch(fetch: number): void {
    this.queue.onFetch(fetch);
  }

  onPages(fetch: number): void {
    this.queue.onPages(fetch);
  }

  /** Sends the ReadIndex request for the reads that wait. */
  requestReadIndex(nowMs: number): void {
    const round = this.canRequestReadIndex ? this.barrier.beginRound(nowMs) : undefined;
    if (round !== undefined) this.context.raft.readIndex(this.contextOf(round));
  }

  /**
   * A leader that is the only voter gets its response at once, even before it knows what its own
   * log has committed. So it must be ready first.
   */
  private get canRequestReadIndex(): boolean {
    const { raft, leadership } = this.context;
    return raft.isLeader ? leadership.isReady : raft.leader !== 0n;
  }

  onReadState(state: ReadState): void {
    const { ids } = this.context;
    const context = asBuffer(state.context!);
    const round = ids.ownLow(context.readInt32BE(4), context.readInt32BE(0));
    if (round !== undefined) this.barrier.onReadState(round, state.index);
    this.onApplied();
  }

  onApplied(): void {
    const { appliedIndex } = this.context.state;
    if (!this.barrier.hasReady(appliedIndex)) return;
    const { clock } = this.context;
    const ready = this.barrier.takeReady(appliedIndex);
    const endMs = clock.nowMs() + READ_RELEASE_MS;
    let count = 0;
    while (count < ready.length && (count === 0 || clock.nowMs() < endMs)) this.queue.begin(ready[count++]!);
    this.barrier.putBack(appliedIndex, ready.slice(count));
    if (count < ready.length) this.context.wake();
  }

  /** Called for a new leader or term: raft may have dropped the request of the current round. */
  repeatReadIndex(): void {
    const hasRound = this.barrier.retryRound();
    if (hasRound) this.context.wake();
  }

  /** Called when another state machine replaces the current one. */
  restart(): void {
    this.queue.restart();
    this.onApplied();
  }

  /** Reads that have waited at the barrier since before this time. Releases canceled ones. */
  takeOverdue(beforeMs: number): readonly Read[] {
    this.barrier.releaseCanceled();
    this.queue.releaseCanceled();
    return this.barrier.takeOverdue(beforeMs);
  }

  failAll(error: Status): void {
    for (const read of this.barrier.takeOverdue(Number.POSITIVE_INFINITY)) read.fail(error);
    this.queue.failAll(error);
  }

  private contextOf(round: number): Uint8Array {
    const { ids } = this.context;
    const context = Buffer.alloc(8);
    context.writeInt32BE(ids.highWord(round), 0);
    context.writeInt32BE(ids.lowWord(round), 4);
    return context;
  }
}
