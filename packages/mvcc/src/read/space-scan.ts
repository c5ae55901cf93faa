/** Reads the records of the database in slices, and asks the index which of them are live. */

import { MISS, type VisitRecord } from "@etcd-ts/storage";
import { ResolvedChange } from "../index/key-index.ts";
import { keyIn } from "../records/key-value.ts";
import type { StoreState } from "../state/store-state.ts";
import type { Progress, SpaceTask, VisitSpace } from "../state/store-types.ts";

const change = new ResolvedChange();

export class SpaceScan implements SpaceTask {
  readonly revision: number;
  private main = 0;
  private sub = 0;
  private left = 0;

  constructor(
    private readonly state: StoreState,
    private readonly visit: VisitSpace,
  ) {
    this.revision = state.currentRevision;
    state.readers.add(this);
  }

  run(budget: number): Progress {
    this.left = budget;
    const view = this.state.backend.current();
    if (view.scanRecords(this.main, this.sub, this.revision + 1, this.onRecord) === MISS) return "miss";
    if (this.left <= 0) return "more";
    this.close();
    return "done";
  }

  close(): void {
    this.state.readers.delete(this);
  }

  private readonly onRecord: VisitRecord = (main, sub, _, bytes, start, end) => {
    this.main = main;
    this.sub = sub + 1;
    if (end === start) return true; // This marks a raised revision, and has no key.
    const { index } = this.state;
    const key = keyIn(bytes, start);
    const slot = index.find(key);
    const exists = slot >= 0 && index.resolve(slot, this.revision, change);
    this.visit(key, end - start, exists && change.main === main && change.sub === sub);
    this.left -= 1 + ((end - start) >> 10);
    return this.left > 0;
  };
}
