/** Computes the hash of all keys at a revision, for clients and for other members. */

import { currentActivity } from "@etcd-ts/base";
import type { HashOutcome, HashTask } from "@etcd-ts/mvcc";
import type { Status } from "@etcd-ts/proto";
import { statusOfStoreError } from "../apply/settle.ts";
import type { ServedMember } from "../node/served-member.ts";
import type { Read, ReadProgress, ReadTurn } from "../read/read.ts";

/** How many records one slice of a hash visits. */
const HASH_SLICE_RECORDS = 5000;

export type HashKvResult =
  | { readonly error: undefined; readonly result: HashOutcome }
  | { readonly error: Status };

export interface HashKvCaller {
  /** Whether the caller has given up. */
  isGone(): boolean;
  /** Called once, unless the caller has given up. */
  onEnd(outcome: HashKvResult): void;
}

export class HashKvRead implements Read {
  readonly call = currentActivity();
  readonly linearizable = false;
  arrivedAtMs = 0;
  readonly tookLong = true;
  private task: HashTask | undefined;
  private waitsForThread = false;
  private begunAtMs = 0;

  /** `revision` 0 is the current one. */
  constructor(
    private readonly member: ServedMember,
    private readonly revision: number,
    private readonly caller: HashKvCaller,
  ) {}

  get gone(): boolean {
    return this.caller.isGone();
  }

  run(turn: ReadTurn): ReadProgress {
    const task = this.task ?? this.begin();
    this.task = task;
    const progress = turn.time(() => task.run(HASH_SLICE_RECORDS));
    if (this.waitsForThread) return "suspended";
    if (progress !== "done") return progress;
    const outcome = task.outcome!;
    const { metrics } = this.member;
    metrics.hashRevision.observe((metrics.clock.nowMs() - this.begunAtMs) / 1000);
    this.caller.onEnd(outcome.error === undefined ? outcome : { error: statusOfStoreError(outcome.error) });
    return "done";
  }

  close(): void {
    this.task?.close();
    this.task = undefined;
    this.waitsForThread = false;
  }

  fail(error: Status): void {
    this.close();
    this.caller.onEnd({ error });
  }

  private begin(): HashTask {
    this.begunAtMs = this.member.metrics.clock.nowMs();
    const { store, jobs } = this.member;
    const task = store.hashKv(this.revision, (options, onHash) => {
      this.waitsForThread = jobs.maybeHashRecords(options, (hash) => {
        // The read has failed, or has started again on a received database.
        if (this.task !== task) return;
        this.waitsForThread = false;
        onHash(hash);
        this.member.resumeRead(this);
      });
      return this.waitsForThread;
    });
    return task;
  }
}
