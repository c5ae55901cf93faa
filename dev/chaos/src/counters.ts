/**
 * Counters that txns increment, and the check that no write is applied twice.
 *
 * A second application of an unconditional txn shows as another version of its key. That of a
 * compare-and-swap changes nothing, but its client may be told that the compare failed although
 * the counter has risen. Both are found, because no two requests put the same value in a key.
 */
import type { History, Operation, StoredRecord } from "@etcd-ts/sim";

/** Its version is the count. */
const UNCONDITIONAL_KEY = "counter/unconditional";
/** Its value begins with the count. */
const COMPARED_KEY = "counter/compared";

/** `tag` must be unique. */
export function unconditionalIncrement(tag: string): Operation {
  const success = [{ kind: "put", key: UNCONDITIONAL_KEY, value: tag }] as const;
  return { kind: "txn", compares: [], success, failure: [] };
}

/** Increments the counter if it still has the value `known`. The last result is its value. */
export function comparedIncrement(tag: string, known: string | undefined): Operation {
  const key = COMPARED_KEY;
  const get = { kind: "get", key, atRevision: 0 } as const;
  const put = { kind: "put", key, value: `${countIn(known) + 1} ${tag}` } as const;
  return { kind: "txn", compares: [{ key, value: known }], success: [put, get], failure: [get] };
}

function countIn(value = "0"): number {
  return Number.parseInt(value, 10);
}

/**
 * Checks that each request is applied at most once, and an acknowledged one exactly as its response
 * says. `records` must be complete. Returns the violations.
 */
export function checkAppliedOnce(history: History, records: readonly StoredRecord[]): string[] {
  const revisionsOf = new Map<string, number[]>();
  for (const record of records.filter(({ value }) => value !== undefined))
    revisionsOf.set(idOf(record), [...(revisionsOf.get(idOf(record)) ?? []), record.main]);
  const violations: string[] = [];
  for (const { operation, acknowledged } of history.entries) {
    const puts = putsOf(operation);
    const applied = [...new Set(puts.flatMap((put) => revisionsOf.get(idOf(put)) ?? []))];
    const isPutReported = putsOf(operation, acknowledged?.txn?.succeeded).length > 0;
    const reported = acknowledged && (isPutReported ? [acknowledged.revision] : []);
    if (applied.length > 1 || (reported !== undefined && applied[0] !== reported[0]))
      violations.push(
        `${operation.kind} of ${puts[0]!.key} was applied at revisions [${applied}], and acknowledged at [${reported ?? ""}]`,
      );
  }
  const counts = records.filter(({ key }) => key === COMPARED_KEY);
  const wrong = counts.find(({ value }, i) => countIn(value) !== i + 1);
  if (wrong !== undefined) violations.push(`the counter did not rise by one at revision ${wrong.main}`);
  return violations;
}

type Put = Pick<StoredRecord, "key" | "value">;

function idOf({ key, value }: Put): string {
  return `${key} ${value}`;
}

/** For a txn, the puts of the branch that `succeeded` selects. Undefined selects both. */
function putsOf(operation: Operation, succeeded?: boolean): Put[] {
  if (operation.kind === "put") return [operation];
  if (operation.kind === "put-group") return operation.keys.map((key) => ({ key, value: operation.value }));
  if (operation.kind !== "txn") return [];
  const { success, failure } = operation;
  const steps = succeeded === undefined ? [...success, ...failure] : succeeded ? success : failure;
  return steps.filter((step) => step.kind === "put");
}
