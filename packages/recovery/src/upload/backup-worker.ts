/** The backup thread: runs the uploader, and forwards its calls and log lines to the member. */

import { parentPort, workerData } from "node:worker_threads";
import { type Logger, PendingCalls, resolveFields } from "@etcd-ts/base";
import { RealDisk } from "@etcd-ts/storage";
import { Archive } from "../archive/archive.ts";
import { randomId } from "../archive/catalog.ts";
import type { BackupSettings, FromThread, Source, ToThread } from "./protocol.ts";
import { Uploader } from "./uploader.ts";

const settings: BackupSettings = workerData;
const TICK_MS = Math.min(250, settings.intervalMs / 4);
const calls = new PendingCalls();

void Archive.open(settings.url, settings).then((archive) => {
  const source: Source = {
    rank: remote("rank"),
    catchUp: remote("catchUp"),
    clusterId: remote("clusterId"),
    hasCorruptAlarm: remote("hasCorruptAlarm"),
    isDataSound: remote("isDataSound"),
    openSnapshot: remote("openSnapshot"),
    readSnapshot: remote("readSnapshot"),
    closeSnapshot: remote("closeSnapshot"),
  };
  const uploader = new Uploader(archive, source, settings, {
    log: { info: logAt("info"), warn: logAt("warn") },
    disk: new RealDisk(),
    writer: randomId(),
    nowMs: Date.now,
  });
  let reported = "";
  function tick(): void {
    void uploader.tick();
    const { status } = uploader;
    if (JSON.stringify(status) !== reported) send({ kind: "status", status });
    reported = JSON.stringify(status);
  }
  parentPort!.on("message", (message: ToThread) => {
    switch (message.kind) {
      case "batch":
        uploader.add(message.batch);
        reported = ""; // The member now assumes that there is lag.
        return send({ kind: "received", bytes: message.batch.data.length });
      case "reply":
        return calls.settle(message);
      case "start":
        setInterval(tick, TICK_MS);
        return tick();
      case "stop":
        void uploader.finish().then(() => send({ kind: "stopped" }));
    }
  });
  send({ kind: "ready" });
});

function send(message: FromThread): void {
  parentPort!.postMessage(message);
}

function remote<T>(method: keyof Source): () => Promise<T> {
  return () => calls.call((id) => send({ kind: "call", id, method }));
}

function logAt(level: "info" | "warn"): Logger["info"] {
  return (caller, message, fields) =>
    send({ kind: "log", level, line: [caller, message, resolveFields(fields)] });
}
