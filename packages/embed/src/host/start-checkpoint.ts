/**
 * The index checkpoint at a start. Its own thread reads it while database and log are opened, and
 * then adds the newer records of the database. If there is no checkpoint, or if it does not match,
 * all records are read.
 */

import { HERE, type Logger } from "@etcd-ts/base";
import {
  CheckpointReader,
  type CheckpointRequirements,
  INDEX_SHAPE,
  type ReadCheckpoint,
} from "@etcd-ts/mvcc";
import type { MemberSettings } from "@etcd-ts/server";
import type { Disk } from "@etcd-ts/storage";

export class StartCheckpoint {
  private readonly reader: CheckpointReader | undefined;
  private readonly log: Logger;

  constructor(disk: Disk, path: string, settings: MemberSettings, log: Logger) {
    this.log = log;
    const hashSeed = settings.random.uint32();
    if (settings.checkpointPace !== undefined && disk.exists(path))
      this.reader = new CheckpointReader(path, { ...INDEX_SHAPE, hashSeed });
  }

  abandon(): void {
    this.reader?.abandon();
  }

  /** Returns undefined if all records must be read. */
  async complete(
    isReceived: boolean,
    demand: () => CheckpointRequirements,
  ): Promise<ReadCheckpoint | undefined> {
    if (this.reader === undefined) return undefined;
    if (isReceived) {
      this.abandon();
      return undefined;
    }
    const { ready, reason } = await this.reader.complete(demand());
    if (ready === undefined)
      this.log.info(HERE, "ignored the index checkpoint; reading the whole database", {
        reason,
      });
    else
      this.log.debug(HERE, "restored the index from its checkpoint", {
        "added-records": ready.added,
      });
    return ready;
  }
}
