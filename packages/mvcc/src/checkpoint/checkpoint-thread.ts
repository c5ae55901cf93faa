/**
 * The event loop's side of the checkpoint thread (`checkpoint-worker.ts`). Each thread reads or
 * writes one checkpoint.
 */

import type { Worker } from "node:worker_threads";
import { startThread } from "@etcd-ts/base";
import type { ReadyIndex } from "../restore/restoration.ts";
import type { Block } from "./checkpoint-format.ts";
import type {
  CheckpointRequirements,
  CommittedDatabase,
  IndexRequirements,
  IndexShape,
  ReadCheckpoint,
} from "./checkpoint-work.ts";

export type CheckpointWorkerData =
  | { readonly kind: "read"; readonly path: string; readonly shape: IndexShape }
  | { readonly kind: "write"; readonly path: string; readonly syncs: boolean }
  /** Builds the index of a database without a checkpoint. */
  | { readonly kind: "make"; readonly demand: IndexRequirements };

export type CheckpointRequest =
  | { readonly kind: "complete"; readonly demand: CheckpointRequirements }
  | { readonly kind: "block"; readonly block: Block }
  | { readonly kind: "finish"; readonly revision: number; readonly database: CommittedDatabase }
  /** The result is no longer needed. */
  | { readonly kind: "abandon" };

export type CheckpointReply =
  | { readonly kind: "ready"; readonly ready: ReadCheckpoint }
  | { readonly kind: "made"; readonly keys: ReadyIndex }
  | { readonly kind: "written" }
  /** The checkpoint was saved, or abandoned as requested. */
  | { readonly kind: "ended"; readonly isSaved: boolean }
  | { readonly kind: "failed"; readonly reason: string };

/** The index, or the reason why there is none. */
export type CheckpointOutcome =
  | { readonly ready: ReadCheckpoint; readonly reason: undefined }
  | { readonly ready: undefined; readonly reason: string };

const WORKER_URL = new URL("./checkpoint-worker.ts", import.meta.url);

/**
 * Starts to read the file at once. What it must match in the database is passed later, to
 * `complete`.
 */
export class CheckpointReader {
  private readonly worker: Worker;
  private readonly outcome: Promise<CheckpointOutcome>;

  constructor(path: string, shape: IndexShape) {
    const workerData: CheckpointWorkerData = { kind: "read", path, shape };
    this.worker = startThread(WORKER_URL, { workerData });
    this.outcome = new Promise((resolve) => {
      const fail = (reason: string) => resolve({ ready: undefined, reason });
      this.worker.on("message", (reply: CheckpointReply) => {
        if (reply.kind === "ready") resolve({ ready: reply.ready, reason: undefined });
        else fail(reply.kind === "failed" ? reply.reason : "its thread sent an unexpected reply");
      });
      this.worker.on("error", (error) => fail(error.message));
      this.worker.on("exit", () => fail("its thread has ended"));
    });
  }

  complete(demand: CheckpointRequirements): Promise<CheckpointOutcome> {
    this.worker.postMessage({ kind: "complete", demand } satisfies CheckpointRequest);
    return this.outcome;
  }

  abandon(): void {
    this.worker.postMessage({ kind: "abandon" } satisfies CheckpointRequest);
  }
}

/** Builds the index of a database on a separate thread. Rejects if the database is damaged. */
export function makeIndex(demand: IndexRequirements): Promise<ReadyIndex> {
  const workerData: CheckpointWorkerData = { kind: "make", demand };
  const worker = startThread(WORKER_URL, { workerData });
  return new Promise((resolve, reject) => {
    worker.on("message", (reply: CheckpointReply) => {
      if (reply.kind === "made") resolve(reply.keys);
      else reject(new Error(reply.kind === "failed" ? reply.reason : "its thread sent an unexpected reply"));
    });
    worker.on("error", reject);
    worker.on("exit", () => reject(new Error("its thread has ended")));
  });
}

export interface CheckpointWriterListener {
  /** Called when one more block is written. */
  onWritten(): void;
  /** Called when the checkpoint is durable. */
  onSaved(): void;
  /**
   * Called when there will be no checkpoint. `failure` is the reason, or undefined if it was
   * abandoned as requested.
   */
  onLost(failure: string | undefined): void;
}

export class CheckpointWriter {
  private readonly worker: Worker;
  private ended = false;

  constructor(path: string, syncs: boolean, listener: CheckpointWriterListener) {
    const workerData: CheckpointWorkerData = { kind: "write", path, syncs };
    this.worker = startThread(WORKER_URL, { workerData });
    const lose = (failure: string | undefined) => {
      if (this.ended) return;
      this.ended = true;
      listener.onLost(failure);
    };
    this.worker.on("message", (reply: CheckpointReply) => {
      if (reply.kind === "written") listener.onWritten();
      else if (reply.kind !== "ended" || !reply.isSaved)
        lose(reply.kind === "failed" ? reply.reason : undefined);
      else {
        this.ended = true;
        listener.onSaved();
      }
    });
    this.worker.on("error", (error) => lose(error.message));
    this.worker.on("exit", () => lose("its thread has ended"));
  }

  /**
   * Copies the block. Do not transfer its ArrayBuffer: the first transfer from a thread makes V8
   * discard all compiled code that reads bytes, and the server runs at a fifth of its speed for
   * seconds.
   */
  add(block: Block): void {
    this.worker.postMessage({ kind: "block", block } satisfies CheckpointRequest);
  }

  finish(revision: number, database: CommittedDatabase): void {
    this.worker.postMessage({ kind: "finish", revision, database } satisfies CheckpointRequest);
  }

  /** Abandons a checkpoint that has not been finished. */
  abandon(): void {
    this.worker.postMessage({ kind: "abandon" } satisfies CheckpointRequest);
  }
}
