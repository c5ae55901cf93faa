/**
 * The layout of an archive. Permanent.
 *
 *     TIMELINE/LAST-FIRST-REVISION-TIME-FINGERPRINT-WRITER.log.gz[.age]   a segment of the log
 *     TIMELINE/LAST-0-REVISION-TIME-FINGERPRINT-WRITER.db.gz[.age]        an ordinary snapshot
 *     TIMELINE/verified-TIME                                              empty
 *     TIMELINE/failed-TIME                                                empty; `verify` failed
 *     TIMELINE/origin-CLUSTER-HISTORY-TIME-PARENT-INDEX-NAME              empty; see `lineage.ts`
 *     TIMELINE/request-TIME                                               empty; wants a snapshot
 *
 * A timeline is one history of the log; a cluster ID is not, since it survives a restore. Names
 * carry all that planning needs, so there is no manifest to update, and neither members nor
 * `backup list` need a private key. Files never change, and no two writers use the same name.
 * Segments may overlap.
 */

import { randomBytes } from "node:crypto";
import type { StoredObject } from "./object-store.ts";

/** The state of the cluster after one entry. */
export interface Point {
  /** The index of the entry. */
  readonly last: number;
  readonly revision: number;
  /** When the uploader had applied it, in Unix time. */
  readonly timeMs: number;
  /** See `batch.ts`. */
  readonly fingerprint: string;
}

export interface FileInfo extends Point {
  /** The index of the first entry of a segment. 0 for a snapshot. */
  readonly first: number;
  /** Random for each run of a member. */
  readonly writer: string;
}

export interface ArchiveFile extends FileInfo {
  readonly path: string;
  readonly bytes: number;
}

interface Verification {
  readonly path: string;
  readonly timeMs: number;
  readonly hasPassed: boolean;
}

/** The point of another timeline from which a cluster went on. */
export interface Parent {
  readonly timeline: string;
  readonly index: number;
}

export interface TimelineOrigin {
  /** Hexadecimal. */
  readonly clusterId: string;
  /** The member that started the timeline. */
  readonly name: string;
  /** The number of the first timeline of the same log. A crash keeps it, and a restore does not. */
  readonly history: number;
  /** The start. Whatever the clocks show, it is not before the end that any timeline had then. */
  readonly timeMs: number;
  readonly parent: Parent | undefined;
}

/** The files of a timeline, each kind in ascending order. */
export interface Catalog {
  readonly timeline: string;
  readonly snapshots: readonly ArchiveFile[];
  readonly segments: readonly ArchiveFile[];
  readonly verifications: readonly Verification[];
  /** Each asks for a snapshot after the one with this time. */
  readonly requests: readonly { readonly path: string; readonly timeMs: number }[];
  /** Timelines of earlier releases have none. */
  readonly origin: (TimelineOrigin & { readonly path: string }) | undefined;
}

/** Files without a gap. Each point from the first snapshot to `end` can be restored. */
export interface Chain {
  /** If there is none, nothing in the chain can be restored. */
  readonly snapshots: ArchiveFile[];
  readonly segments: ArchiveFile[];
  readonly end: ArchiveFile;
}

export const TIMELINE = /^\d{6}-[0-9a-f]{8}$/;
const FILE = /^(\d{16})-(\d+)-(\d+)-(\d+)-(\w+)-(\w+)\.(?:log|db)\.gz(?:\.age)?$/;
const VERIFICATION = /^(verified|failed)-(\d+)$/;
const REQUEST = /^request-(\d+)$/;
const ORIGIN = /^origin-([0-9a-f]+)-(\d+)-(\d+)-(none|\d{6}-[0-9a-f]{8})-(\d+)-([\w.-]*)$/;

export function randomId(): string {
  return randomBytes(4).toString("hex");
}

/** A name that sorts after the existing ones, which are in ascending order. */
export function newTimeline(existing: readonly string[], id: string): string {
  return `${String(numberOf(existing.at(-1) ?? "0") + 1).padStart(6, "0")}-${id}`;
}

export function numberOf(timeline: string): number {
  return Number.parseInt(timeline, 10);
}

export function originName({ clusterId, history, timeMs, parent, name }: TimelineOrigin): string {
  const safeName = name.replace(/[^\w.-]/g, "_").slice(0, 100);
  return [
    "origin",
    clusterId,
    history,
    timeMs,
    parent?.timeline ?? "none",
    parent?.index ?? 0,
    safeName,
  ].join("-");
}

function parseOrigin(name: string, path: string): Catalog["origin"] {
  const match = ORIGIN.exec(name);
  if (match === null) return undefined;
  const parent = match[4] === "none" ? undefined : { timeline: match[4]!, index: Number(match[5]) };
  return {
    path,
    clusterId: match[1]!,
    history: Number(match[2]),
    timeMs: Number(match[3]),
    parent,
    name: match[6]!,
  };
}

export function namePrefix(last: number): string {
  return String(last).padStart(16, "0");
}

export function fileName({ last, first, revision, timeMs, fingerprint, writer }: FileInfo): string {
  const fields = [namePrefix(last), first, revision, timeMs, fingerprint, writer];
  return `${fields.join("-")}.${first === 0 ? "db" : "log"}.gz`;
}

export function isEncrypted({ path }: ArchiveFile): boolean {
  return path.endsWith(".age");
}

/** Ignores files with other names. */
export function catalogOf(timeline: string, objects: readonly StoredObject[]): Catalog {
  const files: ArchiveFile[] = [];
  const verifications = [];
  const requests = [];
  let origin: Catalog["origin"];
  for (const { name, bytes } of objects.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const path = `${timeline}/${name}`;
    const verified = VERIFICATION.exec(name);
    if (verified !== null)
      verifications.push({ path, timeMs: Number(verified[2]), hasPassed: verified[1] === "verified" });
    const request = REQUEST.exec(name);
    if (request !== null) requests.push({ path, timeMs: Number(request[1]) });
    origin ??= parseOrigin(name, path);
    const match = FILE.exec(name);
    if (match === null) continue;
    const [last = 0, first = 0, revision = 0, timeMs = 0] = match.slice(1, 5).map(Number);
    files.push({ path, bytes, last, first, revision, timeMs, fingerprint: match[5]!, writer: match[6]! });
  }
  const [snapshots, segments] = [files.filter((file) => !file.first), files.filter((file) => file.first)];
  verifications.sort((a, b) => a.timeMs - b.timeMs || Number(b.hasPassed) - Number(a.hasPassed));
  return { timeline, snapshots, segments, verifications, requests, origin };
}

/** Whether the last recorded verification failed. */
export function hasFailedVerification({ verifications }: Catalog): boolean {
  return verifications.at(-1)?.hasPassed === false;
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

/** The end of a timeline that has files. */
export function lastFile(catalog: Catalog): ArchiveFile {
  return chainsOf(catalog).at(-1)!.end;
}

export function pointText({ revision, timeMs }: Point): string {
  return `revision ${revision} (${new Date(timeMs).toISOString()})`;
}

export function totalBytes(files: readonly ArchiveFile[]): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}
