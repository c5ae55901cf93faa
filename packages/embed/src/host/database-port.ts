/**
 * Connects the database's threads to the member's host: their responses become events of the
 * member. If a thread fails, it notifies its listener itself. The member then ends, and needs no
 * more responses.
 */

import { unreachable } from "@etcd-ts/base";
import { makeIndex, removeCheckpoint } from "@etcd-ts/mvcc";
import { type DatabasePort, indexDemandOf, type MemberEvent, type StorageCommand } from "@etcd-ts/server";
import {
  type CommitBatch,
  type CommittedRoot,
  type DataDirectory,
  type PageFetch,
  RealDisk,
  type RecordHashOptions,
  type SnapshotReading,
  Snapshotter,
} from "@etcd-ts/storage";
import type { DatabaseThreads } from "./database.ts";

export class ThreadedDatabase implements DatabasePort {
  private readonly snapshots = new Map<number, SnapshotReading>();
  /** Settles when a received database has replaced the current one. Closing waits for that. */
  private receiving: Promise<void> = Promise.resolve();

  constructor(
    private readonly threads: DatabaseThreads,
    private readonly directory: DataDirectory,
    private readonly emit: (event: MemberEvent) => void,
    private readonly onFailure: (error: Error) => void,
  ) {}

  commit(batch: CommitBatch): void {
    this.threads.commit(batch);
  }

  fetch(fetch: PageFetch): void {
    this.threads.fetch(fetch);
  }

  execute(command: StorageCommand): void {
    const { reader } = this.threads;
    switch (command.kind) {
      case "hash":
        this.hash(command.job, command.root, command.records);
        return;
      case "open-snapshot":
        this.snapshots.set(command.job, reader.snapshot(command.root));
        return;
      case "next-chunk":
        this.nextChunk(command.job, command.bytesMax);
        return;
      case "end-snapshot":
        this.snapshots.get(command.job)?.end();
        this.snapshots.delete(command.job);
        return;
      case "defragment":
        this.defragment(command.job);
        return;
      case "receive-database":
        this.receiving = this.receiving.then(() => this.receive(command.index, command.hashSeed));
        this.receiving.catch(this.onFailure);
        return;
      case "close-file":
        return reader.closeFile(command.file);
      default:
        return unreachable(command);
    }
  }

  close(onClosed: () => void): void {
    this.receiving.then(() => this.threads.close()).then(onClosed, ignore);
  }

  private async receive(index: number, hashSeed: number): Promise<void> {
    const { directory, threads } = this;
    const disk = new RealDisk();
    removeCheckpoint(disk, directory.checkpoint);
    const snapshotter = new Snapshotter(disk, directory.snap);
    // failpoint: applyBeforeOpenSnapshot
    const opened = await threads.replace(snapshotter.databasePath(index));
    // failpoint: applyAfterOpenSnapshot
    snapshotter.releaseDatabases(index);
    const keys = await makeIndex(indexDemandOf(opened, hashSeed));
    this.emit({ kind: "database-received", received: { index, opened, keys } });
  }

  private hash(job: number, root: CommittedRoot, records: RecordHashOptions | undefined): void {
    const { reader } = this.threads;
    const hashing = records === undefined ? reader.hash(root) : reader.hashRecords(root, records);
    hashing.then((hash) => this.emit({ kind: "hashed", job, hash }), ignore);
  }

  private defragment(job: number): void {
    this.threads.defragment().then((failure) => this.emit({ kind: "defragmented", job, failure }), ignore);
  }

  private nextChunk(job: number, bytesMax: number): void {
    const reading = this.snapshots.get(job);
    reading?.next(bytesMax).then((chunk) => this.emit({ kind: "snapshot-chunk", job, chunk }), ignore);
  }
}

function ignore(): void {}
