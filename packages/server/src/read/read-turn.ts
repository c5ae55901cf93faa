/**
 * Runs the tasks of reads in slices, and limits how much all of them together do in one turn of
 * the event loop. Otherwise a few clients that read much would keep everybody else waiting.
 *
 * The first slice of a read runs in any case. Most reads end in it, and are then served without
 * another copy.
 */

import { TimeSlice } from "@etcd-ts/base";
import type { ReadTask } from "@etcd-ts/mvcc";
import { READ_BYTES_PER_TURN, READ_TIME_PER_TURN } from "../limits.ts";

/** How much one slice reads, in the unit of the store's budgets: a key, or a KiB. */
const SLICE = 2000;

export class ReadTurn extends TimeSlice {
  private bytesLeft = READ_BYTES_PER_TURN.value;

  /** Whether all together have copied as much as they may. */
  get isFull(): boolean {
    return this.bytesLeft <= 0;
  }

  /** Whether all together have taken as much time as they may. */
  get isLong(): boolean {
    return this.usedMs >= READ_TIME_PER_TURN.value;
  }

  override renew(): void {
    this.bytesLeft = READ_BYTES_PER_TURN.value;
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
