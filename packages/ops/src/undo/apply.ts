/**
 * Writes a plan in transactions that compare the modification revision of each key.
 *
 * No comparison can tell that a missing key was created and deleted again. So the history is read
 * before, between and after the writes, and a write that came after such a deletion is taken back.
 *
 * Missing keys return first, and deletions come last. Otherwise the undo of a rename could stop
 * with the keys under neither name, and would under a NOSPACE alarm, which permits deletions.
 */

import { keyString } from "@etcd-ts/base";
import type { RequestError } from "@etcd-ts/client/browser";
import { CompareResult, CompareTarget, decodeKeyValue } from "@etcd-ts/proto";
import { type Cluster, currentRevision, readHistory } from "./cluster.ts";
import { isSame, type UndoChange, type UndoPlan } from "./plan.ts";

/**
 * These limits are within the server's defaults. They are halved when a server rejects a
 * transaction.
 */
const BATCH_MAX = { keys: 128, bytes: 1024 * 1024 };
const HISTORY_INTERVAL_MS = 2000;

/**
 * Updates the state of each change, also if it throws. `onProgress` gets the number of changes
 * that have been handled. Returns the revisions that it wrote.
 */
export async function applyUndo(cluster: Cluster, plan: UndoPlan, onProgress?: (count: number) => void) {
  const changes = plan.changes.toSorted((a, b) => phaseOf(a) - phaseOf(b));
  const limits = { ...BATCH_MAX };
  const lostLeases = new Set<bigint>();
  const revisions: number[] = [];
  const creations = new Creations(cluster, plan);
  /** This is smaller than the limit during the search for a key whose lease has ended. */
  let keysMax = limits.keys;
  for (let next = 0, checkAtMs = 0; next < changes.length; onProgress?.(next)) {
    if (performance.now() >= checkAtMs) {
      await creations.check();
      checkAtMs = performance.now() + HISTORY_INTERVAL_MS;
    }
    const batch: UndoChange[] = [];
    let bytes = 0;
    for (let i = next; i < changes.length && batch.length < keysMax; i++) {
      const change = changes[i]!;
      const { key, old } = change;
      if (change.state === "pending" && old && lostLeases.has(old.lease)) change.state = "leaseGone";
      if (change.state !== "pending") continue;
      const size = 3 * key.length + (old?.value.length ?? 0);
      if (batch.length > 0 && bytes + size > limits.bytes) break;
      batch.push(change);
      bytes += size;
    }
    if (batch.length === 0) break;
    try {
      const revision = await write(cluster, batch);
      if (revision !== undefined) {
        revisions.push(revision);
        creations.onWritten(batch, revision);
      }
      keysMax = Math.min(2 * keysMax, limits.keys);
    } catch (error) {
      const { errorName: name } = error as RequestError;
      const isTooLarge = exceedsSizeLimit(error as RequestError);
      if (batch.length > 1 && (isTooLarge || name === "tooManyOps" || name === "leaseNotFound")) {
        keysMax = batch.length >> 1;
        if (isTooLarge) limits.bytes = bytes >> 1;
        if (name === "tooManyOps") limits.keys = keysMax;
      } else if (isTooLarge) batch[0]!.state = "tooLarge";
      else if (name === "leaseNotFound") lostLeases.add(batch[0]!.old!.lease);
      else throw error;
    }
    while (next < changes.length && changes[next]!.state !== "pending") next++;
  }
  await creations.check();
  return revisions;
}

/** gRPC rejects a request that is much too large before etcd sees it, and with another error. */
export const exceedsSizeLimit = ({ errorName, message }: RequestError) =>
  errorName === "requestTooLarge" || /message larger than max/.test(message);

/** The order of writing: 0 creates a key, 1 replaces a value, and 2 deletes a key. */
export const phaseOf = ({ old, modRevision }: UndoChange) => (!old ? 2 : modRevision === 0 ? 0 : 1);

/**
 * Writes all changes and returns the revision, or writes none and settles those whose keys have
 * changed.
 */
async function write({ raw, options }: Cluster, batch: readonly UndoChange[]): Promise<number | undefined> {
  const { succeeded, header, responses } = await raw.kv.txn(
    {
      compare: batch.map(({ key, modRevision }) => ({
        key,
        target: CompareTarget.MOD,
        result: CompareResult.EQUAL,
        targetUnion: "modRevision",
        modRevision,
      })),
      success: batch.map(({ key, old }) =>
        old ? { case: "requestPut", value: { key, ...old } } : { case: "requestDeleteRange", value: { key } },
      ),
      failure: batch.map(({ key }) => ({ case: "requestRange", value: { key } })),
    },
    options,
  );
  for (const [i, change] of batch.entries()) {
    const response = responses[i]!;
    if (response.case !== "responseRange") change.state = "done";
    else {
      const [live] = response.value.kvs.map((kv) => decodeKeyValue(kv));
      // A browser can send a request twice, which then conflicts with itself.
      if ((live?.modRevision ?? 0) !== change.modRevision)
        change.state = isSame(change.old, live) ? "done" : "changed";
    }
  }
  return succeeded ? header!.revision : undefined;
}

/** The missing keys of a plan, and what has happened to them since. */
class Creations {
  private readonly byKey = new Map<string, UndoChange>();
  /** The revisions of the writes since the last check. */
  private readonly written = new Map<UndoChange, number>();
  private checkedRevision: number;

  constructor(
    private readonly cluster: Cluster,
    private readonly plan: UndoPlan,
  ) {
    this.checkedRevision = plan.revision;
    for (const change of plan.changes)
      if (change.state === "pending" && change.modRevision === 0)
        this.byKey.set(keyString(change.key), change);
  }

  onWritten(batch: readonly UndoChange[], revision: number): void {
    for (const change of batch) this.written.set(change, revision);
  }

  async check(): Promise<void> {
    if (this.byKey.size === 0) return;
    const { cluster, plan, written } = this;
    const revisions = { from: this.checkedRevision + 1, to: await currentRevision(cluster, plan.range) };
    const late = new Set<UndoChange>();
    const completeFrom = await readHistory(cluster, plan.range, revisions, (key, revision, isDelete) => {
      const change = isDelete ? this.byKey.get(keyString(key)) : undefined;
      if (change?.state === "pending") change.state = "changed";
      else if (change && revision < (written.get(change) ?? 0)) late.add(change);
    });
    for (const change of late) {
      await write(cluster, [{ ...change, old: undefined, modRevision: written.get(change)! }]);
      change.state = "changed";
    }
    plan.isHistoryComplete &&= completeFrom === revisions.from;
    this.checkedRevision = Math.max(this.checkedRevision, revisions.to);
    written.clear();
  }
}
