/**
 * The loop's side of the commit thread (`commit-worker.ts`): posts batches and passes on reports.
 * The thread is the only writer of the database, and does nothing that can take unlimited time.
 */

import type { Worker } from "node:worker_threads";
import { assert, startThread } from "@etcd-ts/base";
import type { ScanPosition } from "../bbolt/index.ts";
import type { CommitBatch, CommitReport, MoveReport } from "./backend-types.ts";
import type { DefragmentationEnd, OpenedDatabase } from "./committer.ts";
import { failureError, type StorageFailure } from "./storage-failure.ts";

export interface CommitWorkerData {
  readonly path: string;
  readonly sync: boolean;
  readonly defragmentBytesMin: number;
  readonly received: string | undefined;
  readonly file: number;
}

export type CommitRequest =
  | { readonly kind: "commit"; readonly batch: CommitBatch }
  | { readonly kind: "defragment" }
  | { readonly kind: "scan"; readonly from: ScanPosition; readonly bytes: number }
  | { readonly kind: "close" };

export type CommitReply =
  | { readonly kind: "waiting" }
  | { readonly kind: "opened"; readonly opened: OpenedDatabase }
  | { readonly kind: "batch-committed"; readonly report: CommitReport }
  | { readonly kind: "defragmented"; readonly end: DefragmentationEnd }
  | { readonly kind: "scanned"; readonly next: ScanPosition | undefined }
  | { readonly kind: "closed" }
  | { readonly kind: "failed"; readonly failure: StorageFailure };

export interface CommitThreadOptions {
  /** The database file. It is created if it is missing; its directory must exist. */
  readonly path: string;
  /** If false, commits do not wait for the disk (`--unsafe-no-fsync`). */
  readonly sync: boolean;
  /** See `CommitterOptions`. */
  readonly received?: string | undefined;
  /** Number of the file, above those of all earlier files of the database. Default: 1. */
  readonly file?: number;
  /** Called when another process has the file locked. Opening waits until it is free. */
  readonly onWait?: () => void;
  /** Defragments first if at least this many bytes of pages are free. 0: never. */
  readonly defragmentBytesMin?: number;
  readonly workerUrl?: URL;
}

export interface CommitThreadListener {
  onCommitted(report: CommitReport): void;
  /** Called when a defragmented file has replaced the old one. */
  onMoved(report: MoveReport): void;
  /** Called when the thread has failed. The member cannot continue. */
  onFailure(error: Error): void;
}

export class CommitThread {
  private closing: (() => void) | undefined;
  private onDefragmented: ((failure: string | undefined) => void) | undefined;
  private onScanned: ((next: ScanPosition | undefined) => void) | undefined;
  private ended = false;

  /** Opens the database on a new thread. Rejects if it is damaged; nothing was written then. */
  static open(options: CommitThreadOptions, listener: CommitThreadListener): Promise<CommitThread> {
    const { path, sync, defragmentBytesMin = 0, received, file = 1 } = options;
    const data: CommitWorkerData = { path, sync, defragmentBytesMin, received, file };
    const url = options.workerUrl ?? new URL("./commit-worker.ts", import.meta.url);
    const worker = startThread(url, { workerData: data });
    return new Promise((resolve, reject) => {
      worker.once("error", reject);
      const onReply = (reply: CommitReply) => {
        if (reply.kind === "waiting") {
          options.onWait?.();
          return;
        }
        worker.off("error", reject).off("message", onReply);
        if (reply.kind === "opened") resolve(new CommitThread(worker, reply.opened, listener));
        else if (reply.kind === "failed") reject(failureError(reply.failure));
      };
      worker.on("message", onReply);
    });
  }

  private constructor(
    private readonly worker: Worker,
    readonly opened: OpenedDatabase,
    private readonly listener: CommitThreadListener,
  ) {
    worker.on("message", (reply: CommitReply) => this.onReply(reply));
    worker.on("error", (error) => this.fail(error));
    worker.on("exit", () => this.fail(new Error("the commit thread has ended")));
  }

  commit(batch: CommitBatch): void {
    assert(this.closing === undefined, "a batch after the close");
    this.post({ kind: "commit", batch });
  }

  /**
   * Defragments between batches. Resolves with the reason if there is no new file. Only one at a
   * time.
   */
  defragment(): Promise<string | undefined> {
    assert(this.onDefragmented === undefined, "one defragmentation at a time");
    return new Promise((resolve) => {
      this.onDefragmented = resolve;
      this.post({ kind: "defragment" });
    });
  }

  /**
   * Runs one step of a checksum scan between batches. Resolves with the position for the next step,
   * or undefined at the end. Only one at a time. Damage is reported to the listener.
   */
  scan(from: ScanPosition, bytes: number): Promise<ScanPosition | undefined> {
    if (this.closing !== undefined) return Promise.resolve(from);
    return new Promise((resolve) => {
      this.onScanned = resolve;
      this.post({ kind: "scan", from, bytes });
    });
  }

  /**
   * Resolves when all batches are committed and the file is closed. Abandons a running
   * defragmentation.
   */
  close(): Promise<void> {
    return new Promise((resolve) => {
      this.closing = () => {
        this.onDefragmented?.("the database is closed");
        resolve();
      };
      if (this.ended) resolve();
      else this.post({ kind: "close" });
    });
  }

  private post(request: CommitRequest): void {
    this.worker.postMessage(request);
  }

  private onReply(reply: CommitReply): void {
    if (reply.kind === "batch-committed") this.listener.onCommitted(reply.report);
    else if (reply.kind === "defragmented") this.endDefragmentation(reply.end);
    else if (reply.kind === "scanned") this.onScanned?.(reply.next);
    else if (reply.kind === "failed") this.fail(failureError(reply.failure));
    else if (reply.kind === "closed") {
      this.ended = true;
      this.closing?.();
    }
  }

  private endDefragmentation(end: DefragmentationEnd): void {
    const resolve = this.onDefragmented;
    this.onDefragmented = undefined;
    if ("moved" in end) this.listener.onMoved(end.moved);
    resolve?.("failure" in end ? end.failure : undefined);
  }

  private fail(error: Error): void {
    if (this.ended) return;
    this.ended = true;
    this.listener.onFailure(error);
    this.closing?.();
  }
}
