/**
 * Whether a member may add to a backup location, and when it takes a snapshot.
 *
 * A member continues a timeline only if its own log has the timeline's head. A cluster ID is no
 * proof: it depends only on the peer URLs and the token, so an empty cluster has that of a lost
 * one.
 */

import { UNKNOWN } from "../archive/batch.ts";
import {
  type ArchiveFile,
  ancestorsOf,
  type Begun,
  type Catalog,
  chainsOf,
  isBegun,
  isEncrypted,
  pointText,
  totalBytes,
  UNENCRYPTED,
} from "../archive/catalog.ts";
import { no, unknown, type Verdict, yes } from "./verdict.ts";

/** Less log than this is quick to replay, however small the database is. */
const LOG_BYTES_PER_SNAPSHOT_MIN = 64 * 1024 * 1024;

/** Stands for the fingerprint at an index that a quorum has not committed. */
export const BEYOND_THE_LOG = "beyond";

export interface UploadEvidence {
  /** The ID of this member's cluster, in hexadecimal. */
  readonly clusterId: string;
  /** The value of `keys` in this member's files. */
  readonly keys: string;
  readonly catalogs: readonly Catalog[];
  /** Maps each timeline to the fingerprint of this member's log at the index of its head. */
  readonly fingerprints: ReadonlyMap<string, string>;
}

export type UploadDecision =
  | { readonly kind: "continue" | "begin"; readonly catalog: Catalog }
  /** Only an operator can give this cluster a timeline, unless the verdict is "unknown". */
  | { readonly kind: "not-owner"; readonly verdict: Verdict }
  | { readonly kind: "unencrypted" };

export function decideUpload(evidence: UploadEvidence): UploadDecision {
  const { clusterId, keys, catalogs } = evidence;
  const begun = catalogs.filter(isBegun);
  const verdicts = begun.map((catalog) => hasHead(catalog, evidence));
  const continued = begun.findLast((_, i) => verdicts[i]!.value === "yes");
  const catalog = continued ?? catalogs.findLast((each) => isOpenTo(clusterId, each, begun));
  if (catalog === undefined) {
    const verdict = verdicts.findLast(({ value }) => value === "unknown") ?? verdicts.at(-1);
    return { kind: "not-owner", verdict: verdict ?? unknown("the location has no timeline for it") };
  }
  const newest = continued ?? begun.at(-1);
  if (keys === UNENCRYPTED && newest !== undefined && isEncrypted(newest.head))
    return { kind: "unencrypted" };
  return { kind: continued ? "continue" : "begin", catalog };
}

function hasHead({ timeline, head }: Begun, { clusterId, fingerprints }: UploadEvidence): Verdict {
  const end = `timeline ${timeline}, which ends at ${pointText(head)},`;
  if (head.clusterId !== clusterId) return no(`${end} is of cluster ${head.clusterId}`);
  const own = fingerprints.get(timeline) ?? UNKNOWN;
  if (own === UNKNOWN)
    return unknown(`${end} is older than this member's log, and may be of another history`);
  return own === head.fingerprint
    ? yes("the log has the head")
    : no(`${end} has writes that this cluster lacks`);
}

/** Whether an operator has created this timeline for the cluster, and nobody has begun it. */
function isOpenTo(clusterId: string, { head, origin }: Catalog, begun: readonly Begun[]): boolean {
  if (head !== undefined || origin === undefined) return false;
  if ((origin.clusterId ?? clusterId) !== clusterId) return false;
  // The ID of a restored cluster is derived from the timeline's random name, so it is a proof.
  return origin.consent !== undefined || supersedesAll(origin, begun);
}

/** Whether nothing was archived after the operator's decision. */
export function supersedesAll(
  { supersedes }: NonNullable<Catalog["origin"]>,
  begun: readonly Begun[],
): boolean {
  return begun.every(({ timeline, head }) => head.last <= (supersedes[timeline] ?? 0));
}

export interface SnapshotEvidence {
  readonly catalog: Begun;
  readonly keys: string;
  /** The snapshots that existed when an operator last asked for one. */
  readonly knownToRequest: readonly string[] | undefined;
  /** The highest index at which a file contradicts this member's log. 0 if there is none. */
  readonly conflictIndex: number;
  readonly nowMs: number;
  readonly intervalMs: number;
}

export interface SnapshotNeed {
  readonly reason: string;
  /** Whether the head cannot be restored without a new snapshot. */
  readonly isUrgent: boolean;
  /** The last file before a gap. */
  readonly gapAfter?: ArchiveFile | undefined;
}

/** Returns why a snapshot is due, or undefined if none is. */
export function decideSnapshot(evidence: SnapshotEvidence): SnapshotNeed | undefined {
  const { catalog, keys, knownToRequest, conflictIndex, nowMs, intervalMs } = evidence;
  const ancestors = ancestorsOf(catalog);
  const chains = chainsOf(catalog);
  const position = chains.findIndex(({ end }) => end.last >= catalog.head.last);
  const snapshot = chains[position]?.snapshots.findLast((file) => ancestors.has(file));
  if (snapshot === undefined) {
    const gapAfter = chains[(position < 0 ? chains.length : position) - 1]?.end;
    return {
      reason: gapAfter ? "the log has a gap" : "the timeline has no snapshot",
      isUrgent: true,
      gapAfter,
    };
  }
  const segments = catalog.segments.filter(({ last }) => last > snapshot.last);
  if (conflictIndex > snapshot.last) return { reason: "another cluster has written too", isUrgent: true };
  // New recipients need a new snapshot, because the old private key may be lost.
  if ([snapshot, ...segments].some((file) => file.keys !== keys))
    return { reason: "the recipients have changed", isUrgent: true };
  if (knownToRequest?.includes(snapshot.path)) return { reason: "it was requested", isUrgent: false };
  if (totalBytes(segments) > Math.max(snapshot.bytes, LOG_BYTES_PER_SNAPSHOT_MIN))
    return { reason: "the log has outgrown the snapshot", isUrgent: false };
  const isOld = Math.abs(nowMs - snapshot.timeMs) >= intervalMs;
  return isOld && segments.length > 0
    ? { reason: "the snapshot interval has passed", isUrgent: false }
    : undefined;
}
