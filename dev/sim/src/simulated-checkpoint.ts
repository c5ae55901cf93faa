/**
 * The index checkpoint on the simulated disk. It does the same as the threads of the real host,
 * with random delays. When a start uses a checkpoint, the result is compared with the one from all
 * records. They must be equal.
 *
 * Blocks are written in command order, and the end comes last. If the disk is full,
 * only the checkpoint fails.
 */

import { isDeepStrictEqual } from "node:util";
import {
  type CheckpointBlock,
  type CheckpointCommand,
  CheckpointReading,
  type CheckpointRequirements,
  CheckpointWriting,
  contentsOf,
  INDEX_SHAPE,
  type LastCheckpoint,
  type ReadCheckpoint,
} from "@etcd-ts/mvcc";
import type { CheckpointPort, MemberEvent, RestoredState, WhenCommitted } from "@etcd-ts/server";
import { type CommittedRoot, DatabaseError, type DataDirectory, DiskError } from "@etcd-ts/storage";
import type { FaultyDisk } from "@etcd-ts/storage/testing";
import type { IncarnationClock } from "./incarnation-clock.ts";
import type { PlantedBug } from "./planted-bugs.ts";

const WORK_MS_MAX = 20;

export class SimulatedCheckpoint implements CheckpointPort {
  /** Commands that the thread has not executed yet. */
  private readonly work: (() => void)[] = [];
  private writing: CheckpointWriting | undefined;

  constructor(
    private readonly disk: FaultyDisk,
    private readonly directory: DataDirectory,
    private readonly pageBytes: number,
    private readonly clock: IncarnationClock,
    private readonly emit: (event: MemberEvent) => void,
  ) {}

  execute(command: CheckpointCommand): void {
    this.inTurn(() => {
      if (command.kind === "checkpoint-block") this.add(command.block);
      else if (command.kind === "end-checkpoint") this.finish(command.revision, command.root);
      else this.abandon();
    });
  }

  close(last: LastCheckpoint | undefined, whenCommitted: WhenCommitted, onClosed: () => void): void {
    whenCommitted((root) =>
      this.inTurn(() => {
        if (last !== undefined) this.save(last, root);
        onClosed();
      }),
    );
  }

  private inTurn(work: () => void): void {
    this.work.push(work);
    this.clock.within(WORK_MS_MAX, () => this.work.shift()!());
  }

  private save(last: LastCheckpoint, root: CommittedRoot): void {
    this.abandon();
    this.orNone(() => {
      this.writing = new CheckpointWriting(this.disk, this.directory.checkpoint);
      for (const block of last.blocks()) this.writing.add(block);
    });
    this.finish(last.revision, root);
  }

  private add(block: CheckpointBlock): void {
    this.orNone(() => {
      this.writing ??= new CheckpointWriting(this.disk, this.directory.checkpoint);
      this.writing.add(block);
    });
    this.emit({ kind: "checkpoint-block-written" });
  }

  private finish(revision: number, root: CommittedRoot): void {
    const { directory, pageBytes } = this;
    this.orNone(() => this.writing?.finish(revision, { path: directory.database, pageBytes, root }));
    this.writing = undefined;
    this.emit({ kind: "checkpoint-ended" });
  }

  private abandon(): void {
    this.writing?.abandon();
    this.writing = undefined;
  }

  /** Ignores a full disk, and a database that was defragmented in between. Neither does harm. */
  private orNone(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof DatabaseError)) throw error;
      this.writing = undefined;
    }
  }
}

const DISCARDS = new Set(["CheckpointDiscarded", "DamagedRecordError", "DatabaseError"]);

/** Returns the index from the checkpoint, or undefined if all records must be read. */
export function readSimulatedCheckpoint(
  disk: FaultyDisk,
  path: string,
  hashSeed: number,
  demand: CheckpointRequirements,
  bug: PlantedBug | undefined,
): ReadCheckpoint | undefined {
  if (!disk.exists(path)) return undefined;
  try {
    const reading = new CheckpointReading(disk, path, { ...INDEX_SHAPE, hashSeed });
    if (bug !== "checkpoint-of-another") return reading.complete(disk, demand);
    const { head } = reading;
    // This bug also skips the comparison of the last records.
    Object.assign(reading, { end: { fromMain: head.revision + 1, fromMinor: 0, crcs: [] } });
    return reading.complete(disk, { ...demand, ...head, writerId: head.memberId });
  } catch (error) {
    // Reading all records finds a damaged record too, and then rejects the start.
    if (!DISCARDS.has((error as Error).name)) throw error;
    return undefined;
  }
}

/** Compares the states that were restored with and without a checkpoint. Throws if they differ. */
export function mustBeAlike(quick: RestoredState, full: RestoredState): void {
  if (!isDeepStrictEqual(described(quick), described(full)))
    throw new Error("the index of the checkpoint is not the one of the database");
}

function described({ store, lessor }: RestoredState): unknown {
  const { currentRevision, compactRevision, quiescentIndex } = store;
  const leases = [...lessor.list()].flat().map((id) => [id, [...lessor.keysOf(id)].sort()]);
  // A checkpoint still has what an interrupted compaction has removed, until that starts again.
  const isPending =
    quiescentIndex !== undefined && quiescentIndex.scheduledMark > quiescentIndex.finishedMark;
  const contents =
    quiescentIndex && (contentsOf(quiescentIndex.index, isPending ? compactRevision : 0) as object);
  // After a restore's bump, no record has the newest revision. No read can be below the compaction.
  const newest = quiescentIndex && Math.max(quiescentIndex.index.newestRevision, compactRevision);
  return { contents: { ...contents, newest }, currentRevision, compactRevision, leases };
}
