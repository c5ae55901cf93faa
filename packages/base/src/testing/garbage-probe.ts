/** A thread that notes each amount of garbage, and reports whether a collection followed. */
import { parentPort, workerData } from "node:worker_threads";
import { noteGarbage } from "../real-garbage.ts";

const collected = [];
for (const bytes of workerData) {
  const object = new WeakRef({});
  await new Promise(setImmediate);
  noteGarbage(bytes);
  collected.push(object.deref() === undefined);
}
parentPort!.postMessage(collected);
