/**
 * The reader thread: passes messages to `ReaderWork`. Fetches are served between the slices of long
 * jobs. A failure is reported once and ends the thread.
 */

import { parentPort, workerData } from "node:worker_threads";
import { RealDisk } from "../disk/real-disk.ts";
import type { ReaderThreadReply, ReaderThreadRequest, ReaderWorkerData } from "./reader-thread.ts";
import { ReaderWork } from "./reader-work.ts";
import { describeFailure } from "./storage-failure.ts";

const port = parentPort!;
const { path, pageBytes } = workerData as ReaderWorkerData;
/**
 * While fetches arrive, the member is busy, and needs the processor and the disk for its clients.
 * A long job then pauses after each slice for as long as the slice took, up to this limit.
 */
const PAUSE_MS_MAX = 50;
const BUSY_FOR_MS = 100;
let scheduled = false;
let isClosed = false;
let fetchedAtMs = Number.NEGATIVE_INFINITY;

function post(reply: ReaderThreadReply, transfer: readonly ArrayBuffer[]): void {
  port.postMessage(reply, transfer);
}

function guarded(task: () => void): void {
  try {
    task();
  } catch (error) {
    post({ kind: "failed", failure: describeFailure(error) }, []);
    port.close();
  }
}

guarded(() => {
  const reader = new ReaderWork(new RealDisk(), path, pageBytes, post);
  post({ kind: "opened" }, []);
  const slice = () =>
    guarded(() => {
      if (isClosed) return;
      const beganAtMs = performance.now();
      scheduled = reader.work();
      if (!scheduled) return;
      if (beganAtMs - fetchedAtMs > BUSY_FOR_MS) setImmediate(slice);
      else setTimeout(slice, Math.min(performance.now() - beganAtMs, PAUSE_MS_MAX));
    });
  port.on("message", (request: ReaderThreadRequest) =>
    guarded(() => {
      if (request.kind === "close") {
        isClosed = true;
        reader.close();
        post({ kind: "closed" }, []);
        port.close();
        return;
      }
      if (request.kind === "fetch") fetchedAtMs = performance.now();
      reader.handle(request);
      if (!scheduled) setImmediate(slice);
      scheduled = true;
    }),
  );
});
