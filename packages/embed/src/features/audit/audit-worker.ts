/**
 * A thread that writes the audit log, so that neither a slow disk nor a rotation of files blocks
 * the server.
 */

import { parentPort, workerData } from "node:worker_threads";
import { RotatingFile } from "@etcd-ts/logging";
import type { AuditWorkerData } from "./audit-file.ts";

const { path, rotation } = workerData as AuditWorkerData;
const file = new RotatingFile(path, rotation);
let isWhole = true;

parentPort!.on("message", (lines: string) => {
  // After a line that was cut off, the next one must begin on a new line.
  isWhole = file.write(isWhole ? lines : `\n${lines}`);
  parentPort!.postMessage(isWhole);
});
