/** Measures space by prefix, with a scan that shares time with the member's other long reads. */

import { currentActivity } from "@etcd-ts/base";
import type { SpaceTask } from "@etcd-ts/mvcc";
import { type PrefixesRequest, type PrefixesResponse, PrefixTable, type Status } from "@etcd-ts/proto";
import type { Read, ReadProgress, ServedMember } from "@etcd-ts/server";

const SLICE_RECORDS = 250;

export class PrefixesRead implements Read {
  readonly call = currentActivity();
  readonly linearizable = false;
  readonly tookLong = true;
  arrivedAtMs = 0;
  gone = false;
  private scan: { readonly table: PrefixTable; readonly task: SpaceTask } | undefined;

  constructor(
    private readonly member: ServedMember,
    private readonly request: Partial<PrefixesRequest>,
    private readonly onResult: (response: PrefixesResponse) => void,
    private readonly onError: (status: Status) => void,
  ) {}

  run(turn: Parameters<Read["run"]>[0]): ReadProgress {
    if (this.scan === undefined) {
      const table = new PrefixTable(this.request);
      this.scan = { table, task: this.member.store.scanSpace(table.add) };
    }
    const { table, task } = this.scan;
    const progress = turn.time(() => task.run(SLICE_RECORDS));
    if (progress === "done")
      this.onResult({ header: this.member.headers.at(task.revision), ...table.result() });
    return progress;
  }

  close(): void {
    this.scan?.task.close();
    this.scan = undefined;
  }

  fail(error: Status): void {
    this.close();
    this.onError(error);
  }
}
