/**
 * Replays a timeline from one of its snapshots. It either reaches its target with every check
 * passed, or throws. A `DamageError` names the last point that it can restore.
 */

import { assert, firstIndex, toError } from "@etcd-ts/base";
import type { Entry } from "@etcd-ts/proto";
import { DatabaseError, type Disk } from "@etcd-ts/storage";
import { type Archive, concatenated } from "../archive/archive.ts";
import {
  type Batch,
  contradicts,
  decodeSegment,
  entriesOf,
  fingerprintAt,
  type Segment,
} from "../archive/batch.ts";
import { type ArchiveFile, type Begun, pointText, totalBytes } from "../archive/catalog.ts";
import { DamageError } from "../archive/errors.ts";
import type { Chunks } from "../archive/object-store.ts";
import type { Target } from "../decisions/restore.ts";
import { Replica } from "./replica.ts";
import { storeSnapshot } from "./snapshot-stream.ts";

/** The limit on a decompressed segment. It is far more than the backlog of a member can hold. */
const SEGMENT_BYTES_MAX = 512 * 1024 * 1024;
/** A day has thousands of small segments, so downloads overlap, up to this many and this size. */
const READ_AHEAD = { files: 16, bytes: 1024 * 1024 };
/** The times of different uploaders may be out of order by this much. */
const CLOCK_SKEW_MS = 5000;

export interface ReplayHooks {
  /** Reports the stored bytes that were read, and an estimate of the total. */
  onProgress?(done: number, total: number): void;
  /** Called when a file is unusable, for the reason `cause`. The replay continues if it can. */
  onDamage?(message: string, cause: Error): void;
  /** Called when the data is usable, but not what the caller may expect. A message can repeat. */
  onWarning?(message: string): void;
}

export class Playback {
  /** The entry that is being applied, and its approximate time. */
  entry: Entry | undefined;
  timeMs: number;
  /** The segments that reach the snapshot or beyond, by their first index. */
  private readonly segments: ArchiveFile[];
  /** Those segments, the snapshot and the head, ordered by their last index. */
  private readonly points: ArchiveFile[];
  private readonly downloads = new Map<ArchiveFile, Promise<Segment | Error>>();
  private readonly bytesNeeded: number;
  private bytesRead = 0;

  constructor(
    private readonly archive: Archive,
    private readonly catalog: Begun,
    private readonly snapshot: ArchiveFile,
    private readonly target: Target,
    private readonly hooks: ReplayHooks,
  ) {
    this.timeMs = snapshot.timeMs;
    this.points = [snapshot, ...catalog.segments, catalog.head]
      .filter(({ last }) => last >= snapshot.last)
      .sort((a, b) => a.last - b.last);
    this.segments = catalog.segments
      .filter(({ last }) => last > snapshot.last)
      .sort((a, b) => a.first - b.first);
    this.bytesNeeded =
      snapshot.bytes + totalBytes(this.segments.filter((file) => file[target.by] <= target.value));
  }

  /** Downloads the snapshot to `path`, and opens it. The caller closes the result. */
  async open(disk: Disk, path: string): Promise<Replica> {
    const { snapshot, segments } = this;
    let replica: Replica | undefined;
    try {
      await storeSnapshot(disk, path, this.read(snapshot), true);
      const first = segments[0] && (await this.download(segments[0]));
      replica = new Replica(path, first instanceof Error ? undefined : first?.origin, disk);
      mustMatch({ last: replica.index, revision: replica.summary.revision }, snapshot);
      return replica;
    } catch (error) {
      replica?.close();
      if (!(error instanceof DamageError || error instanceof DatabaseError)) throw error;
      throw new DamageError(`cannot restore from ${snapshot.path}: ${error.message}`);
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
        // While a file could not be read for another reason, the last restorable point is unknown.
        if (damage === undefined || damage instanceof DamageError) damage = segment;
        this.hooks.onDamage?.(segment.message, segment);
        continue;
      }
      try {
        this.mustAgree(file, segment);
        if (file.last > replica.index) damage = undefined;
        if (!isDone) batches = segment.batches;
        for (const batch of segment.batches) isDone ||= this.applyBatch(replica, batch);
      } catch (error) {
        if (!(error instanceof DamageError)) throw error;
        throw this.failure(`cannot replay ${file.path}: ${error.message}`, file.first - 1, true);
      }
    }
    const isAtEnd = replica.index >= this.points.at(-1)!.last;
    if (target.by === "timeMs" && (isDone || isAtEnd)) this.mustHaveOrderedTimes(replica, batches);
    if (target.by === "timeMs" && isDone) mustHaveTimelyBatch(replica, batches);
    if (isDone) return;
    if (damage !== undefined && !(damage instanceof DamageError)) throw damage;
    // The archive cannot tell an idle cluster from a backup that has stopped.
    if (isAtEnd && target.by === "timeMs")
      return this.hooks.onWarning?.(
        `the timeline ends at ${pointText(this.points.at(-1)!)}; any later writes are missing`,
      );
    if (isAtEnd) throw new Error(`the backup ends at ${pointText(this.points.at(-1)!)}`);
    const gap = `the log has a gap after index ${replica.index}: a file is missing, or is not listed`;
    throw this.failure(damage?.message ?? gap, replica.index);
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
        throw new DamageError(`expected entry ${replica.index + 1}, found entry ${entry.index}`);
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

  /**
   * Returns how many entries or revisions remain up to the target. For a target time it returns
   * infinity, because only batches have times.
   */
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
        throw new DamageError(`it conflicts with ${path}`);
  }

  private download(file: ArchiveFile): Promise<Segment | Error> {
    const decode = (content: Buffer) => {
      const segment = decodeSegment(content);
      const { last, fingerprint } = segment.batches.at(-1)!;
      mustMatch({ first: segment.batches[0]!.first, last, fingerprint }, file);
      return segment;
    };
    if (!this.downloads.has(file))
      this.downloads.set(file, concatenated(this.read(file), SEGMENT_BYTES_MAX).then(decode).catch(toError));
    return this.downloads.get(file)!;
  }

  private read(file: ArchiveFile): Chunks {
    return this.archive.read(file, (bytes) => {
      this.bytesRead += bytes;
      this.hooks.onProgress?.(this.bytesRead, Math.max(this.bytesRead, this.bytesNeeded));
    });
  }

  /** `--revision` loses writes, so the advice says where another snapshot may avoid that. */
  private failure(reason: string, soundIndex: number, mayBeCorrupt = false): DamageError {
    const point = this.points.findLast(({ last }) => last <= soundIndex);
    if (point === undefined) return new DamageError(reason);
    const { by, value } = this.target;
    // An index is not the operator's target, but only the end of one step of a check.
    const snapshots = this.catalog.snapshots.filter((file) => by === "last" || file[by] <= value);
    const unusableUpTo = mayBeCorrupt ? this.snapshot.last : point.last;
    const others = [
      mayBeCorrupt &&
        snapshots.some(({ last }) => last < this.snapshot.last) &&
        `an earlier snapshot, in case ${this.snapshot.path} is corrupt`,
      snapshots.some(({ last }) => last > unusableUpTo) && "a later snapshot, if one is sound",
    ].filter((text) => text !== false);
    const reach = `${pointText(point)}, which --revision selects`;
    return new DamageError(
      reason,
      others.length > 0
        ? `this replay ends at ${reach}, but a restore with --from-snapshot may reach further with ${others.join(", or ")}`
        : `the last restorable point is ${reach}`,
    );
  }
}

/** The writes that follow the restored point must be known to be later than its time. */
function mustHaveTimelyBatch({ index, summary }: Replica, lastRead: readonly Batch[]): void {
  const next = lastRead.filter(({ last }) => last > index);
  const timely = next.findIndex(({ isLate }) => !isLate);
  const late = next.slice(0, timely < 0 ? undefined : timely).at(-1);
  if (late === undefined || late.revision === summary.revision) return;
  throw new Error(
    `the writes after revision ${summary.revision} were uploaded only after a restart, so their times are unknown; choose with --revision`,
  );
}

/** Throws a `DamageError` if a field of `found` has another value in `recorded`. */
export function mustMatch<T extends object>(found: T, recorded: NoInfer<T>): void {
  for (const name in found)
    if (found[name] !== recorded[name])
      throw new DamageError(`${name} is ${found[name]}, but ${recorded[name]} was recorded`);
}
