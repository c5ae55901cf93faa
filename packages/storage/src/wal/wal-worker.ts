/**
 * The log thread: takes all posted jobs, writes and syncs them together, and reports. If no job has
 * come for a while, it does the log's own work (new segments, zeros in advance). While it has a log
 * it sleeps in `Atomics.wait` and runs no event loop. A failure is reported once and ends the
 * thread; nothing is retried.
 */

import { parentPort, receiveMessageOnPort } from "node:worker_threads";
import { loadSystemCalls } from "@etcd-ts/base";
import { DiskError } from "../disk/disk.ts";
import { RealDisk } from "../disk/real-disk.ts";
import { NO_RETENTION } from "./retention.ts";
import { Wal } from "./wal.ts";
import { type Job, type PortMessage, WalChannel } from "./wal-channel-thread.ts";
import type { WalWorkerData, WalWorkerMessage } from "./wal-thread.ts";

/**
 * After this time without a job none is expected: the puts of a single client follow each other
 * more quickly.
 */
const IDLE_AFTER_MS = 20;
/** At a start, idle work would compete with the first election for processor and disk. */
const FIRST_IDLE_AFTER_MS = 1000;
/** Zeros are written again only after this many bytes. Fewer are not worth a wake-up. */
const REFILL_AFTER_BYTES = 256 * 1024;
/** Another program can fill the disk while this log is quiet. */
const SPACE_CHECK_MS = 2000;
const job: Job = { buffer: 0, length: 0, release: 0, close: false };

class LogJobs {
  private readonly channel: WalChannel;
  private readonly buffers: Uint8Array[] = [];
  private retention = NO_RETENTION;
  private messages = 0;
  private bytesSinceRefill = 0;
  private writtenAtMs = 0;
  private spaceCheckedAtMs = 0;
  private readonly noteWritten = (): void => {
    this.writtenAtMs = performance.now();
  };

  constructor(
    private readonly wal: Wal,
    private readonly data: WalWorkerData,
  ) {
    this.channel = new WalChannel(data.channel);
  }

  /** Runs until a job closes the log. */
  run(): void {
    const { wal, channel } = this;
    let timeoutMs = FIRST_IDLE_AFTER_MS;
    // A full disk may have ended the last run, and no write can succeed before this purge.
    wal.release(0);
    for (let taken = 0; ; ) {
      if (wal.isRetaining && performance.now() - this.spaceCheckedAtMs >= SPACE_CHECK_MS) {
        this.spaceCheckedAtMs = performance.now();
        wal.release(0, this.retention);
        timeoutMs = Math.min(timeoutMs, IDLE_AFTER_MS);
      }
      const posted = channel.postedBeyond(taken);
      if (posted === 0) {
        const hasJob = channel.waitForJob(
          taken,
          wal.isRetaining ? Math.min(timeoutMs, SPACE_CHECK_MS) : timeoutMs,
        );
        if (hasJob) continue;
        const hasMore = wal.prepare(true);
        timeoutMs = hasMore ? 0 : Number.POSITIVE_INFINITY;
        this.bytesSinceRefill = 0;
        continue;
      }
      const closes = this.work(taken, taken + posted);
      if (timeoutMs === 0 || this.bytesSinceRefill >= REFILL_AFTER_BYTES) timeoutMs = IDLE_AFTER_MS;
      taken += posted;
      if (closes) wal.close();
      channel.reportDone(taken);
      if (closes) return;
      const hasMore = wal.prepare(false);
      if (hasMore) timeoutMs = IDLE_AFTER_MS;
    }
  }

  /** Does the jobs in (taken, upTo]. Returns true if the last of them closes the log. */
  private work(taken: number, upTo: number): boolean {
    const { wal, channel } = this;
    this.receiveMessages();
    const beganAtMs = performance.now();
    // failpoint: raftBeforeSave
    let release = -1;
    let closes = false;
    for (let number = taken + 1; number <= upTo; number++) {
      channel.read(number, job);
      channel.setTimes(number, 0, 0);
      if (job.length > 0) wal.append(this.buffers[job.buffer]!, job.length);
      this.bytesSinceRefill += job.length;
      release = Math.max(release, job.release);
      closes ||= job.close;
    }
    this.writtenAtMs = 0;
    wal.flush(this.noteWritten);
    // failpoint: raftAfterSave
    const endedAtMs = performance.now();
    if (this.writtenAtMs === 0) channel.setTimes(upTo, endedAtMs - beganAtMs, 0);
    else channel.setTimes(upTo, this.writtenAtMs - beganAtMs, endedAtMs - this.writtenAtMs);
    if (release >= 0) wal.release(release, this.retention);
    // failpoint: raftAfterWALRelease if release >= 0
    return closes;
  }

  private receiveMessages(): void {
    for (let count = this.channel.messagesBeyond(this.messages); count > 0; count--) {
      const message = receiveMessageOnPort(this.data.port)!.message as PortMessage;
      if ("retention" in message) this.retention = message.retention;
      else this.buffers[message.buffer] = new Uint8Array(message.memory);
      this.messages++;
    }
  }
}

function post(message: WalWorkerMessage): void {
  parentPort!.postMessage(message);
}

function keepLog(data: WalWorkerData): void {
  loadSystemCalls();
  const disk = new RealDisk();
  try {
    const files = data.files.map(({ path, descriptor }) => disk.adopt(path, descriptor));
    new LogJobs(new Wal(disk, data.state, files), data).run();
    post({ kind: "closed" });
  } catch (error) {
    // Any other error is a bug, and reaches the loop as the thread's error.
    if (!(error instanceof DiskError)) throw error;
    post({ kind: "failed", code: error.code, path: error.path, message: `wal: ${error.message}` });
  }
  data.port.close();
  parentPort!.close();
}

parentPort!.once("message", keepLog);
