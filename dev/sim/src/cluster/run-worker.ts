/** Runs the seeds that it receives, one after the other. */

import { parentPort, workerData } from "node:worker_threads";
import { runCluster } from "./run-cluster.ts";

parentPort!.on("message", (seed: number) => {
  parentPort!.postMessage({ seed, result: runCluster({ seed, plan: workerData }) });
});
