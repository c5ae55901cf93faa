import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";
import { closeNativeGate, createNativeGate, selectNativeGate } from "./real-native-gate.ts";
import {
  closeDescriptorTable,
  closeSharedDescriptor,
  createDescriptorTable,
  selectDescriptorTable,
  shareDescriptor,
} from "./real-shared-descriptors.ts";
import { standalone } from "./testing/standalone.ts";

if (isMainThread) {
  test("a thread that is terminated amid system calls neither aborts nor leaks", async () => {
    const program = await standalone(import.meta.url);
    const counts = new Set<number>();
    for (let round = 0; round < 20; round++) {
      const [gate, table] = [createNativeGate(), createDescriptorTable()];
      const worker = new Worker(program, { execArgv: [], workerData: { gate, table, round } });
      await once(worker, "message");
      closeNativeGate(gate);
      await worker.terminate();
      closeDescriptorTable(table);
      counts.add(readdirSync("/dev/fd").length);
    }
    assert.equal(counts.size, 1);
  });
} else {
  selectNativeGate(workerData.gate);
  selectDescriptorTable(workerData.table);
  for (let calls = 0; ; calls++) {
    // Even rounds meet the loading of the library, and odd rounds its calls.
    if (calls === workerData.round % 2) parentPort!.postMessage("ready");
    closeSharedDescriptor(shareDescriptor(1));
  }
}
