/**
 * The database's threads on the simulated disk. The real engine does the work; there are random
 * delays before it and before its reports.
 */

import { createHash } from "node:crypto";
import type { Random } from "@etcd-ts/base";
import { indexOfDatabase, removeCheckpoint } from "@etcd-ts/mvcc";
import { type DatabasePort, indexDemandOf, type MemberEvent, type StorageCommand } from "@etcd-ts/server";
import {
  BackendHash,
  type CommitBatch,
  type DataDirectory,
  type Disk,
  type InlineStorage,
  type PageFetch,
  type PageStream,
  RecordHash,
  Snapshotter,
} from "@etcd-ts/storage";
import type { IncarnationClock } from "./incarnation-clock.ts";
import type { PlantedBug } from "./planted-bugs.ts";

const COMMIT_MS_MAX = 30;
const REPORT_MS_MAX = 60;
const SLICE_MS_MAX = 10;
const FETCH_MS_MAX = 40;
/** Sometimes the disk is so slow that several commits happen during a fetch. */
const SLOW_FETCH_MS_MAX = 800;
const PAGES_MS_MAX = 5;

interface FreeListInside {
  readonly writeTimes: { of(page: number): number };
  freed(transaction: number, page: number, pages: number): void;
  giveBack(page: number, pages: number): void;
}

export class SimulatedDatabase implements DatabasePort {
  /** Reports on their way to the event loop. They arrive in order. */
  private readonly reports: MemberEvent[] = [];
  /** Job number of the current defragmentation. */
  private defragmenting: number | undefined;
  private isCommitting = false;
  /** Commands to receive a database that are not executed. */
  private readonly arrivals: { readonly index: number; readonly hashSeed: number }[] = [];
  /** Set while a received database waits for the current commit. */
  private afterCommit: (() => void) | undefined;
  /** The open snapshots, by their job numbers. */
  private readonly snapshots = new Map<number, PageStream>();

  constructor(
    private readonly disk: Disk,
    private readonly directory: DataDirectory,
    private readonly storage: InlineStorage,
    private readonly clock: IncarnationClock,
    private readonly random: Random,
    private readonly bug: PlantedBug | undefined,
    private readonly emit: (event: MemberEvent) => void,
  ) {}

  commit(batch: CommitBatch): void {
    const posted = this.bug === "early-page-reuse" ? { ...batch, readers: [] } : batch;
    this.isCommitting = true;
    this.clock.withinOfDisk(COMMIT_MS_MAX, () => {
      if (this.bug === "page-reused-at-once") this.reusePagesAtOnce();
      if (this.bug === "write-time-off-by-one") this.postdateNodes();
      const report = this.storage.commit(posted);
      if (this.defragmenting === undefined) this.storage.work();
      this.report({ kind: "backend-committed", report });
      this.isCommitting = false;
      this.afterCommit?.();
    });
  }

  fetch(fetch: PageFetch): void {
    const delayMs = this.random.below(4) === 0 ? SLOW_FETCH_MS_MAX : FETCH_MS_MAX;
    this.clock.withinOfDisk(delayMs, () => {
      const nodes = this.storage.read(fetch);
      this.clock.within(PAGES_MS_MAX, () => this.emit({ kind: "pages", fetch: fetch.id, nodes }));
    });
  }

  execute(command: StorageCommand): void {
    switch (command.kind) {
      case "close-file":
        return this.storage.closeFile(command.file);
      case "hash":
        return void this.clock.withinOfDisk(FETCH_MS_MAX, () => {
          const { job, root, records } = command;
          const file = this.storage.fileOf(root);
          const hashing = records ? new RecordHash(file, root, records) : new BackendHash(file, root);
          while (!hashing.run());
          this.emit({ kind: "hashed", job, hash: hashing.hash });
        });
      case "defragment":
        this.defragmenting = command.job;
        this.storage.committer.defragment();
        return this.defragmentSlice(command.job);
      case "receive-database":
        this.arrivals.push(command);
        if (this.arrivals.length === 1) this.receiveNext();
        return;
      case "open-snapshot":
        return void this.snapshots.set(command.job, this.storage.snapshot(command.root));
      case "next-chunk":
        return void this.clock.withinOfDisk(FETCH_MS_MAX, () => this.readSnapshot(command.job));
      case "end-snapshot":
        return void this.snapshots.delete(command.job);
    }
  }

  /** A simulated database is small enough for one chunk. */
  private readSnapshot(job: number): void {
    const stream = this.snapshots.get(job);
    if (stream === undefined) return;
    const bytes = stream.next(stream.bytes);
    const digest = createHash("sha256").update(bytes).digest();
    this.emit({ kind: "snapshot-chunk", job, chunk: { bytes, digest } });
  }

  /** Received databases replace the present one in order, each after the commit in flight. */
  private receiveNext(): void {
    const [next] = this.arrivals;
    if (next === undefined) return;
    const receive = () => this.receive(next.index, next.hashSeed);
    if (this.isCommitting) this.afterCommit = receive;
    else receive();
  }

  /** The power can fail between any two changes of the disk. */
  private receive(index: number, hashSeed: number): void {
    this.afterCommit = undefined;
    this.clock.within(COMMIT_MS_MAX, () => {
      removeCheckpoint(this.disk, this.directory.checkpoint);
      this.endDefragmentation("the database is closed");
      const directory = new Snapshotter(this.disk, this.directory.snap);
      const opened = this.storage.replace(directory.databasePath(index));
      directory.releaseDatabases(index);
      const keys = indexOfDatabase(this.disk, indexDemandOf(opened, hashSeed));
      this.report({ kind: "database-received", received: { index, opened, keys } });
      this.arrivals.shift();
      this.receiveNext();
    });
  }

  close(onClosed: () => void): void {
    this.clock.withinOfDisk(COMMIT_MS_MAX, () => {
      this.storage.close();
      onClosed();
    });
  }

  private defragmentSlice(job: number): void {
    this.clock.withinOfDisk(SLICE_MS_MAX, () => {
      if (this.defragmenting !== job) return;
      const end = this.storage.work();
      if (end === undefined) return this.defragmentSlice(job);
      if ("moved" in end) this.report({ kind: "moved", report: end.moved });
      this.endDefragmentation("failure" in end ? end.failure : undefined);
    });
  }

  private endDefragmentation(failure: string | undefined): void {
    const job = this.defragmenting;
    this.defragmenting = undefined;
    if (job !== undefined) this.report({ kind: "defragmented", job, failure });
  }

  private report(event: MemberEvent): void {
    this.reports.push(event);
    this.clock.within(REPORT_MS_MAX, () => this.emit(this.reports.shift()!));
  }

  /** The planted bug: pages that a commit frees are available at once. */
  private reusePagesAtOnce(): void {
    const { freeList } = this;
    freeList.freed = (_transaction, page, pages) => freeList.giveBack(page, pages);
  }

  /** The planted bug: a node counts as written by the transaction after its own. */
  private postdateNodes(): void {
    const { writeTimes } = this.freeList;
    const { of } = Object.getPrototypeOf(writeTimes) as typeof writeTimes;
    writeTimes.of = (page) => of.call(writeTimes, page) + 1;
  }

  private get freeList(): FreeListInside {
    return (this.storage.committer.database as unknown as { store: { freeList: FreeListInside } }).store
      .freeList;
  }
}
