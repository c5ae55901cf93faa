/**
 * Repeats each transaction on a model of the store. The model knows the keys at each revision from
 * the records on the disk. The branch, the results and the changes must be the same.
 */

import type { History } from "../workload/history.ts";
import type { TxnCompare, TxnOperation, TxnOutcome, TxnStep } from "../workload/txn-request.ts";
import { compactedAtMost } from "./durability.ts";
import { groupRecords, type StoredRecord } from "./record.ts";

export function checkTransactions(history: History, records: readonly StoredRecord[]): string[] {
  const floor = compactedAtMost(history);
  const past = new Past(records, floor);
  const faults: string[] = [];
  for (const { operation, acknowledged } of history.entries) {
    if (operation.kind !== "txn" || acknowledged?.txn === undefined) continue;
    const { revision, txn } = acknowledged;
    if (revision <= floor) continue;
    const model = new TxnModel(past, hasChanged(operation, txn) ? revision - 1 : revision);
    const expected = model.execute(operation);
    const [reply, done] = [textOf(expected, txn), [...model.changes].sort().join(" ")];
    if (reply !== undefined) faults.push(`txn at revision ${revision} differs from the model: ${reply}`);
    else if (model.changes.size > 0 && done !== past.changesAt(revision))
      faults.push(`txn at revision ${revision} changed ${past.changesAt(revision)}, a model ${done}`);
  }
  return faults;
}

/**
 * A txn that changes keys creates the revision in its response. Other txns read at that revision.
 */
function hasChanged({ success, failure }: TxnOperation, { succeeded, results }: TxnOutcome): boolean {
  const steps = succeeded ? success : failure;
  return steps.some(({ kind }, i) => kind === "put" || (kind === "delete" && results[i] !== 0));
}

/** Describes the first difference. Undefined if there is none. */
function textOf(expected: TxnOutcome, response: TxnOutcome): string | undefined {
  if (expected.succeeded !== response.succeeded) return `its compares hold: ${response.succeeded}`;
  const at = expected.results.findIndex((result, i) => result !== UNKNOWN && result !== response.results[i]);
  return at === -1 ? undefined : `step ${at + 1}: ${response.results[at]}, not ${expected.results[at]}`;
}

/** Stands for a result whose records may be compacted. */
const UNKNOWN = "?";

/** Executes one transaction on the keys at a revision. */
class TxnModel {
  /** New values by key. Undefined if the txn deletes the key. */
  readonly changes = new Map<string, string | undefined>();

  constructor(
    private readonly past: Past,
    private readonly revision: number,
  ) {}

  execute({ compares, success, failure }: TxnOperation): TxnOutcome {
    const succeeded = compares.every(({ key, value }: TxnCompare) => this.valueOf(key) === value);
    return { succeeded, results: (succeeded ? success : failure).map((step) => this.resultOf(step)) };
  }

  private resultOf(step: TxnStep): string | number | undefined {
    switch (step.kind) {
      case "put":
        this.changes.set(step.key, step.value);
        return undefined;
      case "delete": {
        if (this.valueOf(step.key) === undefined) return 0;
        this.changes.set(step.key, undefined);
        return 1;
      }
      case "get":
        return step.atRevision === 0 ? this.valueOf(step.key) : this.past.valueAt(step.key, step.atRevision);
    }
  }

  private valueOf(key: string): string | undefined {
    return this.changes.has(key) ? this.changes.get(key) : this.past.valueAt(key, this.revision);
  }
}

/** The history of each key according to the records. */
class Past {
  private readonly floor: number;
  private readonly byKey: Map<string, StoredRecord[]>;
  private readonly byRevision: Map<number, StoredRecord[]>;

  /** Records below `floor` may be compacted. */
  constructor(records: readonly StoredRecord[], floor: number) {
    this.floor = floor;
    this.byKey = groupRecords(records, "key");
    this.byRevision = groupRecords(records, "main");
  }

  valueAt(key: string, revision: number): string | undefined {
    if (revision < this.floor) return UNKNOWN;
    return this.byKey.get(key)?.findLast(({ main }) => main <= revision)?.value;
  }

  changesAt(revision: number): string {
    const changes = (this.byRevision.get(revision) ?? []).map(({ key, value }) => [key, value]);
    return changes.sort().join(" ");
  }
}
