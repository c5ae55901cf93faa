/**
 * How the timelines of an archive are related: which cluster may add one, and which one is current.
 * A cluster ID alone proves little. It depends only on the peer URLs and the token, so an empty
 * cluster can have the ID of a lost one, and a restored cluster can have another.
 */

import { type Catalog, lastFile, numberOf, type Parent, pointText, type TimelineOrigin } from "./catalog.ts";

/** The key in bucket `meta` under which a restore records its `Parent`, as JSON. Permanent. */
export const RESTORED_FROM = "etcdTsRestoredFrom";

/** A member that cannot prove that its log continues a timeline. */
export interface Newcomer {
  /** Hexadecimal. */
  readonly clusterId: string;
  readonly name: string;
  readonly revision: number;
  readonly restoredFrom: Parent | undefined;
}

export interface Evidence {
  /** Whether the member's log is known to be another history than this timeline. */
  differsFrom(timeline: string): boolean;
  /** Whether its cluster may have gone back on purpose, or another one has taken its timeline. */
  readonly hasForked: boolean;
  /** The timeline that the cluster succeeds, according to the operator. */
  readonly declaredParent: string | undefined;
}

export class ForeignClusterError extends Error {}

/** The origin of a new timeline beside `catalogs`. Throws if the member's cluster is unrelated. */
export function originOf(
  timeline: string,
  member: Newcomer,
  evidence: Evidence,
  catalogs: readonly Catalog[],
): TimelineOrigin {
  const { clusterId, name, revision, restoredFrom } = member;
  const timeMs = Math.max(Date.now(), ...catalogs.map((catalog) => lastFile(catalog).timeMs));
  const origin = { clusterId, name, timeMs, history: numberOf(timeline) };
  const endOf = (catalog: Catalog) => ({ timeline: catalog.timeline, index: lastFile(catalog).last });
  const own = catalogs.filter((catalog) => catalog.origin?.clusterId === clusterId);
  const isPassed = (catalog: Catalog) => lastFile(catalog).revision <= revision;
  const continued = own.findLast((catalog) => isPassed(catalog) && !evidence.differsFrom(catalog.timeline));
  if (continued) return { ...origin, history: continued.origin!.history, parent: endOf(continued) };
  if (catalogs.some((catalog) => catalog.timeline === restoredFrom?.timeline))
    return { ...origin, parent: restoredFrom };
  const [lastOwn, newest] = [own.at(-1), catalogs.at(-1)];
  if (lastOwn && (evidence.hasForked || [lastOwn, newest!].every(isPassed)))
    return { ...origin, parent: endOf(lastOwn) };
  if (newest && newest.timeline === evidence.declaredParent) return { ...origin, parent: endOf(newest) };
  const owner = catalogs.findLast((catalog) => catalog.origin)?.origin;
  if (owner === undefined) return { ...origin, parent: undefined };
  throw new ForeignClusterError(
    `this cluster (${clusterId}, at revision ${revision}) is NOT backed up, because the location belongs to another one (${owner.clusterId} of member ${owner.name}, at revision ${lastFile(newest!).revision}); use another --backup-url or, if this cluster replaces that one, pass --backup-parent=${newest!.timeline}`,
  );
}

/**
 * The timeline that a plain restore uses: the end of the newest history. Throws unless all other
 * histories had ended when it began. `catalogs` is not empty, and oldest first.
 */
export function currentTimeline(catalogs: readonly Catalog[]): Catalog {
  const newest = catalogs.at(-1)!;
  const history = historyOf(newest, catalogs);
  const { origin } = newest;
  const hasEnded = (other: Catalog) => origin?.parent && lastFile(other).timeMs <= origin.timeMs;
  const rivals = catalogs.filter((other) => !history.includes(other) && !hasEnded(other));
  if (rivals.length > 0)
    throw new Error(
      `several timelines fit; choose one with --timeline:${timelineLines([...rivals, newest])}`,
    );
  // A follower may have added to a timeline after the leader had left it.
  const isComplete = ({ snapshots }: Catalog) => snapshots.length > 0;
  return history.reduceRight((best, other) => {
    const lead = lastFile(other).last - lastFile(best).last;
    return isComplete(other) && (lead > 0 || (lead === 0 && !isComplete(best))) ? other : best;
  });
}

/** The timelines that are parts of the same log as `catalog`, including it. */
export function historyOf(catalog: Catalog, catalogs: readonly Catalog[]): Catalog[] {
  const { origin } = catalog;
  if (origin === undefined) return [catalog];
  return catalogs.filter(
    (other) => other.origin?.history === origin.history && other.origin.clusterId === origin.clusterId,
  );
}

/**
 * The last index of `timeline` from which the cluster descends: infinity if it is its own,
 * 0 if the archive shows no relation, and undefined if the timeline records no origin.
 */
export function inheritedIndex(clusterId: string, timeline: string, catalogs: readonly Catalog[]) {
  let index = Number.POSITIVE_INFINITY;
  let step = catalogs.findLast(({ origin }) => origin?.clusterId === clusterId);
  while (step) {
    const history = historyOf(step, catalogs);
    if (history.some((each) => each.timeline === timeline)) return index;
    const { timeline: child, origin } = history[0]!;
    step = catalogs.find((each) => each.timeline === origin?.parent?.timeline && each.timeline < child);
    index = origin?.parent?.index ?? 0;
  }
  return catalogs.some((each) => each.timeline === timeline && each.origin) ? 0 : undefined;
}

/** For error messages. Each line begins with a line break. */
export function timelineLines(catalogs: readonly Catalog[]): string {
  const ofCluster = ({ origin }: Catalog) =>
    origin ? ` of cluster ${origin.clusterId} (${origin.name})` : "";
  return catalogs
    .map((catalog) => `\n  ${catalog.timeline}${ofCluster(catalog)} ends at ${pointText(lastFile(catalog))}`)
    .join("");
}
