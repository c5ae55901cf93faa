/**
 * Writes many keys, each only if it is as a preview saw it. A step is never split between
 * transactions, so a renamed key always has exactly one of its two names.
 */

import { equalBytes, keyBytes, keyString } from "@etcd-ts/base";
import type { RequestError } from "@etcd-ts/client/browser";
import type { RawApi } from "@etcd-ts/client/raw";
import { exceedsSizeLimit } from "@etcd-ts/ops/undo";
import { CompareResult, CompareTarget, decodeKeyValue, type TxnResponse } from "@etcd-ts/proto";
import { contains, type Key, type Span } from "./key.ts";
import type { KeyReader } from "./key-reader.ts";

/** The revision is 0 if the key must not exist. */
export interface Expected {
  readonly key: Key;
  readonly modRevision: number;
}

export interface Entry {
  readonly key: Key;
  readonly value: Uint8Array;
  /** By default, a key keeps the lease that it has. */
  readonly lease?: bigint;
  /**
   * Whether the key had a lease when it was exported. A lock that is created without one would be
   * held forever.
   */
  readonly wasLeased?: boolean;
  /** The key that this is a copy of. */
  readonly source?: Expected & { readonly isMoved: boolean };
}

/** A step without a value deletes its key. */
export type Step = Expected & Partial<Entry>;

export type WritePlan = Record<"created" | "changed" | "unchanged", Step[]> &
  Record<"denied" | "leased", Entry[]>;

export interface Outcome {
  done: number;
  /** The transactions that have written, as far as their revisions are known. */
  readonly writes: { readonly revision: number; readonly keys: readonly Key[] }[];
  readonly conflicts: Key[];
  readonly tooLarge: Key[];
  /** The steps before `at` were handled. For the next `unknownSteps`, the outcome is unknown. */
  stop?: { readonly at: Key; readonly unknownSteps: number; readonly cause: "conflict" | "cancel" | Error };
}

/** An operation is limited in size, because all of its entries are in memory. */
export const BULK_MAX = { keys: 100_000, bytes: 128_000_000 };
/** The server's limits are unknown. Each is lowered when it rejects a transaction. */
const BATCH_MAX = { steps: 512, bytes: 1.5 * 1024 * 1024 };
const OVERHEAD_BYTES = 64;

/** Compares the entries with the keys that they would replace. */
export async function planWrites(reader: KeyReader, permitted: readonly Span[], entries: readonly Entry[]) {
  const plan: WritePlan = { created: [], changed: [], unchanged: [], denied: [], leased: [] };
  const missing = new Map<Key, Entry>();
  for (const entry of entries)
    if (contains(permitted, entry.key)) missing.set(entry.key, entry);
    else plan.denied.push(entry);
  for await (const pairs of reader.lookup([...missing.keys()]))
    for (const { key, value, lease, modRevision } of pairs) {
      const step = { lease, ...missing.get(keyString(key))!, modRevision };
      missing.delete(step.key);
      plan[step.lease === lease && equalBytes(step.value, value) ? "unchanged" : "changed"].push(step);
    }
  for (const entry of missing.values())
    if (entry.wasLeased) plan.leased.push(entry);
    else plan.created.push({ ...entry, modRevision: 0 });
  return plan;
}

/** Whether a server with the default limits takes all steps in one transaction. */
export const fitsDefaults = (steps: readonly Step[]) =>
  steps.flatMap(expectedOf).length <= 128 && bytesOf(steps) <= BATCH_MAX.bytes;

/**
 * Writes in the order of the keys, in one transaction if the server accepts it. With `skips`, it
 * continues after a key that has changed or is too large. It does not throw, and a signal lets the
 * current transaction finish, so that the outcome is exact.
 */
export async function writeSteps(
  kv: Pick<RawApi["kv"], "txn">,
  unsorted: readonly Step[],
  { skips, signal, onProgress }: { skips: boolean; signal: AbortSignal; onProgress(count: number): void },
): Promise<Outcome> {
  const steps = unsorted.toSorted((a, b) => (a.key < b.key ? -1 : 1));
  const outcome: Outcome = { done: 0, writes: [], conflicts: [], tooLarge: [] };
  const limits = { ...BATCH_MAX };
  // The width is below the limit while a changed key is being searched for.
  for (let next = 0, width = limits.steps; next < steps.length; onProgress(next)) {
    const at = steps[next]!.key;
    if (signal.aborted) return { ...outcome, stop: { at, unknownSteps: 0, cause: "cancel" } };
    let bytes = 0;
    const batch = steps.slice(next, next + Math.min(width, limits.steps)).filter((step, i) => {
      bytes += bytesOf([step]);
      return i === 0 || bytes <= limits.bytes;
    });
    const smaller = 2 ** Math.floor(Math.log2(batch.length - 1));
    try {
      const response = await kv.txn(txnOf(batch));
      const revision = response.succeeded ? response.header!.revision : earlierRevision(batch, response);
      if (revision !== undefined) {
        outcome.done += batch.length;
        if (revision > 0) outcome.writes.push({ revision, keys: batch.flatMap(writtenBy) });
        next += batch.length;
        width *= 2;
      } else if (!skips) return { ...outcome, stop: { at, unknownSteps: 0, cause: "conflict" } };
      else if (batch.length > 1) width = smaller;
      else outcome.conflicts.push(steps[next++]!.key);
    } catch (thrown) {
      const error = thrown as RequestError;
      const isTooLarge = exceedsSizeLimit(error);
      if (batch.length > 1 && error.errorName === "tooManyOps") limits.steps = smaller;
      else if (batch.length > 1 && isTooLarge) limits.bytes = bytesOf(batch) / 2;
      else if (skips && isTooLarge) outcome.tooLarge.push(steps[next++]!.key);
      else {
        const unknownSteps = error.outcome === "unknown" ? batch.length : 0;
        return { ...outcome, stop: { at, unknownSteps, cause: error } };
      }
    }
  }
  return outcome;
}

/**
 * A browser sends a request again if its connection breaks, and it then conflicts with itself.
 * Undefined unless one revision has left the keys as the batch would. 0 if that revision is not
 * known, or could well be somebody else's, which must not be offered for undoing.
 */
function earlierRevision(batch: readonly Step[], { responses }: TxnResponse): number | undefined {
  const found = responses.flatMap((it) => (it.case === "responseRange" ? it.value.kvs : []));
  const live = new Map(found.map((kv) => decodeKeyValue(kv)).map((kv) => [keyString(kv.key), kv]));
  const revision = live.get(batch[0]!.key)?.modRevision ?? 0;
  const isWritten = batch.every(({ key, modRevision, value, lease = 0n, source }) => {
    const now = live.get(key);
    if (source?.isMoved && live.has(source.key)) return false;
    if (!value || !now) return !value && !now;
    const isNewer = now.modRevision === revision && revision > modRevision;
    return isNewer && now.lease === lease && equalBytes(now.value, value);
  });
  return !isWritten ? undefined : batch.flatMap(writtenBy).length > 1 ? revision : 0;
}

const writtenBy = ({ key, source }: Step) => (source?.isMoved ? [key, source.key] : [key]);

const expectedOf = (step: Step): Expected[] => (step.source ? [step, step.source] : [step]);

const bytesOf = (steps: readonly Step[]) =>
  steps.reduce(
    (sum, { key, value, source }) =>
      sum + 2 * (key.length + (source?.key.length ?? 0)) + (value?.length ?? 0) + OVERHEAD_BYTES,
    0,
  );

function txnOf(batch: readonly Step[]) {
  const remove = (key: Key) => ({ case: "requestDeleteRange", value: { key: keyBytes(key) } }) as const;
  return {
    compare: batch.flatMap(expectedOf).map(({ key, modRevision }) => ({
      key: keyBytes(key),
      target: CompareTarget.MOD,
      result: CompareResult.EQUAL,
      targetUnion: "modRevision" as const,
      modRevision,
    })),
    success: batch.flatMap(({ key, value, lease = 0n, source }) => [
      value ? ({ case: "requestPut", value: { key: keyBytes(key), value, lease } } as const) : remove(key),
      ...(source?.isMoved ? [remove(source.key)] : []),
    ]),
    failure: batch.flatMap((step) =>
      writtenBy(step).map((key) => {
        const value = { key: keyBytes(key), keysOnly: key !== step.key || !step.value };
        return { case: "requestRange", value } as const;
      }),
    ),
  };
}
