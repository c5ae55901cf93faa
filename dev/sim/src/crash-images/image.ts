/**
 * Creates the disks that a power failure can leave at any point of a recording. Everything that was
 * synced is there, and any part of the rest.
 *
 * One disk replays the recording. At each point a copy of it crashes.
 */

import { type Random, SeededRandom } from "@etcd-ts/base";
import type { DiskOperation, FaultyDisk } from "@etcd-ts/storage/testing";
import type { Recording } from "./recording.ts";

/**
 * - `kept`: nothing is lost, because only the process has ended;
 * - `forgotten`: everything that was not synced is lost;
 * - `torn`: only the first half of the last write is on the disk, and everything before it;
 * - `reordered`: of the changes that were not synced, only the last one of each file is on the
 *   disk;
 * - `names-lost`, `bytes-lost`: of the changes that were not synced, this kind is lost and the
 *   other one kept;
 * - a number: a random part of them is lost, and sectors are torn. The number is the seed.
 */
export type Loss = "kept" | "forgotten" | "torn" | "reordered" | "names-lost" | "bytes-lost" | number;

const SECTOR_BYTES = 512;

export class ImageBuilder {
  /** Number of changes that the disk has replayed. */
  position = 0;
  private readonly disk: FaultyDisk;

  constructor(private readonly recording: Recording) {
    this.disk = recording.before.fork();
  }

  advanceTo(position: number): void {
    this.disk.replay(this.recording.operations.slice(this.position, position));
    this.position = position;
  }

  /**
   * The disk after a failure at this point. Undefined if the result would be the same as for
   * `kept`.
   */
  image(loss: Loss): FaultyDisk | undefined {
    const image = this.disk.fork();
    switch (loss) {
      case "kept":
        image.kill();
        return image;
      case "forgotten":
        image.crashForgettingAll();
        return image;
      case "reordered":
        image.crashKeepingLast();
        return image;
      case "names-lost":
        image.crashSparing("bytes");
        return image;
      case "bytes-lost":
        image.crashSparing("names");
        return image;
      case "torn":
        return this.tornWrite(image);
      default:
        image.crash(randomOf(loss));
        return image;
    }
  }

  /** The next change is a write, and only its first half happens. */
  private tornWrite(image: FaultyDisk): FaultyDisk | undefined {
    const next: DiskOperation | undefined = this.recording.operations[this.position];
    if (next?.kind !== "write") return undefined;
    const middle = next.position + next.bytes.length / 2;
    const cut = Math.floor(middle / SECTOR_BYTES) * SECTOR_BYTES - next.position;
    if (cut <= 0) return undefined;
    image.replay([{ ...next, bytes: next.bytes.subarray(0, cut) }]);
    image.kill();
    return image;
  }
}

function randomOf(seed: number): Random {
  return new SeededRandom(seed);
}
