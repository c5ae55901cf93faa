/**
 * Which files of a timeline may be removed. The writes in a removed file survive only in a later
 * snapshot, the base. So the file must be an ancestor of the base, and the base must be good.
 */

import { assert } from "@etcd-ts/base";
import { type ArchiveFile, ancestorsOf, type Begun, type CheckRecord } from "../archive/catalog.ts";
import { no, type Verdict, yes } from "./verdict.ts";

export interface Expiry {
  /** The snapshot from which the oldest point that must stay is restored. */
  readonly base: ArchiveFile;
  /** The files must be removed in this order. */
  readonly expired: readonly ArchiveFile[];
  /**
   * Files before the base that may have writes of another cluster. Only an operator removes them.
   */
  readonly unproven: readonly ArchiveFile[];
}

export interface RetentionEvidence {
  readonly check: CheckRecord;
  /** Whether the base was downloaded just now, and had the right tag. */
  readonly isBaseIntact: Verdict;
}

/**
 * Keeps every point since `sinceMs` restorable. Undefined if there is no such base. `laterMin`
 * snapshots must follow the base, so that a clock that jumps ahead cannot expire the whole history.
 * With `confirmed`, the base must have one of these paths: any other snapshot may be a copy of a
 * corrupt database, however sound the members are now.
 */
export function planExpiry(
  catalog: Begun,
  sinceMs: number,
  laterMin = 0,
  confirmed?: readonly string[],
): Expiry | undefined {
  const ancestors = ancestorsOf(catalog);
  const snapshots = catalog.snapshots.filter((file) => ancestors.has(file));
  // A snapshot from a member whose clock is behind must not expire the recent ones before it.
  const recent = snapshots.findIndex(({ timeMs }) => timeMs > sinceMs);
  const oldCount = Math.min(recent < 0 ? Infinity : recent, snapshots.length - laterMin);
  const base = snapshots.findLast(({ path }, i) => i < oldCount && (confirmed?.includes(path) ?? true));
  if (base === undefined) return undefined;
  assert(base.last <= catalog.head.last, "retention keeps the head, which identifies the timeline");
  // An interrupted removal leaves no snapshot without its log, and no file without its proof.
  const older = [...catalog.snapshots, ...catalog.segments].filter(({ last }) => last < base.last);
  return {
    base,
    expired: older.filter((file) => ancestors.has(file)),
    unproven: older.filter((file) => !ancestors.has(file)),
  };
}

/** Whether the base of an expiry can replace the files before it. */
export function mayExpire({ check, isBaseIntact }: RetentionEvidence): Verdict {
  if (check.failure !== undefined) return no(`the last check of the backup failed: ${check.failure}`);
  return isBaseIntact.value === "yes" ? yes("a later snapshot is intact") : isBaseIntact;
}
