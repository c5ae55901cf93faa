/**
 * The continuous backup of a member. The uploader runs on a thread of its own. The member never
 * waits for that thread while it serves, and survives its failure.
 */

import { once } from "node:events";
import type { Worker } from "node:worker_threads";
import {
  counter,
  errorMessage,
  errorStack,
  type Family,
  gauge,
  HERE,
  type Logger,
  startThread,
} from "@etcd-ts/base";
import type { MemberHandle } from "@etcd-ts/server";
import type { AppliedBatch } from "../archive/batch.ts";
import { type CompareHashes, MemberSource } from "./member-source.ts";
import {
  type BackupSettings,
  BackupStatus,
  type FromThread,
  type Source,
  type ToThread,
} from "./protocol.ts";

/** How long a stopping member waits for its last upload. */
const STOP_TIMEOUT_MS = 5000;
const RESTART_DELAY_MS = 10_000;

export class Backup {
  private worker: Worker | undefined;
  private source: MemberSource | undefined;
  private status: BackupStatus = { ...new BackupStatus(), exposedSinceMs: Date.now() };
  private bytesInFlight = 0;
  /** Batches may be lost, but not the latest: it shows the uploader that something is missing. */
  private latest: AppliedBatch | undefined;
  private isLatestSent = false;
  private restart: NodeJS.Timeout | undefined;
  private onStopped = () => {};

  private constructor(
    private readonly settings: BackupSettings,
    private readonly log: Logger,
  ) {}

  /** Rejects if the URL or a key is invalid, but not if the storage is unavailable. */
  static async create(settings: BackupSettings, log: Logger): Promise<Backup> {
    const backup = new Backup(settings, log);
    await once(backup.spawn(), "message");
    return backup;
  }

  /** Must be called before the member applies its log. */
  attach(handle: MemberHandle, compareHashes: CompareHashes): void {
    this.source = new MemberSource(handle, compareHashes, (batch) => this.onBatch(batch));
  }

  /** Must be called when the member is published. Its log then has a request from this run. */
  start(): void {
    this.send({ kind: "start" });
  }

  /** Uploads what is not archived yet, if the storage responds in time. */
  async stop(): Promise<void> {
    const timer = setTimeout(() => {
      this.log.warn(HERE, "backup failed", { error: "the last upload did not finish before the shutdown" });
      this.onStopped();
    }, STOP_TIMEOUT_MS);
    await new Promise<void>((resolve) => {
      this.onStopped = resolve;
      this.send({ kind: "stop" });
    });
    clearTimeout(timer);
    clearTimeout(this.restart);
    this.endThread();
  }

  families(): Family[] {
    const { status } = this;
    const lagMs = status.exposedSinceMs && Math.max(1, Date.now() - status.exposedSinceMs);
    return [
      gauge(
        "etcd_backup_lag_seconds",
        "Age of the oldest entry that is not known to be restorable.",
        lagMs / 1000,
      ),
      gauge("etcd_backup_is_uploader", "Whether this member writes the archive.", Number(status.isUploader)),
      gauge(
        "etcd_backup_archived_revision",
        "The last revision known to be archived.",
        status.archivedRevision,
      ),
      gauge(
        "etcd_backup_last_snapshot_timestamp_seconds",
        "Time of the last archived snapshot.",
        status.snapshotAtMs / 1000,
      ),
      gauge(
        "etcd_backup_last_verification_timestamp_seconds",
        "Time of the last recorded check of all files that passed.",
        status.verifiedAtMs / 1000,
      ),
      gauge(
        "etcd_backup_verification_failed",
        "Whether damage in the backup is recorded, which suspends retention.",
        Number(status.isUploader && status.hasFailedVerification),
      ),
      gauge(
        "etcd_backup_snapshot_failed",
        "Whether the last attempt to archive a snapshot failed.",
        Number(status.isUploader && status.hasFailedSnapshot),
      ),
      gauge(
        "etcd_backup_corruption_suspected",
        "Whether snapshots and retention are suspended because the data may be corrupt.",
        Number(status.isUploader && status.suspectsCorruption),
      ),
      counter("etcd_backup_uploaded_bytes_total", "Bytes written to the archive.", status.uploadedBytes),
      counter("etcd_backup_failures_total", "Failed attempts to update the archive.", status.failures),
      counter("etcd_backup_gaps_total", "Gaps found in the archived log.", status.gaps),
    ];
  }

  private spawn(): Worker {
    const worker = startThread(new URL("./backup-worker.ts", import.meta.url), { workerData: this.settings });
    worker.on("message", (message: FromThread) => worker === this.worker && this.onMessage(message));
    worker.on("error", (error) => this.source && worker === this.worker && this.onCrash(error));
    this.worker = worker;
    this.bytesInFlight = 0;
    this.isLatestSent = false;
    this.maybeSendLatest();
    return worker;
  }

  private endThread(): void {
    void this.worker?.terminate();
    this.worker = undefined;
    void this.source?.closeSnapshot();
  }

  private onCrash(error: Error): void {
    this.log.error(HERE, "backup failed", { error: errorStack(error) });
    this.endThread();
    this.status.failures++;
    this.status.exposedSinceMs ||= Date.now();
    this.restart = setTimeout(() => {
      this.spawn();
      this.start();
    }, RESTART_DELAY_MS);
  }

  /** A dropped batch becomes a gap, which the uploader reports and closes with a snapshot. */
  private onBatch(batch: AppliedBatch): void {
    this.status.exposedSinceMs ||= batch.timeMs;
    this.latest = batch;
    this.isLatestSent = false;
    this.maybeSendLatest();
  }

  private maybeSendLatest(): void {
    const batch = this.latest;
    if (!batch || this.isLatestSent || this.bytesInFlight > this.settings.backlogBytesMax) return;
    this.isLatestSent = true;
    this.bytesInFlight += batch.data.length;
    this.worker?.postMessage({ kind: "batch", batch } satisfies ToThread);
  }

  private send(message: ToThread): void {
    this.source?.flush();
    this.worker?.postMessage(message);
  }

  private onMessage(message: FromThread): void {
    if (message.kind === "received") this.bytesInFlight -= message.bytes;
    else if (message.kind === "status") this.status = message.status;
    else if (message.kind === "log") this.log[message.level](...message.line);
    else if (message.kind === "call") void this.call(message.id, message.method);
    else if (message.kind === "stopped") this.onStopped();
    this.maybeSendLatest();
  }

  private async call(id: number, method: keyof Source): Promise<void> {
    const { worker } = this;
    const result = await this.source![method]().then(
      (value) => ({ value }),
      (error) => ({ error: new Error(errorMessage(error)) }),
    );
    if (worker === this.worker) this.send({ kind: "reply", id, ...result });
    else if (method === "openSnapshot") await this.source!.closeSnapshot();
  }
}
