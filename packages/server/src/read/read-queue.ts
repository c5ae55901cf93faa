/**
 * Reads that have passed the barrier but are not served yet: those that miss pages, which are
 * repeated when the pages arrive, and long ones, which continue in the next turn or wait for
 * memory (`read-admission.ts`).
 *
 * A read waits for the fetch that followed its miss. If it were repeated after any fetch, a
 * thousand waiting reads would all run in vain at each response. If no fetch followed because its
 * pages were already requested, it is repeated after the next response.
 */

import { ByteBudget, type Clock, FairQueue, SliceScheduler, switchActivity } from "@etcd-ts/base";
import { ERRORS, type Status } from "@etcd-ts/proto";
import { READS_WAITING } from "../limits.ts";
import { type Read, ReadTurn } from "./read.ts";
import { type ClientMemory, ReadAdmission } from "./read-admission.ts";

/**
 * How many long reads begin in one turn, and how many continue in it, so that many of them do not
 * make the turn long.
 */
const SLICES_PER_TURN = 8;

export class ReadQueue {
  /** The reads that wait for pages are keyed by the number of their fetch. */
  private readonly waiting = new Map<number, Read[]>();
  /** Number of reads in `waiting`. */
  private waitingCount = 0;
  /**
   * Reads without a fetch since their miss: either it is ordered at the end of the step, or none is
   * needed.
   */
  private missed: Read[] = [];
  private readonly sliced: SliceScheduler<Read>;
  /** Reads that arrived when enough long ones had begun in the turn. */
  private readonly late = new FairQueue<object | undefined, Read>();
  /** Number of long reads that began in this turn. */
  private begun = 0;
  /** Reads that wait for their clients. */
  private readonly suspended = new Set<Read>();
  private readonly admission: ReadAdmission;
  private readonly turn: ReadTurn;

  /** `onMore`: called when the next turn has work. */
  constructor(
    private readonly onMore: () => void,
    clock?: Clock,
    memory: ClientMemory = new ByteBudget(Number.MAX_SAFE_INTEGER),
  ) {
    this.turn = new ReadTurn(clock);
    this.admission = new ReadAdmission(memory, this.turn);
    this.sliced = new SliceScheduler(this.turn, (read) => this.run(read), onMore);
  }

  get waitsForPages(): boolean {
    return this.missed.length > 0 || this.waiting.size > 0;
  }

  /** Runs a read that has just passed the barrier. */
  begin(read: Read): void {
    if (read.tookLong !== undefined && !this.mayBegin) {
      this.late.push(read.client, read);
      this.onMore();
      return;
    }
    this.run(read);
    if (read.tookLong === true) this.begun++;
  }

  private get mayBegin(): boolean {
    return this.begun < SLICES_PER_TURN && !this.turn.isLong;
  }

  run(read: Read): void {
    if (read.gone) {
      read.close();
      return this.release(read);
    }
    const mayRun = this.admission.admit(read);
    if (!mayRun) return;
    const outer = switchActivity(read.call);
    const progress = read.run(this.turn);
    switchActivity(outer);
    if (progress !== "miss" && progress !== "more") this.release(read);
    else {
      const mayContinue = this.admission.admit(read);
      if (!mayContinue) return;
    }
    switch (progress) {
      case "miss":
        if (this.waitingCount + this.missed.length < READS_WAITING) this.missed.push(read);
        else {
          read.fail(ERRORS.tooManyRequests);
          this.release(read);
        }
        break;
      case "more":
      case "sent":
        this.resume(read);
        break;
      case "suspended":
        this.suspended.add(read);
        break;
      case "done":
        break;
    }
  }

  private release(read: Read): void {
    this.admission.release(read);
    if (this.admission.hasDue) this.onMore();
  }

  /** The requests of canceled reads no longer count toward any client's memory. */
  releaseCanceled(): void {
    this.admission.releaseCanceled();
    const canceled: Read[] = [];
    const isWanted = (read: Read) => {
      if (read.gone) canceled.push(read);
      return !read.gone;
    };
    this.sliced.keep(isWanted);
    this.late.keep(isWanted);
    for (const read of canceled) this.run(read);
  }

  /** Continues a read in the next turn. */
  resume(read: Read): void {
    this.suspended.delete(read);
    // Its request no longer counts toward its client's memory, so no queue may retain it.
    if (read.gone) return this.run(read);
    this.sliced.addFor(read.client, read);
    this.onMore();
  }

  onTurn(nowMs = 0): void {
    this.turn.renew();
    const due = this.admission.takeDue(nowMs);
    if (due !== undefined) this.resume(due);
    this.begun = 0;
    while (this.late.length > 0 && this.mayBegin) this.begin(this.late.take());
    if (!this.turn.isFull) this.sliced.run(Math.min(this.sliced.length, SLICES_PER_TURN));
    if (this.late.length + this.sliced.length > 0) this.onMore();
  }

  /** This fetch, or a later one, contains all missed pages that were not already requested. */
  onFetch(fetch: number): void {
    if (this.missed.length === 0) return;
    this.waiting.set(fetch, this.missed);
    this.waitingCount += this.missed.length;
    this.missed = [];
  }

  onPages(fetch: number): void {
    const fetched = this.waiting.get(fetch) ?? [];
    this.waiting.delete(fetch);
    this.waitingCount -= fetched.length;
    const reads = [...fetched, ...this.missed];
    this.missed = [];
    for (const read of reads) this.run(read);
  }

  /**
   * Called when another state machine replaces the current one. All reads start again, except for
   * those whose clients have received a part of the response.
   */
  restart(): void {
    for (const read of this.takeAll()) {
      read.close();
      if (read.isPartlySent === true) read.fail(ERRORS.leaderChanged);
      else this.resume(read);
    }
  }

  failAll(error: Status): void {
    for (const read of this.takeAll()) read.fail(error);
  }

  private takeAll(): readonly Read[] {
    const all = [
      ...[...this.waiting.values()].flat(),
      ...this.missed,
      ...this.sliced.takeAll(),
      ...this.late.takeAll(),
      ...this.suspended,
      ...this.admission.takeAll(),
    ];
    this.waiting.clear();
    this.waitingCount = 0;
    this.missed = [];
    this.suspended.clear();
    return all;
  }
}
