/**
 * The layout of an archive. Permanent.
 *
 *     head                      marks the location, and names the newest segment
 *     TIMELINE/origin           why the timeline exists, and which cluster may begin it
 *     TIMELINE/FIELDS.log.gz    a segment of the log; `.age` is appended if it is encrypted
 *     TIMELINE/FIELDS.db.gz     an ordinary snapshot
 *     TIMELINE/check            the result of the last recorded check
 *     TIMELINE/confirmed        the snapshots whose database was known to be sound
 *     TIMELINE/request          asks for a snapshot
 *     TIMELINE/restored-MEMBER  this member has used the consent in `origin`
 *
 *     FIELDS = LAST-FIRST-REVISION-TIME-FINGERPRINT-PARENT-CLUSTER-WRITER-KEYS-TAG
 *
 * A timeline is one history of the log, and only an operator's command creates one. Names carry
 * all that planning needs, so neither members nor `backup list` need a private key. Segments and
 * snapshots never change, and segments may overlap. The other files are records: a line of JSON.
 * `authenticator.ts` describes the tags of names and contents.
 *
 * A listing cannot show that it is complete, so `head` gives a lower bound for its end.
 */

import { randomBytes } from "node:crypto";
import { UNKNOWN } from "./batch.ts";

/** The state of the cluster after one entry. */
export interface Point {
  /** The index of the entry. */
  readonly last: number;
  readonly revision: number;
  /** The Unix time at which the uploader had applied the entry. */
  readonly timeMs: number;
  /** The fingerprint of the log at the entry, as `batch.ts` defines it. */
  readonly fingerprint: string;
}

export interface FileInfo extends Point {
  /** The index of the first entry of a segment. 0 for a snapshot. */
  readonly first: number;
  /**
   * The fingerprint of the timeline's head when the file was written, which the writer's log
   * contained. `UNKNOWN` if none is recorded.
   */
  readonly parent: string;
  /** The cluster ID in hexadecimal. Equal cluster IDs do not prove a common history. */
  readonly clusterId: string;
  /** A name that is random for each run of a member, so all files of one writer are of one log. */
  readonly writer: string;
  /** A hash of the recipients, or `UNENCRYPTED`. */
  readonly keys: string;
}

export interface ArchiveFile extends FileInfo {
  readonly path: string;
  readonly bytes: number;
}

export interface TimelineOrigin {
  /** The index at which each other timeline ended when this one was created. */
  readonly supersedes: Readonly<Record<string, number>>;
  /** The only cluster that may begin it. The first timeline of a location is open to any. */
  readonly clusterId?: string;
  readonly consent?: Consent;
}

/** An operator's consent that members without data restore one point. */
export interface Consent {
  readonly timeline: string;
  /** The path of the snapshot from which all members replay, so that they get equal files. */
  readonly snapshot: string;
  readonly index: number;
  readonly newRevision: number;
  /** The members of the new cluster. */
  readonly peerUrls: readonly string[];
  readonly givenAtMs: number;
}

export interface ConfirmedRecord {
  /** The paths of the snapshots that may replace the files before them. */
  readonly snapshots: readonly string[];
}

export interface CheckRecord {
  /** The last check of all files that passed, in Unix time. 0 if there was none. */
  readonly passedAtMs: number;
  /** The damage that was found since then. */
  readonly failure?: string;
  /** When it was last found, in Unix time. This tells two findings of the same damage apart. */
  readonly failedAtMs?: number;
  /** The first few findings that `failure` has replaced. They may be the graver ones. */
  readonly earlierFailures?: readonly string[];
  /** Whether a hash may have differed from the cluster's since then. Later failures do not reset it. */
  readonly differsFromCluster?: true;
}

/** Describes what the checks have found since the last one that passed. Undefined if nothing. */
export function findingsOf({ failure, earlierFailures = [], differsFromCluster }: CheckRecord) {
  if (failure === undefined) return undefined;
  const findings = [...new Set([...earlierFailures, failure])];
  if (differsFromCluster) findings.push("any snapshot may differ from the cluster");
  return findings.join("; ");
}

/** The authentic files of a timeline, each kind in ascending order. */
export interface Catalog {
  readonly timeline: string;
  /** The record `origin`. Undefined if it is missing or not authentic. */
  readonly origin: TimelineOrigin | undefined;
  readonly snapshots: readonly ArchiveFile[];
  readonly segments: readonly ArchiveFile[];
  /** The last segment that is listed or that `head` names. Undefined until the first upload. */
  readonly head: ArchiveFile | undefined;
  /** The paths that look like segments or snapshots, but are not authentic. */
  readonly ignored: readonly string[];
}

/** A timeline that a cluster has begun. */
export type Begun = Catalog & { readonly head: ArchiveFile };

/** Files without a gap. Each point from the first snapshot to `end` can be restored. */
export interface Chain {
  /** The snapshots within the chain. Without one, nothing in the chain can be restored. */
  readonly snapshots: ArchiveFile[];
  readonly segments: ArchiveFile[];
  readonly end: ArchiveFile;
}

export const HEAD = "head";
export const UNENCRYPTED = "plain";
export const TIMELINE = /^\d{6}-[0-9a-f]{8}$/;
const FILE = /^((\d{16})-(\d+)-(\d+)-(\d+)-(\w+)-(\w+)-(\w+)-(\w+)-(\w+))-(\w+)(\.(?:log|db)\.gz(?:\.age)?)$/;

export function randomId(): string {
  return randomBytes(4).toString("hex");
}

/** A name that sorts after the existing ones, which are in ascending order. */
export function newTimeline(existing: readonly Catalog[], id: string): string {
  const number = Number.parseInt(existing.at(-1)?.timeline ?? "0", 10) + 1;
  return `${String(number).padStart(6, "0")}-${id}`;
}

export function isBegun(catalog: Catalog): catalog is Begun {
  return catalog.head !== undefined;
}

/** The value of `supersedes` for a timeline that is created now. */
export function endsOf(catalogs: readonly Catalog[]): TimelineOrigin["supersedes"] {
  return Object.fromEntries(catalogs.filter(isBegun).map(({ timeline, head }) => [timeline, head.last]));
}

export function namePrefix(last: number): string {
  return String(last).padStart(16, "0");
}

/** `tagOf` gets the path without the tag. */
export function filePath(timeline: string, info: FileInfo, tagOf: (path: string) => string): string {
  const { last, first, revision, timeMs, fingerprint, parent, clusterId, writer, keys } = info;
  const fields = [namePrefix(last), first, revision, timeMs, fingerprint, parent, clusterId, writer, keys];
  const stem = `${timeline}/${fields.join("-")}`;
  const extension = `.${first === 0 ? "db" : "log"}.gz${keys === UNENCRYPTED ? "" : ".age"}`;
  return `${stem}-${tagOf(stem + extension)}${extension}`;
}

/** Returns undefined for any other name. The caller must check the tag. */
export function parseFileName(timeline: string, name: string) {
  const match = FILE.exec(name);
  if (match === null) return undefined;
  const [last = 0, first = 0, revision = 0, timeMs = 0] = match.slice(2, 6).map(Number);
  const [fingerprint = "", parent = "", clusterId = "", writer = "", keys = "", tag = ""] = match.slice(6);
  const info: FileInfo = { last, first, revision, timeMs, fingerprint, parent, clusterId, writer, keys };
  return { info, tag, untaggedPath: `${timeline}/${match[1]}${match[12]}` };
}

export function isEncrypted({ keys }: FileInfo): boolean {
  return keys !== UNENCRYPTED;
}

/** `recorded` is the segment that `head` names, if it is of this timeline. */
export function catalogOf(
  timeline: string,
  origin: TimelineOrigin | undefined,
  files: readonly ArchiveFile[],
  recorded?: ArchiveFile,
  ignored: readonly string[] = [],
): Catalog {
  const sorted = files.toSorted((a, b) => (a.path < b.path ? -1 : 1));
  const segments = sorted.filter(({ first }) => first > 0);
  const listed = segments.at(-1);
  const head = recorded !== undefined && recorded.last > (listed?.last ?? 0) ? recorded : listed;
  const snapshots = sorted.filter(({ first }) => first === 0);
  return { timeline, origin, snapshots, segments, head, ignored };
}

/**
 * The files that are proven to be of the same log as the head. A clone of the cluster can have
 * added others, before one of the two noticed it. Two facts are used: a file's writer had its
 * parent, and a writer has only one log.
 */
export function ancestorsOf({ snapshots, segments, head }: Begun): Set<ArchiveFile> {
  const ancestors = new Set<ArchiveFile>();
  const fingerprints = new Set([head.fingerprint]);
  const writers = new Set<string>();
  const newestFirst = [head, ...segments, ...snapshots].sort((a, b) => b.last - a.last);
  for (const file of newestFirst) {
    if (!fingerprints.has(file.fingerprint) && !writers.has(file.writer)) continue;
    ancestors.add(file);
    writers.add(file.writer);
    for (const each of [file.fingerprint, file.parent]) if (each !== UNKNOWN) fingerprints.add(each);
  }
  return ancestors;
}

/** The chains of a timeline, oldest first. There is a gap between any two. */
export function chainsOf({ snapshots, segments }: Catalog): Chain[] {
  const chains: (Omit<Chain, "end"> & { end: ArchiveFile })[] = [];
  const startOf = ({ first, last }: ArchiveFile) => (first === 0 ? last : first - 1);
  for (const file of [...snapshots, ...segments].sort((a, b) => startOf(a) - startOf(b))) {
    if (startOf(file) > (chains.at(-1)?.end.last ?? -1))
      chains.push({ snapshots: [], segments: [], end: file });
    const chain = chains.at(-1)!;
    (file.first === 0 ? chain.snapshots : chain.segments).push(file);
    if (file.last > chain.end.last) chain.end = file;
  }
  return chains;
}

export function pointText({ revision, timeMs }: Point): string {
  return `revision ${revision} (${new Date(timeMs).toISOString()})`;
}

export function totalBytes(files: readonly ArchiveFile[]): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}
