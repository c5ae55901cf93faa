/**
 * The event loop's side of the thread that reads the WAL for lagging followers
 * (`catch-up-worker.ts`). The thread runs only while it is needed.
 */

import type { Worker } from "node:worker_threads";
import { type CallReply, PendingCalls, startThread } from "@etcd-ts/base";
import { decodeMessage } from "@etcd-ts/proto";
import type { CatchUpRead, CatchUpResult, CatchUpSource, EntryLocation } from "./catch-up-read.ts";

export interface CatchUpRequest {
  readonly id: number;
  readonly read: CatchUpRead;
}

/** Entries cross as one encoded append, because cloning them one by one costs far more. */
export type EncodedCatchUpResult =
  | { readonly kind: "entries"; readonly append: Uint8Array; readonly end: EntryLocation }
  | Exclude<CatchUpResult, { kind: "entries" }>;

const IDLE_MS_MAX = 10_000;

export class CatchUpThread {
  private worker: Worker | undefined;
  private readonly calls = new PendingCalls();
  private readsInFlight = 0;
  private idleTimer: NodeJS.Timeout | undefined;

  constructor(private readonly source: CatchUpSource) {}

  /** Never rejects: a failure of the thread is a result too. */
  async read(read: CatchUpRead): Promise<CatchUpResult> {
    clearTimeout(this.idleTimer);
    this.readsInFlight++;
    try {
      this.worker ??= this.start();
      const { worker } = this;
      const result = await this.calls.call<EncodedCatchUpResult>((id) =>
        worker.postMessage({ id, read } satisfies CatchUpRequest),
      );
      if (result.kind !== "entries") return result;
      const { buffer, byteOffset, length } = result.append;
      const { logTerm, entries } = decodeMessage(Buffer.from(buffer, byteOffset, length));
      return { kind: "entries", term: logTerm, entries, end: result.end };
    } catch (error) {
      return { kind: "failed", reason: (error as Error).message };
    } finally {
      this.readsInFlight--;
      if (this.readsInFlight === 0) this.idleTimer = setTimeout(() => this.close(), IDLE_MS_MAX).unref();
    }
  }

  /** Reads in flight fail. A later read starts another thread. */
  close(reason = new Error("the thread that reads the WAL has ended")): void {
    void this.worker?.terminate();
    this.worker = undefined;
    this.calls.rejectAll(reason);
  }

  private start(): Worker {
    const options = { name: "catch-up", workerData: this.source };
    const worker = startThread(new URL("./catch-up-worker.ts", import.meta.url), options);
    const onEnd = (reason?: Error) => {
      if (this.worker === worker) this.close(reason);
    };
    worker.on("message", (reply: CallReply) => this.calls.settle(reply));
    worker.on("error", onEnd);
    worker.on("exit", () => onEnd());
    return worker;
  }
}
