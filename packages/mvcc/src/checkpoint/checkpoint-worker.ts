/**
 * The checkpoint thread: reads one checkpoint at the start, or writes one, and then ends.
 * Checkpoints are optional, so a failure is only reported, with its reason.
 */

import { parentPort, workerData } from "node:worker_threads";
import { errorMessage } from "@etcd-ts/base";
import { RealDisk } from "@etcd-ts/storage";
import type { IndexParts } from "../index/key-index.ts";
import type { CheckpointReply, CheckpointRequest, CheckpointWorkerData } from "./checkpoint-thread.ts";
import { CheckpointReading, CheckpointWriting, indexOfDatabase } from "./checkpoint-work.ts";

/** The memory blocks of a detached index, for transfer to another thread. */
function partsMemory({ arena, slots, tree, hash, history, generations }: IndexParts): ArrayBuffer[] {
  const memory: ArrayBuffer[] = [
    ...slots.chunks,
    ...tree.leaves.chunks,
    ...tree.branches.chunks,
    hash.directory.buffer,
  ];
  for (const { slabs } of [arena, tree.separators, history.arena])
    for (const slab of slabs) memory.push(slab.memory);
  for (const { words } of hash.segments) memory.push(words.buffer);
  for (const { chunks } of history.long.values()) for (const chunk of chunks) memory.push(chunk.buffer);
  for (const revisions of generations.revisions) memory.push(revisions.buffer);
  for (const entries of generations.slots) memory.push(entries.buffer);
  return memory;
}

const port = parentPort!;
const disk = new RealDisk();
const task = workerData as CheckpointWorkerData;

function post(reply: CheckpointReply, transfer: readonly ArrayBuffer[] = []): void {
  port.postMessage(reply, transfer);
}

/**
 * Catches an error, which is reported when the result is requested. Nothing more is done
 * afterwards.
 */
function guarded(work: () => void): void {
  try {
    work();
  } catch (error) {
    post({ kind: "failed", reason: errorMessage(error) });
    port.close();
  }
}

function read({ path, shape }: Extract<CheckpointWorkerData, { readonly kind: "read" }>): void {
  const reading = new CheckpointReading(disk, path, shape);
  port.on("message", (request: CheckpointRequest) =>
    guarded(() => {
      if (request.kind === "complete") {
        const ready = reading.complete(disk, request.demand);
        post({ kind: "ready", ready }, partsMemory(ready.parts));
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
          post({ kind: "written" });
          return;
        case "finish":
          writing.finish(request.revision, request.database);
          post({ kind: "ended", isSaved: true });
          break;
        default:
          writing.abandon();
          post({ kind: "ended", isSaved: false });
      }
      port.close();
    }),
  );
}

function make({ demand }: Extract<CheckpointWorkerData, { readonly kind: "make" }>): void {
  const keys = indexOfDatabase(disk, demand);
  post({ kind: "made", keys }, partsMemory(keys.parts));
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
