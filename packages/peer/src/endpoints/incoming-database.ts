/**
 * Writes a leader's database to a temporary file as it arrives. It is synced chunk by chunk, so
 * that the last sync of a large file is short.
 */

import { once } from "node:events";
import { type FileHandle, open, unlink } from "node:fs/promises";
import { assert, startThread } from "@etcd-ts/base";
import { RealDisk, Snapshotter } from "@etcd-ts/storage";

const WORKER_URL = new URL("./database-check-worker.ts", import.meta.url);
const PERMISSIONS = 0o600;
const SYNC_BYTES = 32 * 1024 * 1024;

export interface KeptDatabase {
  readonly path: string;
  readonly syncMs: number;
}

export class IncomingDatabase {
  private static count = 0;
  /** Bytes that were received but not written yet. */
  waitingBytes = 0;
  private readonly name = `tmp-received-${process.pid}-${++IncomingDatabase.count}`;
  private readonly file: Promise<FileHandle>;
  private work: Promise<void> = Promise.resolve();
  /** What has arrived since the last write began. */
  private readonly chunks: Uint8Array[] = [];
  private syncing: Promise<void> = Promise.resolve();
  private unsyncedBytes = 0;
  /** Whether `keep` or `drop` was called. */
  private isEnded = false;

  constructor(private readonly directory: string) {
    this.file = open(this.path, "wx", PERMISSIONS);
    this.file.catch(() => {});
  }

  /**
   * Writes in order. `then` is called when the bytes are written or have failed; `keep` reports a
   * failure.
   */
  write(bytes: Uint8Array, then: () => void): void {
    assert(!this.isEnded, "a received database does not change after its check has begun");
    this.waitingBytes += bytes.length;
    this.chunks.push(bytes);
    if (this.chunks.length === 1)
      this.work = this.work.then(
        () => this.writeChunks(),
        (error) => {
          this.waitingBytes = this.chunks.length = 0;
          throw error;
        },
      );
    this.work.then(then, then);
  }

  private async writeChunks(): Promise<void> {
    const chunks = this.chunks.splice(0);
    const bytes = this.waitingBytes;
    try {
      const file = await this.file;
      const { bytesWritten } = await file.writev(chunks);
      if (bytesWritten < bytes) await file.writeFile(Buffer.concat(chunks).subarray(bytesWritten));
      this.unsyncedBytes += bytes;
      if (this.unsyncedBytes >= SYNC_BYTES) await this.beginSync(file);
    } finally {
      this.waitingBytes -= bytes;
    }
  }

  /** Writes go on during a sync. The next sync, or `keep`, reports its failure. */
  private async beginSync(file: FileHandle): Promise<void> {
    await this.syncing;
    this.syncing = file.datasync();
    this.syncing.catch(() => {});
    this.unsyncedBytes = 0;
  }

  /**
   * Makes the file durable, and gives it the name that belongs to the snapshot at `index`. Resolves
   * to its new path, and how long the last sync took. Rejects if it is not an intact database: once
   * raft has accepted the snapshot, the member's own database is lost.
   */
  async keep(index: number): Promise<KeptDatabase> {
    assert(!this.isEnded, "a received database is kept once, and not after it was dropped");
    this.isEnded = true;
    await this.work;
    // Later bytes would miss the sync, and raft would accept a database that a crash can cut short.
    assert(this.waitingBytes === 0, "a received database is written completely before its last sync");
    await this.syncing;
    const file = await this.file;
    const begunAtMs = performance.now();
    await file.sync();
    const syncMs = performance.now() - begunAtMs;
    await file.close();
    const [problem] = await once(startThread(WORKER_URL, { workerData: this.path }), "message");
    if (problem !== undefined) throw new Error(problem);
    const directory = new Snapshotter(new RealDisk(), this.directory);
    directory.keepDatabase(this.name, index);
    return { path: directory.databasePath(index), syncMs };
  }

  /** Deletes the file. */
  async drop(): Promise<void> {
    this.isEnded = true;
    await this.work.catch(() => {});
    const file = await this.file.catch(() => undefined);
    await file?.close().catch(() => {});
    await unlink(this.path).catch(() => {});
  }

  private get path(): string {
    return `${this.directory}/${this.name}`;
  }
}
