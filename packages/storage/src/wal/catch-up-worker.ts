/** Reads the WAL for lagging followers, one request at a time. */

import { parentPort, workerData } from "node:worker_threads";
import type { CallReply } from "@etcd-ts/base";
import { encodeMessage, Message, MessageType } from "@etcd-ts/proto";
import { RealDisk } from "../disk/real-disk.ts";
import { type CatchUpResult, type CatchUpSource, readForCatchUp } from "./catch-up-read.ts";
import type { CatchUpRequest, EncodedCatchUpResult } from "./catch-up-thread.ts";

const disk = new RealDisk();

parentPort!.on("message", ({ id, read }: CatchUpRequest) => {
  const value = encodeResult(readForCatchUp(disk, workerData as CatchUpSource, read));
  parentPort!.postMessage({ id, value } satisfies CallReply);
});

function encodeResult(result: CatchUpResult): EncodedCatchUpResult {
  if (result.kind !== "entries") return result;
  const append = new Message(MessageType.App);
  append.logTerm = result.term;
  append.entries = result.entries;
  return { kind: "entries", append: encodeMessage(append), end: result.end };
}
