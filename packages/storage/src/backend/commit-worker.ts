/**
 * The commit thread: passes messages to a `Committer`. While no batch waits, it searches for free
 * pages or defragments, a slice at a time. A failure is reported once and ends the thread; nothing
 * is retried.
 */

import { parentPort, workerData } from "node:worker_threads";
import { RealDisk } from "../disk/real-disk.ts";
import { retryFor } from "../lock/real-retry.ts";
import type { CommitReply, CommitRequest, CommitWorkerData } from "./commit-thread.ts";
import { Committer } from "./committer.ts";
import { describeFailure } from "./storage-failure.ts";

const port = parentPort!;
const { path, sync, defragmentBytesMin, received, file } = workerData as CommitWorkerData;
/**
 * A defragmentation pauses after each slice for as long as the slice took, up to this limit: disk
 * and processor have more urgent work.
 */
const PAUSE_MS_MAX = 50;

const nowMs = () => performance.now();

function post(reply: CommitReply): void {
  port.postMessage(reply);
}

/** Waits while another process has the file locked. */
function open(): Committer {
  const shouldRetry = retryFor(Number.POSITIVE_INFINITY);
  const disk = new RealDisk();
  for (let tries = 0; ; tries++) {
    const isFirst = tries === 0;
    const options = { sync, defragmentBytesMin, received: isFirst ? received : undefined, file, nowMs };
    const committer = Committer.open(disk, path, options);
    if (committer !== undefined) return committer;
    if (isFirst) post({ kind: "waiting" });
    shouldRetry();
  }
}

function guarded(work: () => void): void {
  try {
    work();
  } catch (error) {
    post({ kind: "failed", failure: describeFailure(error) });
    port.close();
  }
}

function serve(committer: Committer): void {
  // The search for free pages starts after the first commit: during a start, other work needs
  // processor and disk.
  let working = false;
  let closed = false;
  const work = () =>
    guarded(() => {
      if (closed) return;
      const beganAtMs = performance.now();
      working = committer.work();
      const end = committer.takeDefragmentationEnd();
      if (end !== undefined) post({ kind: "defragmented", end });
      if (!working) return;
      if (committer.isCopying) setTimeout(work, Math.min(performance.now() - beganAtMs, PAUSE_MS_MAX));
      else setImmediate(work);
    });
  port.on("message", (request: CommitRequest) =>
    guarded(() => {
      if (request.kind === "commit") {
        const report = committer.commit(request.batch);
        const transfer = report.branches.map(({ bytes }) => bytes.buffer as ArrayBuffer);
        port.postMessage({ kind: "batch-committed", report } satisfies CommitReply, transfer);
        if (!working) setImmediate(work);
        working = true;
      } else if (request.kind === "defragment") {
        committer.defragment();
        if (!working) setImmediate(work);
        working = true;
      } else if (request.kind === "scan") {
        post({ kind: "scanned", next: committer.scan(request.from, request.bytes) });
      } else {
        closed = true;
        committer.close();
        post({ kind: "closed" });
        port.close();
      }
    }),
  );
}

guarded(() => {
  const committer = open();
  post({ kind: "opened", opened: committer.opened });
  serve(committer);
});
