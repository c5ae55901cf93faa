/** Which timeline and which snapshots a restore uses. */

import { assert } from "@etcd-ts/base";
import {
  type ArchiveFile,
  ancestorsOf,
  type Begun,
  type Catalog,
  chainsOf,
  isBegun,
  pointText,
} from "../archive/catalog.ts";
import { DamageError } from "../archive/errors.ts";

/** Where a replay ends: at an index, at the entry that made a revision, or at a time. */
export interface Target {
  readonly by: "last" | "revision" | "timeMs";
  readonly value: number;
}

/**
 * The timeline that has the latest state. A timeline is superseded only as far as an operator has
 * seen it, so one that has grown since is current again. Throws unless exactly one is left.
 */
export function currentTimeline(catalogs: readonly Catalog[]): Begun {
  const begun = catalogs.filter(isBegun);
  const current = begun.filter((catalog) => !isSuperseded(catalog, begun));
  if (current.length === 0) throw new DamageError("no cluster has uploaded to this location yet");
  if (current.length > 1)
    throw new Error(`several timelines fit; choose one with --timeline:${timelineLines(current)}`);
  return current[0]!;
}

/** The timeline with this name, or else the current one of those that have the target. */
export function chooseTimeline(catalogs: readonly Catalog[], name?: string, target?: Target): Begun {
  const begun = catalogs.filter(isBegun);
  if (name) {
    const named = begun.find(({ timeline }) => timeline === name);
    if (named === undefined) throw new Error(`there is no timeline ${name}:${timelineLines(begun)}`);
    return named;
  }
  if (target === undefined || begun.length < 2) return currentTimeline(begun);
  const fitting = begun.filter((catalog) => hasTarget(catalog, target, begun));
  if (fitting.length === 0)
    throw new Error(`no timeline fits; if one should, choose it with --timeline:${timelineLines(begun)}`);
  return currentTimeline(fitting);
}

function isSuperseded({ timeline, head }: Begun, begun: readonly Begun[]): boolean {
  return begun.some(({ origin }) => head.last <= (origin?.supersedes[timeline] ?? 0));
}

/**
 * Where a timeline's own files have expired, those of an earlier one must not stand in for them.
 */
function hasTarget(catalog: Begun, { by, value }: Target, begun: readonly Begun[]): boolean {
  const { origin, snapshots, segments, head } = catalog;
  const hasEarlierFile = [...snapshots, ...segments].some((file) => file[by] <= value);
  // An idle cluster uploads nothing, so the current timeline reaches up to the present.
  if (by === "timeMs") return hasEarlierFile && (value <= head.timeMs || !isSuperseded(catalog, begun));
  return value <= head[by] && (hasEarlierFile || value >= (origin?.consent?.newRevision ?? 0));
}

/**
 * The snapshots from which a replay to `target` can start, with the best one last. One that its
 * name does not prove to be an ancestor of the head is a last resort, and the replay checks it.
 */
export function startingSnapshots(catalog: Begun, target: Target): ArchiveFile[] {
  const ancestors = ancestorsOf(catalog);
  // A snapshot at or after the head must be a proven ancestor, because no segment is replayed that
  // could contradict it.
  const isUsable = (file: ArchiveFile) =>
    file[target.by] <= target.value && (ancestors.has(file) || file.last < catalog.head.last);
  return chainsOf(catalog).flatMap(({ snapshots }) => {
    const usable = snapshots.filter(isUsable);
    return [
      ...usable.filter((file) => !ancestors.has(file)),
      ...usable.filter((file) => ancestors.has(file)),
    ];
  });
}

/** The highest revision that any cluster of this location is known to have served. */
export function highestRevision(catalogs: readonly Catalog[]): number {
  assert(catalogs.some(isBegun), "a restore has a source");
  return Math.max(
    ...catalogs.flatMap(({ head, origin }) => [head?.revision ?? 0, origin?.consent?.newRevision ?? 0]),
  );
}

/** The last index of `timeline` from which the cluster descends: infinity if it is its own. */
export function inheritedIndex(clusterId: string, timeline: string, catalogs: readonly Catalog[]): number {
  let index = Number.POSITIVE_INFINITY;
  let step = catalogs.findLast(({ head, origin }) => (head ?? origin)?.clusterId === clusterId);
  while (step !== undefined && step.timeline !== timeline) {
    const consent = step.origin?.consent;
    index = consent?.index ?? 0;
    step = catalogs.find((each) => each.timeline === consent?.timeline);
  }
  return step === undefined ? 0 : index;
}

/** Lists timelines for an error message. Each line begins with a line break. */
function timelineLines(catalogs: readonly Begun[]): string {
  return catalogs
    .map(({ timeline, snapshots: [first], head }) => {
      const start = first ? `begins at ${pointText(first)}` : "has no snapshot";
      return `\n  ${timeline} of cluster ${head.clusterId} ${start}, and ends at ${pointText(head)}`;
    })
    .join("");
}
