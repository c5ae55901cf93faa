/**
 * The checkpoint thread: reads one checkpoint at the start, or writes one, and then ends.
 * Checkpoints are optional, so a failure is only reported, with its reason.
 */

import { parentPort, workerData } from "node:worker_threads";
import { errorMessage } from "@etcd-ts/base";
import { RealDisk } from "@etcd-ts/storage";
import type { CheckpointReply, CheckpointRequest, CheckpointWorkerData } from "./checkpoint-thread.ts";
import { CheckpointReading, CheckpointWriting, indexOfDatabase } from "./checkpoint-work.ts";
import { partsMemory } from "./parts-memory.ts";

const port = parentPort!;
const disk = new RealDisk();
const task = workerData as CheckpointWorkerData;

function say(reply: CheckpointReply, transfer: readonly ArrayBuffer[] = []): void {
  port.postMessage(reply, transfer);
}

/**
 * Catches an error, which is reported when the result is asked for. Nothing more is done
 * afterwards.
 */
function guarded(work: () => void): void {
  try {
    work();
  } catch (error) {
    say({ kind: "failed", reason: errorMessage(error) });
    port.close();
  }
}

function read({ path, shape }: Extract<CheckpointWorkerData, { readonly kind: "read" }>): void {
  const reading = new CheckpointReading(disk, path, shape);
  port.on("message", (request: CheckpointRequest) =>
    guarded(() => {
      if (request.kind === "complete") {
        const ready = reading.complete(disk, request.demand);
        say({ kind: "ready", ready }, partsMemory(ready.parts));
      }
      port.close();
    }),
  );
}

function write({ path, syncs }: Extract<CheckpointWorkerData, { readonly kind: "write" }>): void {
  const writing = new CheckpointWriting(disk, path, syncs);
  port.on("message", (request: CheckpointRequest) =>
    guarded(() => {
      switch (request.kind) {
        case "block":
          writing.add(request.block);
          say({ kind: "written" });
          return;
        case "finish":
          writing.finish(request.revision, request.database);
          say({ kind: "ended", isSaved: true });
          break;
        default:
          writing.abandon();
          say({ kind: "ended", isSaved: false });
      }
      port.close();
    }),
  );
}

function make({ demand }: Extract<CheckpointWorkerData, { readonly kind: "make" }>): void {
  const keys = indexOfDatabase(disk, demand);
  say({ kind: "made", keys }, partsMemory(keys.parts));
  port.close();
}

guarded(() => {
  switch (task.kind) {
    case "read":
      return read(task);
    case "write":
      return write(task);
    case "make":
      return make(task);
  }
});
