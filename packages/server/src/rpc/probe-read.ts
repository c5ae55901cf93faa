/**
 * The read that health checks use to find out whether a member serves requests. It reads one key,
 * and needs no permissions. Reports its end once, with the error if it failed.
 */

import type { ReadTask } from "@etcd-ts/mvcc";
import { createRangeRequest, type Status } from "@etcd-ts/proto";
import { statusOfStoreError } from "../apply/settle.ts";
import { READ_RANGE } from "../metrics/server-metrics.ts";
import type { ServedMember } from "../node/served-member.ts";
import type { Read, ReadProgress, ReadTurn } from "../read/read.ts";

export class ProbeRead implements Read {
  arrivedAtMs = 0;
  gone = false;
  private task: ReadTask | undefined;

  constructor(
    private readonly member: ServedMember,
    readonly linearizable: boolean,
    private readonly onEnd: (error: Status | undefined) => void,
  ) {}

  run(turn: ReadTurn): ReadProgress {
    this.task ??= this.member.store.range(createRangeRequest({ limit: 1, keysOnly: true }));
    const progress = turn.run(this.task);
    if (progress !== "done") return progress;
    const { error } = this.task.outcome!;
    const seconds = (this.member.nowMs - this.arrivedAtMs) / 1000;
    this.member.metrics.countRead(READ_RANGE, seconds, error === undefined);
    this.onEnd(error === undefined ? undefined : statusOfStoreError(error));
    return "done";
  }

  fail(error: Status): void {
    this.close();
    this.onEnd(error);
  }

  close(): void {
    this.task?.close();
    this.task = undefined;
  }
}
