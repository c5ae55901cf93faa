import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, Server } from "node:net";
import { mock, test } from "node:test";
import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";
import {
  closeDescriptorTable,
  closeNativeGate,
  createDescriptorTable,
  createNativeGate,
  selectDescriptorTable,
  selectNativeGate,
} from "@etcd-ts/base";
import { ListeningSocket } from "./listening-socket.ts";

/** Widens the moment in which the copy of the descriptor has no owner. */
const WINDOW_MS = 300;

if (isMainThread) {
  test("a thread that is terminated while it begins to listen leaves no port open", async () => {
    const [gate, table] = [createNativeGate(), createDescriptorTable()];
    const worker = new Worker(new URL(import.meta.url), { workerData: { gate, table } });
    const [port] = await once(worker, "message");
    closeNativeGate(gate);
    await worker.terminate();
    closeDescriptorTable(table);
    const client = connect(port, "127.0.0.1").unref();
    await assert.rejects(once(client, "connect"), { code: "ECONNREFUSED" });
  });
} else {
  selectNativeGate(workerData.gate);
  selectDescriptorTable(workerData.table);
  const socket = await ListeningSocket.open({ kind: "tcp", host: "127.0.0.1", port: 0, reusePort: false });
  const { listen } = Server.prototype;
  mock.method(Server.prototype, "listen", function (this: Server, ...args: Parameters<typeof listen>) {
    parentPort!.postMessage(socket.port);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, WINDOW_MS);
    return listen.apply(this, args);
  });
  socket.accept(() => {});
}
