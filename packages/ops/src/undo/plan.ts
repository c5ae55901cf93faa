/**
 * Decides what an undo writes, by comparing the keys at an earlier revision with the current ones.
 * A plan has no state outside the cluster, so a new plan continues an interrupted one.
 */

import { compareBytes, concatBytes, equalBytes, keyBytes, keyString } from "@etcd-ts/base";
import { ZERO } from "@etcd-ts/client/keyspace";
import type { KeyValue } from "@etcd-ts/proto";
import {
  type Cluster,
  currentRevision,
  leaseExists,
  type OnEvent,
  type Range,
  readHistory,
  readKeys,
} from "./cluster.ts";

export interface UndoRequest {
  readonly range: Range;
  /** The revision whose keys return. */
  readonly base: number;
  /**
   * Reverts the revisions after `base` up to this one, which can be only one with a source. Without
   * it, only missing keys count as mistakes.
   */
  readonly last?: number | undefined;
  /** Selects among those revisions. A key that one of the others wrote counts as changed later. */
  readonly only?: ReadonlySet<number>;
  /** Also reverts the changes between the mistake and the plan. */
  readonly overwrites?: boolean;
  /** Default: the history of the cluster. */
  readonly source?: Source | undefined;
}

/** A copy of the range, from outside the cluster. `readEvents` is called first. */
export interface Source {
  readonly lastRevision: number;
  /** The events after the base, up to `lastRevision`. Only the first revision includes puts. */
  readEvents(onEvent: OnEvent): Promise<void>;
  /** The keys at the base, in order. */
  readKeys(): AsyncIterable<KeyValue>;
}

/** The state of a change. The last three are reasons to skip its key. */
export type State = "pending" | "done" | "changed" | "leaseGone" | "tooLarge";

export interface UndoChange {
  readonly key: Uint8Array;
  /** What to write. Undefined deletes the key. */
  readonly old: Pick<KeyValue, "value" | "lease"> | undefined;
  /** The revision that wrote `old`, if the plan has read it. */
  readonly oldRevision?: number | undefined;
  /** The condition of the write. 0 if the key is missing. */
  readonly modRevision: number;
  state: State;
}

export interface UndoPlan {
  readonly range: Range;
  readonly changes: readonly UndoChange[];
  /** A missing key that is deleted again after this revision is skipped. */
  readonly revision: number;
  /** If false, a key that was created and deleted again may have gone unnoticed. */
  isHistoryComplete: boolean;
}

/** A plan holds the selected keys and their old values, in `etcdctl` or in the browser. */
export const PLAN_BYTES = 512 * 1024 * 1024;
const OVERHEAD_BYTES = { change: 400, event: 100 };
const LEASE_CALLS_MAX = 32;

/** Writes nothing. Throws a `RequestError` with the reason `compacted` if it needs a source. */
export async function planUndo(cluster: Cluster, request: UndoRequest): Promise<UndoPlan> {
  const { base, last, only, overwrites, source } = request;
  let { range } = request;
  const revision = await currentRevision(cluster, range, source ? 0 : base);
  if (source && source.lastRevision > revision)
    throw anotherHistory(`it has revision ${source.lastRevision}, and the cluster is at ${revision}`);
  if (last && last > revision) throw new Error(`the cluster is only at revision ${revision}`);
  let bytes = 0;
  function reserve(more: number): void {
    bytes += more;
    if (bytes > PLAN_BYTES) throw new Error("the plan exceeds 512 MiB; undo a part of the keys at a time");
  }

  /** For each key, the revision to undo. */
  const mistakes = new Map<string, number>();
  /** Keys whose absence is not the result of that revision. */
  const deletedLater = new Set<string>();
  const writtenByOthers = new Set<string>();
  const onEvent: OnEvent = (key, at, isDelete) => {
    const name = keyString(key);
    if (last ? at <= last : isDelete && !mistakes.has(name)) {
      if (!mistakes.has(name) && !writtenByOthers.has(name)) reserve(key.length + OVERHEAD_BYTES.event);
      if (only?.has(at) === false) writtenByOthers.add(name);
      else {
        mistakes.set(name, at);
        deletedLater.delete(name);
      }
    }
    const mistake = mistakes.get(name);
    if (mistake !== undefined && (isDelete ? at !== mistake : at === mistake)) deletedLater.add(name);
  };
  await source?.readEvents(onEvent);
  const afterSource = (source?.lastRevision ?? base) + 1;
  // The cluster's history is read even for revisions that the source has: a restore may have
  // abandoned them and used their numbers again.
  let from = base + 1;
  let wanted: Uint8Array[] | undefined;
  if (last) {
    const selected = { from, to: last, needsPuts: true };
    if (afterSource === from) {
      const readFrom = await readHistory(cluster, range, selected, onEvent);
      if (readFrom > from)
        throw new Error(
          `the changes of revision ${from} are in neither the cluster nor the source; try --to-revision ${base}`,
        );
    }
    if (mistakes.size === 0) throw new Error(`${revisionsName(from, last)} changed none of these keys`);
    from = last + 1;
    const sorted = [...mistakes.keys()].sort().map((name) => keyBytes(name));
    range = rangeAround(sorted);
    // A source is checked against all keys of the range.
    if (!source) wanted = sorted;
  }
  // What happened after a put shows in the key itself.
  const needsHistory = !overwrites && (!last || [...mistakes.keys()].some((name) => !deletedLater.has(name)));
  const completeFrom = needsHistory
    ? await readHistory(cluster, range, { from, to: revision }, onEvent)
    : from;
  const isHistoryComplete = completeFrom <= Math.max(from, afterSource);
  if (!isHistoryComplete) {
    // A deletion after the gap is the first one only if the key has lived through the gap.
    const unverified = new Set([...mistakes].flatMap(([name, at]) => (at > completeFrom ? [name] : [])));
    if (unverified.size > 0)
      for await (const { key, createRevision } of readKeys(cluster, range, completeFrom))
        if (createRevision <= base) unverified.delete(keyString(key));
    for (const name of unverified) deletedLater.add(name);
  }

  const changes: UndoChange[] = [];
  const oldKeys = source?.readKeys() ?? readKeys(cluster, range, base, wanted);
  for await (const [old, live] of pairs(oldKeys, readKeys(cluster, range, 0, wanted))) {
    if (source && live) mustAgree(base, old, live);
    const { key } = (old ?? live)!;
    const name = keyString(key);
    if ((last && !mistakes.has(name)) || isSame(old, live)) continue;
    const isLater =
      writtenByOthers.has(name) || (live ? !last || live.modRevision > last : deletedLater.has(name));
    const state = isLater && !overwrites ? "changed" : "pending";
    // A view would keep its whole page in memory.
    const copy =
      old && state === "pending" ? { value: new Uint8Array(old.value), lease: old.lease } : undefined;
    reserve(key.length + (copy?.value.length ?? 0) + OVERHEAD_BYTES.change);
    changes.push({
      key: new Uint8Array(key),
      old: copy,
      oldRevision: old?.modRevision,
      modRevision: live?.modRevision ?? 0,
      state,
    });
  }
  await skipLostLeases(cluster, changes);
  return { range, changes, revision, isHistoryComplete };
}

export const revisionsName = (first: number, last: number) =>
  first === last ? `revision ${first}` : `revisions ${first} to ${last}`;

export function isSame(a: UndoChange["old"], b: UndoChange["old"]): boolean {
  return a && b ? a.lease === b.lease && equalBytes(a.value, b.value) : a === b;
}

/**
 * Throws if the key `live` cannot descend from `old`, its state at `base` according to a source.
 * Returns whether it confirms the source; a key that was created later tells nothing.
 */
export function mustAgree(base: number, old: KeyValue | undefined, live: KeyValue): boolean {
  if (live.createRevision > base) return false;
  const isUnchanged = live.modRevision <= base;
  if (
    old?.createRevision !== live.createRevision ||
    (isUnchanged && (old.modRevision !== live.modRevision || !isSame(old, live)))
  )
    throw anotherHistory(`the key ${JSON.stringify(keyString(live.key))} differs at revision ${base}`);
  return isUnchanged;
}

function anotherHistory(evidence: string): Error {
  return new Error(`the source is not from this cluster's history: ${evidence}`);
}

/** A single key is not made a range, which a permission for that key might not cover. */
function rangeAround(sorted: readonly Uint8Array[]): Range {
  return { key: sorted[0]!, rangeEnd: concatBytes(sorted.length > 1 ? [sorted.at(-1)!, ZERO] : []) };
}

/** Joins two sorted sequences by key. */
async function* pairs(left: AsyncIterable<KeyValue>, right: AsyncIterator<KeyValue, void>) {
  const next = async () => (await right.next()).value ?? undefined;
  let b = await next();
  for await (const a of left) {
    for (; b && compareBytes(b.key, a.key) < 0; b = await next()) yield [undefined, b] as const;
    const isMatch = b !== undefined && equalBytes(a.key, b.key);
    yield [a, isMatch ? b : undefined] as const;
    if (isMatch) b = await next();
  }
  for (; b; b = await next()) yield [undefined, b] as const;
}

async function skipLostLeases(cluster: Cluster, changes: readonly UndoChange[]): Promise<void> {
  const lost = new Set(changes.flatMap(({ old }) => old?.lease || []));
  const ids = [...lost].values();
  const work = async () => {
    for (const id of ids) if (await leaseExists(cluster, id)) lost.delete(id);
  };
  await Promise.all(Array.from({ length: LEASE_CALLS_MAX }, work));
  for (const change of changes) if (change.old && lost.has(change.old.lease)) change.state = "leaseGone";
}
