/**
 * A request that is served from local state. A linearizable one first waits for the read barrier,
 * until everything that was committed when the request arrived is applied. A read may be repeated
 * when pages arrive, and may take several turns.
 */

import { type Activity, type Clock, currentActivity, FROZEN_CLOCK, TimeSlice } from "@etcd-ts/base";
import type { ReadTask } from "@etcd-ts/mvcc";
import type { Status } from "@etcd-ts/proto";
import { READ_BYTES_PER_TURN, READ_MS_PER_TURN } from "../limits.ts";

/**
 * `done`: the caller has the response. `miss`: pages are missing, run it again when they have
 * arrived. `more`: continue in a later turn. `sent`: the same, after a part of the response was
 * sent. `suspended`: it waits until the caller has read more of the response, and will then be
 * resumed.
 */
export type ReadProgress = "done" | "miss" | "more" | "sent" | "suspended";

export interface Read {
  readonly linearizable: boolean;
  /** Clock of the turn in which it arrived. */
  arrivedAtMs: number;
  /** The call that a stall in this read is attributed to. */
  readonly call?: Activity | undefined;
  /** Runs one slice of the work. */
  run(turn: ReadTurn): ReadProgress;
  fail(error: Status): void;
  /**
   * Releases everything that the read pins or has collected. If it runs again, it starts from the
   * beginning.
   */
  close(): void;
  /**
   * Whether its last run did much work. If many such reads arrive at once, some begin later.
   * Undefined: it never does.
   */
  readonly tookLong?: boolean | undefined;
  /**
   * The least memory that it needs: what it has collected, or the size of the last part that it has
   * sent. Undefined: it never waits for memory.
   */
  readonly neededBytes?: number | undefined;
  /** Releases what it has collected and not sent, because it must wait for memory. */
  setAside?(): void;
  /** The client's connection. The long reads of different clients run round-robin. */
  readonly client?: object | undefined;
  /** Whether a part of the response was sent, so that the read cannot start again. */
  readonly isPartlySent?: boolean | undefined;
  /** Whether the caller has given up. */
  readonly gone: boolean;
}

/**
 * A read that only waits for the read barrier. After it, this member has applied everything that
 * was committed when the read began.
 */
export class BarrierRead implements Read {
  readonly linearizable = true;
  arrivedAtMs = 0;
  readonly call = currentActivity();
  private readonly onEnd: (error: Status | undefined) => void;
  private readonly owner: { readonly finished: boolean } | undefined;

  /**
   * Pass the call as `owner` if `onEnd` retains its request. The read is then dropped when the call
   * has ended, and `onEnd` may never be called.
   */
  constructor(onEnd: (error: Status | undefined) => void, owner?: { readonly finished: boolean }) {
    this.onEnd = onEnd;
    this.owner = owner;
  }

  get gone(): boolean {
    return this.owner?.finished === true;
  }

  run(): ReadProgress {
    this.onEnd(undefined);
    return "done";
  }

  fail(error: Status): void {
    this.onEnd(error);
  }

  close(): void {}
}

/** How much one slice reads, in the unit of the store's budgets: a key, or a KiB. */
const SLICE = 2000;

/**
 * Runs the tasks of reads in slices, and limits how much all of them together do in one turn of
 * the event loop. Otherwise a few clients that read much would keep everybody else waiting.
 *
 * The first slice of a read runs in any case. Most reads end in it, and are then served without
 * another copy.
 */
export class ReadTurn extends TimeSlice {
  private bytesLeft = READ_BYTES_PER_TURN;

  constructor(clock: Pick<Clock, "nowMs"> = FROZEN_CLOCK) {
    super(clock, READ_MS_PER_TURN);
  }

  get copiedBytes(): number {
    return READ_BYTES_PER_TURN - this.bytesLeft;
  }

  /** Whether all together have copied as much as they may. */
  get isFull(): boolean {
    return this.bytesLeft <= 0;
  }

  /** Whether all together have taken as much time as they may. */
  get isLong(): boolean {
    return super.isSpent;
  }

  override get isSpent(): boolean {
    return this.isFull || this.isLong;
  }

  override renew(): void {
    this.bytesLeft = READ_BYTES_PER_TURN;
    super.renew();
  }

  /** Runs one slice of the task. */
  run(task: ReadTask): ReturnType<ReadTask["run"]> {
    const bytesBefore = task.heldBytes;
    const progress = this.time(() => task.run(SLICE));
    this.bytesLeft -= Math.max(0, task.heldBytes - bytesBefore);
    return progress;
  }
}
