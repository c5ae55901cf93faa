/**
 * Decides which branches a txn takes before anything runs: all comparisons, also those of nested
 * txns, see the state before the txn. Then every operation on the chosen path is checked against
 * that state. The first that cannot run rejects the whole txn.
 */

import type { RangeRequest, RequestOp, TxnRequest } from "@etcd-ts/proto";
import { CompareScan } from "../read/compare-scan.ts";
import type { StoreState } from "../state/store-state.ts";
import type { Progress, StoreError } from "../state/store-types.ts";
import { putError } from "./put-write.ts";

/** A txn with its chosen branch. If `ops[i]` is a txn, `nested[i]` is its plan. */
export interface TxnPlan {
  readonly request: TxnRequest;
  succeeded: boolean;
  ops: readonly RequestOp[];
  nested: (TxnPlan | undefined)[];
}

export class TxnPlanning {
  readonly root: TxnPlan;
  /** What remained of the last slice's budget. */
  left = 0;
  private readonly state: StoreState;
  private readonly revision: number;
  private readonly undecided: TxnPlan[];
  private comparing: CompareScan | undefined;
  private compared = 0;

  constructor(state: StoreState, request: TxnRequest, revision: number) {
    this.state = state;
    this.revision = revision;
    this.root = { request, succeeded: true, ops: [], nested: [] };
    this.undecided = [this.root];
  }

  run(budget: number): Progress {
    this.left = budget;
    for (let plan = this.undecided.at(-1); plan !== undefined; plan = this.undecided.at(-1)) {
      const progress = this.compareAll(plan);
      if (progress !== "done") return progress;
      this.undecided.pop();
      this.compared = 0;
      this.choose(plan);
    }
    return "done";
  }

  private compareAll(plan: TxnPlan): Progress {
    const { compare } = plan.request;
    for (; this.compared < compare.length && plan.succeeded; this.compared++) {
      const next = compare[this.compared];
      if (next === undefined) break;
      if (this.left <= 0) return "more";
      this.comparing ??= new CompareScan(this.state, next, this.revision);
      const progress = this.comparing.run(this.left);
      this.left = Math.min(this.left - 1, this.comparing.left);
      if (progress !== "done") return progress;
      plan.succeeded = this.comparing.holds;
      this.comparing = undefined;
    }
    return "done";
  }

  private choose(plan: TxnPlan): void {
    plan.ops = plan.succeeded ? plan.request.success : plan.request.failure;
    for (const op of plan.ops) {
      if (op.case !== "requestTxn") {
        plan.nested.push(undefined);
        continue;
      }
      const nested: TxnPlan = { request: op.value, succeeded: true, ops: [], nested: [] };
      plan.nested.push(nested);
      this.undecided.push(nested);
    }
  }
}

/** Why an operation on the chosen path cannot run. */
export function opError(state: StoreState, op: RequestOp, revision: number): StoreError | undefined {
  switch (op.case) {
    case "requestRange":
      return rangeError(state, op.value, revision);
    case "requestPut":
      return putError(state, op.value);
    default:
      return undefined;
  }
}

/**
 * Within a txn, a negative revision is rejected as compacted. A range of its own treats it as the
 * newest revision.
 */
function rangeError(state: StoreState, request: RangeRequest, revision: number): StoreError | undefined {
  if (request.revision === 0) return undefined;
  if (request.revision > revision) return "ErrGRPCFutureRev";
  return request.revision < state.compactRevision ? "ErrGRPCCompacted" : undefined;
}
