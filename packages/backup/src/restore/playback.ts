/**
 * Replays a timeline from one of its snapshots. It either reaches its target with every check
 * passed, or throws an error that names the last restorable point.
 */

import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { stat, truncate, writeFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { assert, errorMessage, firstIndex, toError } from "@etcd-ts/base";
import type { Entry } from "@etcd-ts/proto";
import { type Archive, StorageError } from "../archive/archive.ts";
import {
  type Batch,
  contradicts,
  decodeSegment,
  entriesOf,
  fingerprintAt,
  type Segment,
} from "../archive/batch.ts";
import { type ArchiveFile, type Catalog, isEncrypted, pointText, totalBytes } from "../archive/catalog.ts";
import type { Chunks } from "../archive/object-store.ts";
import { Replica } from "./replica.ts";

const DIGEST_BYTES = 32;
/** Far more than the backlog of a member. A small file can decompress to any size. */
const SEGMENT_BYTES_MAX = 512 * 1024 * 1024;
/** A day has thousands of small segments, so downloads overlap, up to this many and this size. */
const READ_AHEAD = { files: 16, bytes: 1024 * 1024 };
/** The times of different uploaders may be out of order by this much. */
const CLOCK_SKEW_MS = 5000;

/** Where a replay ends: at an index, at the entry that made a revision, or at a time. */
export interface Target {
  readonly by: "last" | "revision" | "timeMs";
  readonly value: number;
}

export interface ReplayHooks {
  /** Stored bytes read, and an estimate of those needed. */
  onProgress?(done: number, total: number): void;
  /** Data is unusable or may be missing. The replay continues if it can. */
  onDamage?(message: string, cause?: Error): void;
  /** The data is usable, but not what the caller may expect. A message can repeat. */
  onWarning?(message: string): void;
}

export class Playback {
  /** The entry that is being applied, and its approximate time. */
  entry: Entry | undefined;
  timeMs: number;
  private readonly archive: Archive;
  private readonly catalog: Catalog;
  private readonly snapshot: ArchiveFile;
  private readonly target: Target;
  private readonly hooks: ReplayHooks;
  /** The segments that reach the snapshot or beyond, by their first index. */
  private readonly segments: ArchiveFile[];
  /** The same and the snapshots, by their last index. */
  private readonly points: ArchiveFile[];
  private readonly downloads = new Map<ArchiveFile, Promise<Segment | Error>>();
  private readonly bytesNeeded: number;
  private bytesRead = 0;

  constructor(archive: Archive, catalog: Catalog, snapshot: ArchiveFile, target: Target, hooks: ReplayHooks) {
    this.archive = archive;
    this.catalog = catalog;
    this.snapshot = snapshot;
    this.target = target;
    this.hooks = hooks;
    this.timeMs = snapshot.timeMs;
    this.points = [...catalog.snapshots, ...catalog.segments]
      .filter(({ last }) => last >= snapshot.last)
      .sort((a, b) => a.last - b.last);
    this.segments = this.points
      .filter(({ first, last }) => first > 0 && last > snapshot.last)
      .sort((a, b) => a.first - b.first);
    this.bytesNeeded =
      snapshot.bytes + totalBytes(this.segments.filter((file) => file[target.by] <= target.value));
  }

  /** Downloads the snapshot to `path`, and opens it. The caller closes the result. */
  async open(path: string): Promise<Replica> {
    const { snapshot, segments } = this;
    let replica: Replica | undefined;
    try {
      await writeFile(path, this.read(snapshot), { mode: 0o600 });
      const start = Math.max(0, (await stat(path)).size - DIGEST_BYTES);
      const digest = await buffer(createReadStream(path, { start }));
      await truncate(path, start);
      if (!digest.equals(await digestOf(path))) throw new Error("incorrect SHA-256");
      const first = segments[0] && (await this.download(segments[0]));
      replica = new Replica(path, first instanceof Error ? undefined : first?.origin);
      mustMatch({ last: replica.index, revision: replica.summary.revision }, snapshot);
      return replica;
    } catch (error) {
      replica?.close();
      if (error instanceof StorageError) throw error;
      throw new Error(`cannot read ${snapshot.path}: ${errorMessage(error)}`);
    }
  }

  async run(replica: Replica): Promise<void> {
    const { segments, target } = this;
    let damage: Error | undefined;
    let batches: readonly Batch[] = [];
    let isDone = this.hasReached(replica);
    for (const [i, file] of segments.entries()) {
      // After the target, only segments that overlap what was applied are read, to compare them.
      if (file.first > replica.index + (isDone ? 0 : 1)) break;
      const ahead = segments.slice(i, i + READ_AHEAD.files);
      if (totalBytes(ahead) < READ_AHEAD.bytes) for (const next of ahead) void this.download(next);
      const segment = await this.download(file);
      this.downloads.delete(file);
      if (segment instanceof Error) {
        const isDamaged = !(segment instanceof StorageError);
        const error = isDamaged ? new Error(`cannot read ${file.path}: ${segment.message}`) : segment;
        // While a file could not be downloaded, the last restorable point is unknown.
        if (!(damage instanceof StorageError)) damage = error;
        this.hooks.onDamage?.(error.message, error);
        continue;
      }
      try {
        this.mustAgree(file, segment);
        if (file.last > replica.index) damage = undefined;
        if (!isDone) batches = segment.batches;
        for (const batch of segment.batches) isDone ||= this.applyBatch(replica, batch);
      } catch (error) {
        throw this.failure(`cannot replay ${file.path}: ${errorMessage(error)}`, file.first - 1);
      }
    }
    const isAtEnd = replica.index >= this.points.at(-1)!.last;
    if (target.by === "timeMs" && (isDone || isAtEnd)) this.mustHaveOrderedTimes(replica, batches);
    if (isDone) return;
    if (damage instanceof StorageError) throw damage;
    // The archive cannot tell an idle cluster from a backup that has stopped.
    if (isAtEnd && target.by === "timeMs")
      return this.hooks.onDamage?.(
        `the timeline ends at ${pointText(this.points.at(-1)!)}; any later writes are missing`,
      );
    const missing = isAtEnd
      ? `the backup ends before revision ${target.value}`
      : `the log has a gap after index ${replica.index}`;
    throw this.failure(damage?.message ?? missing, replica.index);
  }

  /**
   * If the uploader's clock was set back, a time occurs twice. One choice would lose writes and the
   * other might keep the write that is to be undone. The archive cannot tell which is meant.
   */
  private mustHaveOrderedTimes({ index, summary }: Replica, lastRead: readonly Batch[]): void {
    const time = this.target.value;
    const points = [...lastRead, ...this.catalog.segments].sort((a, b) => a.last - b.last);
    const ahead = points.find(({ timeMs }) => timeMs > time + CLOCK_SKEW_MS);
    const behind = ahead && points.findLast(({ last, timeMs }) => last > ahead.last && timeMs <= time);
    if (!behind) return;
    const early = ahead.last > index ? summary : points.findLast(({ last }) => last < ahead.last);
    throw new Error(
      `the uploader's clock was set back, so this time may mean revision ${early?.revision ?? ahead.revision} or revision ${Math.max(behind.revision, summary.revision)}; choose with --revision`,
    );
  }

  /** Returns whether the target is reached. */
  private applyBatch(replica: Replica, batch: Batch): boolean {
    if (batch.last <= replica.index) return false;
    if (this.target.by === "timeMs" && batch.timeMs > this.target.value) return true;
    this.timeMs = batch.timeMs;
    for (const entry of entriesOf(batch).slice(replica.index + 1 - batch.first)) {
      if (this.hasReached(replica)) return true;
      if (entry.index !== replica.index + 1)
        throw new Error(`expected entry ${replica.index + 1}, found entry ${entry.index}`);
      this.entry = entry;
      replica.apply(entry);
      // The next entry may be the very write that the restore is meant to undo.
      assert(this.distanceToTarget(replica) > -1, "a replay does not pass its target");
    }
    if (batch.revision > 0) mustMatch(replica.summary, batch);
    return this.hasReached(replica);
  }

  private hasReached(replica: Replica): boolean {
    return this.distanceToTarget(replica) <= 0;
  }

  /** In entries or revisions. Infinity if the target is a time, which only batches have. */
  private distanceToTarget({ index, store }: Replica): number {
    const { by, value } = this.target;
    if (by === "timeMs") return Number.POSITIVE_INFINITY;
    return value - (by === "last" ? index : store.currentRevision);
  }

  /** Compares a segment with every file that ends within it or directly before it. */
  private mustAgree(file: ArchiveFile, { batches }: Segment): void {
    const { points } = this;
    const after = (index: number) => firstIndex(points.length, (i) => points[i]!.last > index);
    for (const { last, fingerprint, path } of points.slice(after(file.first - 2), after(file.last)))
      if (contradicts(fingerprint, fingerprintAt(batches, last)))
        throw new Error(`it conflicts with ${path}`);
  }

  private download(file: ArchiveFile): Promise<Segment | Error> {
    const decode = (content: Buffer) => {
      const segment = decodeSegment(content);
      const { last, fingerprint } = segment.batches.at(-1)!;
      mustMatch({ first: segment.batches[0]!.first, last, fingerprint }, file);
      return segment;
    };
    if (!this.downloads.has(file))
      this.downloads.set(file, segmentContent(this.read(file)).then(decode).catch(toError));
    return this.downloads.get(file)!;
  }

  private async *read(file: ArchiveFile): Chunks {
    if (!isEncrypted(file) && this.archive.hasIdentities) {
      // No member writes such a file, and anyone with access to the storage can.
      if (this.catalog.segments.some((other) => isEncrypted(other) && other.last < (file.first || file.last)))
        throw new Error("it is not encrypted, although earlier files are");
      this.hooks.onWarning?.(`timeline ${this.catalog.timeline} has files that are not encrypted`);
    }
    yield* this.archive.read(file, (bytes) => {
      this.bytesRead += bytes;
      this.hooks.onProgress?.(this.bytesRead, Math.max(this.bytesRead, this.bytesNeeded));
    });
  }

  private failure(reason: string, soundIndex: number): Error {
    const point = this.points.findLast(({ last }) => last <= soundIndex);
    return new Error(point ? `${reason}; the last restorable point is ${pointText(point)}` : reason);
  }
}

export async function segmentContent(content: Chunks): Promise<Buffer> {
  const chunks = [];
  let bytes = 0;
  for await (const chunk of content) {
    bytes += chunk.length;
    if (bytes > SEGMENT_BYTES_MAX) throw new Error("the segment is too large");
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** Throws if a field of `found` has another value in `recorded`. */
export function mustMatch<T extends object>(found: T, recorded: NoInfer<T>): void {
  for (const name in found)
    if (found[name] !== recorded[name])
      throw new Error(`${name} is ${found[name]}, but ${recorded[name]} was recorded`);
}

export async function digestOf(path: string): Promise<Buffer> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path)) hash.update(chunk);
  return hash.digest();
}
