/**
 * The loop's side of the reader thread (`reader-worker.ts`): page fetches for the cache, the load
 * at a start, hashes and snapshots. All of them read committed pages. The caller waits for the
 * commit that a job needs, and keeps its root pinned until the job has ended.
 */

import type { Worker } from "node:worker_threads";
import { PendingCalls, startThread, toError } from "@etcd-ts/base";
import type { CommittedRoot, PageFetch, PageNode } from "./backend-types.ts";
import type { RecordHashOptions } from "./database-hash.ts";
import { unpackNodes } from "./node-file.ts";
import type { ReaderReply, ReaderRequest } from "./reader-work.ts";
import { RecordChunk } from "./record-chunk.ts";
import { failureError, type StorageFailure } from "./storage-failure.ts";

export interface ReaderWorkerData {
  readonly path: string;
  readonly pageBytes: number;
}

export type ReaderThreadRequest = ReaderRequest | { readonly kind: "close" };
export type ReaderThreadReply =
  | ReaderReply
  /** The first file is open. */
  | { readonly kind: "opened" }
  | { readonly kind: "closed" }
  | { readonly kind: "failed"; readonly failure: StorageFailure };

export interface ReaderThreadListener {
  onPages(fetch: number, nodes: readonly PageNode[]): void;
  /** Called when the thread has failed. The member cannot continue. */
  onFailure(error: Error): void;
}

/**
 * Visits a chunk, which is valid until the call returns, or until the returned promise resolves.
 * Resolve to false to stop.
 */
export type VisitChunk = ((chunk: RecordChunk) => void) | ((chunk: RecordChunk) => Promise<boolean>);

export interface SnapshotChunk {
  readonly bytes: Uint8Array;
  /** SHA-256 of all chunks. Only set in the last one. */
  readonly digest: Uint8Array | undefined;
}

/**
 * A snapshot that is being read. The consumer requests one chunk at a time, so a slow one only
 * costs the memory of one chunk.
 */
export interface SnapshotReading {
  /** Size of all chunks together. */
  readonly bytes: number;
  next(bytesMax: number): Promise<SnapshotChunk>;
  /** Ends the snapshot, complete or not. Afterwards the root can be released. */
  end(): void;
}

/** Number of the file that the thread opens by itself. */
const FIRST_FILE = 1;

export class ReaderThread {
  /** Number of fetches so far. Background work gives way while it rises. */
  fetches = 0;
  private worker: Worker | undefined;
  /** The requests that were made while the first thread starts. */
  private unread: ReaderThreadRequest[] | undefined = [];
  private readonly path: string;
  /** Each file has its own page size, because a received database can have another one. */
  private readonly pageBytes: Map<number, number>;
  private readonly listener: ReaderThreadListener;
  private readonly jobs = new PendingCalls();
  private onChunk: VisitChunk | undefined;
  private onLoaded: (() => void) | undefined;
  private closing: (() => void) | undefined;
  private ended: Error | undefined;
  private onOpened: (() => void) | undefined;
  /** Resolves when the present file is open. Wait for it before you replace the file. */
  readonly opened = new Promise<void>((resolve) => {
    this.onOpened = resolve;
  });

  constructor(path: string, pageBytes: number, listener: ReaderThreadListener) {
    this.path = path;
    this.pageBytes = new Map([[FIRST_FILE, pageBytes]]);
    this.listener = listener;
  }

  /**
   * Starts the thread. This happens at the first request, since a start has other work for the
   * processor.
   */
  begin(): void {
    if (this.worker !== undefined || this.ended !== undefined) return;
    const data: ReaderWorkerData = { path: this.path, pageBytes: this.pageBytes.get(FIRST_FILE)! };
    this.worker = startThread(new URL("./reader-worker.ts", import.meta.url), { workerData: data });
    this.worker.on("message", (reply: ReaderThreadReply) => this.onReply(reply));
    this.worker.on("error", (error) => this.onError(toError(error)));
    this.worker.on("exit", () => this.fail(new Error("the reader thread has ended")));
  }

  /** Node fails a thread's start if the working directory is removed during it. Retries once. */
  private onError(error: NodeJS.ErrnoException): void {
    const { unread } = this;
    if (unread === undefined || error.syscall !== "uv_cwd") return this.fail(error);
    this.unread = undefined;
    this.worker!.removeAllListeners("exit");
    this.worker = undefined;
    this.begin();
    for (const request of unread) this.post(request);
  }

  fetch(fetch: PageFetch): void {
    this.fetches++;
    this.post({ kind: "fetch", fetch });
  }

  /**
   * Reads bucket `key` from beginning to end, or as long as chunks are wanted. Only one load at a
   * time.
   */
  load(root: CommittedRoot, onChunk: VisitChunk): Promise<void> {
    return new Promise((resolve) => {
      this.onChunk = onChunk;
      this.onLoaded = resolve;
      this.post({ kind: "load", root: plain(root) });
    });
  }

  /** The hash over all buckets. */
  async hash(root: CommittedRoot): Promise<number> {
    return hashOf(await this.send((job) => ({ kind: "hash", job, root: plain(root) })));
  }

  /** The hash over the records up to a revision (HashKV). */
  async hashRecords(root: CommittedRoot, options: RecordHashOptions): Promise<number> {
    return hashOf(await this.send((job) => ({ kind: "hash-records", job, root: plain(root), options })));
  }

  snapshot(root: CommittedRoot, { omitsDigest = false } = {}): SnapshotReading {
    const job = this.jobs.nextId();
    this.post({ kind: "snapshot", job, root: plain(root), omitsDigest });
    return {
      bytes: root.highWaterMark * this.pageBytes.get(root.file)!,
      next: async (bytesMax) =>
        chunkOf(await this.send(() => ({ kind: "next-snapshot-chunk", job, bytesMax }), job)),
      end: () => this.post({ kind: "end-snapshot", job }),
    };
  }

  /**
   * Opens the new file of the database, whose number comes from the move. Resolves when it is open.
   */
  async openFile(file: number, pageBytes: number): Promise<void> {
    this.pageBytes.set(file, pageBytes);
    await this.send((job) => ({ kind: "open-file", job, file, pageBytes }));
  }

  /** Closes a file that nothing reads any more. */
  closeFile(file: number): void {
    this.pageBytes.delete(file);
    this.post({ kind: "close-file", file });
  }

  close(): Promise<void> {
    return new Promise((resolve) => {
      this.closing = resolve;
      if (this.worker === undefined) {
        this.ended ??= new Error("the reader thread is closed");
        this.onOpened?.();
      }
      if (this.ended !== undefined) resolve();
      else this.post({ kind: "close" });
    });
  }

  private post(request: ReaderThreadRequest): void {
    this.begin();
    this.unread?.push(request);
    this.worker?.postMessage(request);
  }

  private send(request: (job: number) => ReaderRequest, job?: number): Promise<ReaderReply> {
    if (this.ended !== undefined) return Promise.reject(this.ended);
    return this.jobs.call((id) => this.post(request(id)), job);
  }

  private onReply(reply: ReaderThreadReply): void {
    switch (reply.kind) {
      case "opened":
        this.unread = undefined;
        this.onOpened?.();
        return;
      case "pages":
        this.listener.onPages(reply.fetch, unpackNodes(reply.nodes));
        return;
      case "chunk":
        this.visitChunk(reply.memory);
        return;
      case "loaded":
        this.onLoaded?.();
        return;
      case "hashed":
      case "file-opened":
      case "snapshot-chunk":
        this.jobs.settle({ id: reply.job, value: reply });
        return;
      case "closed":
        this.ended = new Error("the reader thread is closed");
        this.closing?.();
        return;
      case "failed":
        this.fail(failureError(reply.failure));
    }
  }

  private visitChunk(memory: SharedArrayBuffer): void {
    const visited = this.onChunk?.(new RecordChunk(memory));
    const giveBack = (isMoreWanted: boolean) => {
      if (isMoreWanted) this.post({ kind: "chunk-back", memory });
      else this.endLoad();
    };
    if (!(visited instanceof Promise)) giveBack(true);
    else visited.then(giveBack);
  }

  /** Ignores the remaining chunks. */
  private endLoad(): void {
    if (this.onChunk === undefined) return;
    this.onChunk = undefined;
    this.post({ kind: "end-load" });
  }

  private fail(error: Error): void {
    if (this.ended !== undefined) return;
    this.ended = error;
    this.jobs.rejectAll(error);
    this.onOpened?.();
    this.listener.onFailure(error);
    this.closing?.();
  }
}

/** The fields of a root that the thread needs. */
function plain({ file, transaction, root, highWaterMark }: CommittedRoot): CommittedRoot {
  return { file, transaction, root, highWaterMark };
}

function hashOf(reply: ReaderReply): number {
  if (reply.kind !== "hashed") throw new Error("the reader thread sent an unexpected reply");
  return reply.hash;
}

function chunkOf(reply: ReaderReply): SnapshotChunk {
  if (reply.kind !== "snapshot-chunk") throw new Error("the reader thread sent an unexpected reply");
  return reply;
}
