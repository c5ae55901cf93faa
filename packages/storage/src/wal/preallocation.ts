/**
 * Writes zeros where a log will grow: ahead of its tail, and then into a spare segment `0.tmp`.
 *
 * Node has no `fallocate`. A write into existing blocks syncs in two thirds of the time, and a full
 * disk is noticed while writing zeros and not during a real write. Zeros are written as fast as the
 * tail grows, or faster if there is nothing else to do. So a member that writes little fills
 * little. Large batches gain nothing from zeros, which would double the bytes written.
 */

import type { Disk, DiskFile } from "../disk/disk.ts";
import { createSegment, zeros } from "./segment-file.ts";
import type { WalOptions } from "./wal-state.ts";

const SPARE_NAME = "0.tmp";
const ALIGNMENT_BYTES = 4096;
/** How many chunks of zeros an idle log keeps ahead of its tail. */
const CHUNKS_AHEAD = 16;
const LARGE_BATCH_BYTES = 65_536;
/**
 * Linux caches a write in one piece (a folio). Every later record in it makes the whole piece
 * dirty, and counts with that size in the process's `write_bytes`.
 */
const WRITE_BYTES = 16_384;

export class Preallocation {
  private readonly disk: Disk;
  private readonly sparePath: string;
  private readonly options: Required<WalOptions>;
  /** The growing segment has allocated blocks up to here. */
  private filledOffset: number;
  private spare: DiskFile | undefined;
  private spareFilledEnd = 0;
  private lastEnd = Number.POSITIVE_INFINITY;
  /** A moving average of the size of batches. */
  private batchBytes = 0;

  constructor(disk: Disk, directory: string, options: Required<WalOptions>, filledEnd: number) {
    this.disk = disk;
    this.sparePath = `${directory}/${SPARE_NAME}`;
    this.options = options;
    this.filledOffset = filledEnd;
  }

  get filledEnd(): number {
    return this.filledOffset;
  }

  get hasSpare(): boolean {
    return this.spare !== undefined;
  }

  /**
   * Writes at most one chunk. `growing` is the segment that grows, and `end` where its records end.
   * Returns true if there is more to write.
   */
  fill(growing: DiskFile, end: number, idle: boolean): boolean {
    const { segmentSizeBytes, fillChunkBytes } = this.options;
    if (fillChunkBytes === 0) return false;
    this.filledOffset = Math.max(this.filledOffset, alignedUp(end));
    if (end > this.lastEnd) this.batchBytes += (end - this.lastEnd - this.batchBytes) / 8;
    this.lastEnd = end;
    if (this.batchBytes >= LARGE_BATCH_BYTES) return false;
    const wantedEnd = Math.min(segmentSizeBytes, end + fillChunkBytes * (idle ? CHUNKS_AHEAD : 1));
    if (this.filledOffset < wantedEnd) {
      this.filledOffset = this.fillChunk(growing, this.filledOffset);
      return true;
    }
    const spareWantedEnd = Math.min(segmentSizeBytes, idle ? 2 * end : end);
    if (this.spareFilledEnd + fillChunkBytes > spareWantedEnd) return false;
    this.spare ??= this.createSpare();
    this.spareFilledEnd = this.fillChunk(this.spare, this.spareFilledEnd);
    return true;
  }

  /** Returns the spare segment, which grows from now on. The caller renames it. */
  takeSpare(): DiskFile {
    const spare = this.spare ?? this.createSpare();
    this.filledOffset = this.spareFilledEnd;
    this.spare = undefined;
    this.spareFilledEnd = 0;
    return spare;
  }

  removeSpare(): void {
    if (this.spare === undefined) return;
    this.spare.close();
    this.disk.remove(this.sparePath);
    this.spare = undefined;
  }

  private createSpare(): DiskFile {
    return createSegment(this.disk, this.sparePath, this.options.segmentSizeBytes);
  }

  private fillChunk(file: DiskFile, from: number): number {
    const { segmentSizeBytes, fillChunkBytes, syncs } = this.options;
    const length = Math.min(fillChunkBytes, segmentSizeBytes - from);
    for (let done = 0; done < length; done += WRITE_BYTES)
      file.write(zeros(WRITE_BYTES), 0, Math.min(WRITE_BYTES, length - done), from + done);
    if (syncs) file.sync();
    return from + length;
  }
}

export function alignedUp(position: number): number {
  return Math.ceil(position / ALIGNMENT_BYTES) * ALIGNMENT_BYTES;
}
