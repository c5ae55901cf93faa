/**
 * The two threads of the database. Batches go to the one that commits, and page fetches to the one
 * that reads. Their reports are passed to the listener as events of the member. A failure is fatal,
 * and reported once.
 */

import type { MemberEvent } from "@etcd-ts/server";
import {
  type CommitBatch,
  CommitThread,
  type CommitThreadListener,
  type MoveReport,
  NodeFile,
  type OpenedDatabase,
  type PageFetch,
  ReaderThread,
  RealDisk,
  type RecordChunk,
  RecordLoader,
  type ScanPosition,
} from "@etcd-ts/storage";

/** Reading a smaller database takes less time than starting the reader thread. */
const INLINE_LOAD_BYTES_MAX = 32 * 1024 * 1024;

export interface DatabaseListener {
  emit(event: MemberEvent): void;
  /** The database cannot continue. The message is for the operator. */
  onFailure(error: Error): void;
}

export interface DatabaseOptions {
  readonly path: string;
  /** Commits wait for the disk, except with `--unsafe-no-fsync`. */
  readonly sync: boolean;
  /** Called when another process has the file locked. Opening waits until it is free. */
  readonly onWait: () => void;
  /** `--bootstrap-defrag-threshold-megabytes`. 0: never. */
  readonly defragmentBytesMin: number;
  /** Path of a received database that must replace the current one first. */
  readonly received?: string | undefined;
}

export class DatabaseThreads {
  readonly opened: OpenedDatabase;
  /** Number of the newest file of the database. */
  private file: number;
  /** Settles when the reader thread has opened the newest file. */
  private following: Promise<void> = Promise.resolve();

  static async open(options: DatabaseOptions, listener: DatabaseListener): Promise<DatabaseThreads> {
    let threads: DatabaseThreads | undefined;
    const commits: CommitThreadListener = {
      onCommitted: (report) => listener.emit({ kind: "backend-committed", report }),
      onMoved: (report) => {
        threads!.followTo(report);
        listener.emit({ kind: "moved", report });
      },
      onFailure: (error) => listener.onFailure(error),
    };
    const writer = await CommitThread.open(options, commits);
    const reader = new ReaderThread(options.path, writer.opened.pageBytes, {
      onPages: (fetch, nodes) => listener.emit({ kind: "pages", fetch, nodes }),
      onFailure: (error) => listener.onFailure(error),
    });
    threads = new DatabaseThreads(options, commits, writer, reader);
    return threads;
  }

  private constructor(
    private readonly options: DatabaseOptions,
    private readonly listener: CommitThreadListener,
    private writer: CommitThread,
    readonly reader: ReaderThread,
  ) {
    this.file = writer.opened.file;
    this.opened = writer.opened;
  }

  /** Returns the page size of the current file. A received database can have another one. */
  get pageBytes(): number {
    return this.writer.opened.pageBytes;
  }

  /** Visits all records at a start. */
  async load(onChunk: (chunk: RecordChunk) => void): Promise<void> {
    const { opened, pageBytes } = this;
    if (opened.size > INLINE_LOAD_BYTES_MAX) return await this.reader.load(opened, onChunk);
    const file = new NodeFile(new RealDisk().open(opened.path, "read"), pageBytes);
    try {
      for (const chunk of new RecordLoader(file, opened).chunks()) onChunk(chunk);
    } finally {
      file.close();
    }
  }

  commit(batch: CommitBatch): void {
    this.writer.commit(batch);
  }

  fetch(fetch: PageFetch): void {
    this.reader.fetch(fetch);
  }

  /**
   * Resolves with undefined, or with the reason if it failed. The next one may begin after that.
   */
  async defragment(): Promise<string | undefined> {
    this.reader.begin();
    await this.reader.opened;
    const failure = await this.writer.defragment();
    await this.following;
    return failure;
  }

  /** One step of a checksum scan. Resolves with the position of the next, or undefined. */
  scan(from: ScanPosition, bytes: number): Promise<ScanPosition | undefined> {
    return this.writer.scan(from, bytes);
  }

  /** Replaces the current database with a received one. Reads of the old one can continue. */
  async replace(received: string): Promise<OpenedDatabase> {
    this.reader.begin();
    await Promise.all([this.reader.opened, this.writer.close()]);
    await this.following;
    const options = { ...this.options, defragmentBytesMin: 0, received, file: this.file + 1 };
    this.writer = await CommitThread.open(options, this.listener);
    const { opened } = this.writer;
    this.file = opened.file;
    await this.reader.openFile(opened.file, opened.pageBytes);
    return opened;
  }

  private followTo(report: MoveReport): void {
    this.file = report.file;
    this.following = this.reader.openFile(report.file, this.pageBytes);
  }

  /** Finishes all posted work, then closes. */
  async close(): Promise<void> {
    await Promise.all([this.writer.close(), this.reader.close()]);
  }
}
