/**
 * Txns (`api-semantics.md`): plan, check, run the operations in order, respond. A txn that only
 * reads does the same without the writer, at a fixed revision.
 */

import { assert } from "@etcd-ts/base";
import type { RangeRequest, RequestOp, TxnRequest } from "@etcd-ts/proto";
import { MISS } from "@etcd-ts/storage";
import { RangeScan } from "../read/range-scan.ts";
import {
  deleteRangeResponse,
  OP_DELETE_RANGE,
  OP_PUT,
  OP_RANGE,
  OP_TXN,
  putResponse,
  rangeResponse,
  responseOp,
  txnResponse,
} from "../read/responses.ts";
import { EMPTY_HEADER, revisionHeader } from "../state/response-header.ts";
import type { PinnedReader, StoreState } from "../state/store-state.ts";
import type {
  EncodedMessage,
  Progress,
  ReadTask,
  ResponseCheck,
  StoreError,
  TaskResult,
  WriteTask,
} from "../state/store-types.ts";
import { RangeDeletion } from "./delete-write.ts";
import { applyPut, needsPreviousKv } from "./put-write.ts";
import { opError, type TxnPlan, TxnPlanning } from "./txn-plan.ts";
import type { Writer } from "./writer.ts";

/** An operation that is not a txn. Steps run in order. */
interface Step {
  readonly op: RequestOp;
  reading: RangeScan | undefined;
  deletion: RangeDeletion | undefined;
  response: EncodedMessage | undefined;
}

/** Does not recurse, as a txn from another member can be nested to any depth. */
function stepsOf(root: TxnPlan): Step[] {
  const steps: Step[] = [];
  const parents: { plan: TxnPlan; next: number }[] = [];
  let plan = root;
  let next = 0;
  for (;;) {
    if (next === plan.ops.length) {
      const parent = parents.pop();
      if (parent === undefined) return steps;
      ({ plan, next } = parent);
      continue;
    }
    const nested = plan.nested[next];
    const op = plan.ops[next++]!;
    if (nested === undefined) {
      steps.push({ op, reading: undefined, deletion: undefined, response: undefined });
    } else {
      parents.push({ plan, next });
      plan = nested;
      next = 0;
    }
  }
}

function firstError(state: StoreState, steps: readonly Step[], revision: number): StoreError | undefined {
  for (const { op } of steps) {
    const error = opError(state, op, revision);
    if (error !== undefined) return error;
  }
  return undefined;
}

/**
 * Arranges the responses of the steps as the plan names them. Only txns from this member's own
 * clients have a response, and `NESTING_DEPTH_MAX` bounds their depth.
 */
function responsesOf(plan: TxnPlan, responses: Iterator<EncodedMessage>): EncodedMessage[] {
  return plan.ops.map((_, i) => {
    const nested = plan.nested[i];
    if (nested === undefined) return responses.next().value as EncodedMessage;
    const inner = txnResponse(EMPTY_HEADER, nested.succeeded, responsesOf(nested, responses));
    return responseOp(OP_TXN, inner);
  });
}

function responseOf(header: Uint8Array, plan: TxnPlan, steps: readonly Step[]): TaskResult {
  const responses = steps.map((step) => step.response as EncodedMessage);
  const response = txnResponse(header, plan.succeeded, responsesOf(plan, responses.values()));
  return { error: undefined, response };
}

/** A write that returns previous key-values counts as a read too. */
function operationsOf(steps: readonly Step[]): number {
  let count = steps.length;
  for (const { op } of steps) {
    if (op.case === "requestPut" && needsPreviousKv(op.value)) count++;
    if (op.case === "requestDeleteRange" && op.value.prevKv) count++;
  }
  return count;
}

function rejection(error: StoreError): TaskResult {
  return { error, response: undefined };
}

/** Runs a range of a txn at `newest`, or at its own revision. */
function runRange(
  state: StoreState,
  step: Step,
  request: RangeRequest,
  newest: number,
  budget: number,
): Progress {
  if (step.reading === undefined) {
    state.counters.ranges++;
    step.reading = new RangeScan(state, request, request.revision > 0 ? request.revision : newest);
  }
  const progress = step.reading.run(budget);
  if (progress !== "done") return progress;
  const { kvs, more, count } = step.reading;
  step.response = responseOp(OP_RANGE, rangeResponse(revisionHeader(newest), kvs, more, count));
  return "done";
}

/** Beginning an operation and making its response takes as long as visiting this many keys. */
const STEP_COST = 8;
/** The first steps do not pay that, so that a txn of ordinary size can end in one slice. */
const FREE_STEPS = 128;

/** What a finished step, number `index` of its txn, has left of the budget. */
function leftBy(step: Step, index: number, budget: number): number {
  const left = (step.reading ?? step.deletion)?.left ?? budget - 1;
  return index < FREE_STEPS ? left : left - STEP_COST;
}

export class TxnTask implements WriteTask {
  outcome: TaskResult | undefined;
  revision = 0;
  private isAwaited = true;
  /** Size of the responses so far. */
  private responseBytes = 0;
  private planning: TxnPlanning | undefined;
  private steps: Step[] | undefined;
  private next = 0;
  /** Number of steps whose key-values are copied. */
  private copied = 0;

  constructor(
    private readonly state: StoreState,
    private readonly writer: Writer,
    private readonly request: TxnRequest,
    private readonly awaits: ResponseCheck,
  ) {}

  run(budget: number): Progress {
    const { state, writer } = this;
    this.planning ??= new TxnPlanning(state, this.request, state.currentRevision);
    const { planning } = this;
    let left = budget;
    if (this.steps === undefined) {
      const progress = planning.run(budget);
      if (progress !== "done") return progress;
      left = planning.left;
      this.isAwaited = this.awaits(0);
      const steps = stepsOf(planning.root);
      const error = firstError(state, steps, state.currentRevision);
      if (error !== undefined) {
        this.outcome = rejection(error);
        return "done";
      }
      this.steps = steps;
      writer.begin();
    }
    for (; this.next < this.steps.length; this.next++) {
      if (left <= 0) {
        this.copyKvs(this.steps);
        return "more";
      }
      const step = this.steps[this.next] as Step;
      const progress = this.runStep(step, left);
      if (progress !== "done") return progress;
      left = leftBy(step, this.next, left);
      if (this.isAwaited) this.responseBytes += step.response!.size;
      else step.response = undefined;
    }
    if (operationsOf(this.steps) > 1) state.counters.txns++;
    this.revision = writer.end();
    const header = state.headers.encode(state.currentRevision);
    this.outcome = this.isAwaited
      ? responseOf(header, planning.root, this.steps)
      : { error: undefined, response: txnResponse(header, planning.root.succeeded, []) };
    return "done";
  }

  /**
   * Copies what this slice has read. Otherwise a response of many slices would be copied at once
   * when it is sent.
   */
  private copyKvs(steps: readonly Step[]): void {
    for (; this.copied < this.next; this.copied++) steps[this.copied]?.reading?.detach();
  }

  /**
   * Whether the step must collect a response. When the response is no longer wanted, nothing more
   * is read for it, and what it has is dropped. The writes go on.
   */
  private hasResponse({ reading }: Step): boolean {
    if (!this.isAwaited) return false;
    this.isAwaited = this.awaits(this.responseBytes + (reading?.kvs.size ?? 0));
    if (this.isAwaited) return true;
    for (const step of this.steps!) {
      step.reading = undefined;
      step.deletion = undefined;
      step.response = undefined;
    }
    return false;
  }

  private runStep(step: Step, budget: number): Progress {
    const { state, writer } = this;
    const { op } = step;
    switch (op.case) {
      case "requestRange":
        if (this.hasResponse(step)) return runRange(state, step, op.value, writer.visibleRevision, budget);
        state.counters.ranges++;
        return "done";
      case "requestPut": {
        const previous = applyPut(state, writer, op.value);
        if (previous === MISS) return "miss";
        if (needsPreviousKv(op.value)) state.counters.ranges++;
        step.response = responseOp(OP_PUT, putResponse(revisionHeader(writer.revision), previous));
        return "done";
      }
      case "requestDeleteRange": {
        step.deletion ??= new RangeDeletion(
          state,
          writer,
          this.hasResponse(step) ? op.value : { ...op.value, prevKv: false },
        );
        const progress = step.deletion.run(budget);
        if (progress !== "done") return progress;
        const { deleted, previousKvs } = step.deletion;
        const header = revisionHeader(writer.visibleRevision);
        step.response = responseOp(OP_DELETE_RANGE, deleteRangeResponse(header, deleted, previousKvs));
        return "done";
      }
      default:
        throw new Error("validation lets no empty operation and no unplanned txn through");
    }
  }
}

export class ReadTxnTask implements ReadTask, PinnedReader {
  outcome: TaskResult | undefined;
  readBytes = 0;
  /** The first slice chooses the revision that the whole task reads. */
  revision = 0;
  private planning: TxnPlanning | undefined;
  private steps: Step[] | undefined;
  private next = 0;

  constructor(
    private readonly state: StoreState,
    private readonly request: TxnRequest,
  ) {}

  get heldBytes(): number {
    return this.readBytes + (this.steps?.[this.next]?.reading?.heldBytes ?? 0);
  }

  run(budget: number): Progress {
    const progress = this.runSteps(budget);
    if (progress === "done") this.close();
    else {
      this.state.readers.add(this);
      for (const step of this.steps ?? []) step.reading?.detach();
    }
    return progress;
  }

  close(): void {
    this.state.readers.delete(this);
  }

  private runSteps(budget: number): Progress {
    const { state } = this;
    if (this.planning === undefined) {
      this.revision = state.currentRevision;
      this.planning = new TxnPlanning(state, this.request, this.revision);
    }
    const { planning } = this;
    let left = budget;
    if (this.steps === undefined) {
      const progress = planning.run(budget);
      if (progress !== "done") return progress;
      left = planning.left;
      const steps = stepsOf(planning.root);
      const error = firstError(state, steps, this.revision);
      if (error !== undefined) {
        this.outcome = rejection(error);
        return "done";
      }
      this.steps = steps;
    }
    for (; this.next < this.steps.length; this.next++) {
      if (left <= 0) return "more";
      const step = this.steps[this.next] as Step;
      assert(step.op.case === "requestRange", "a txn that only reads has ranges only");
      const progress = runRange(state, step, step.op.value, this.revision, left);
      if (progress !== "done") return progress;
      this.readBytes += step.response!.size;
      left = leftBy(step, this.next, left);
    }
    if (this.steps.length > 1) state.counters.txns++;
    this.outcome = responseOf(state.headers.encode(this.revision), planning.root, this.steps);
    return "done";
  }
}
