/**
 * The loop's side of the log thread. The thread (`wal-worker.ts`) writes and syncs, and does
 * nothing else that can take unlimited time.
 *
 * At most two jobs are on their way: the disk works on one, the other waits. Meanwhile new writes
 * go into the open batch, which becomes one job when a report arrives. So batches join by
 * themselves, and a stalled disk costs only as much memory as the caller lets `pendingBytes` grow.
 */

import { MessageChannel, type MessagePort, type Worker } from "node:worker_threads";
import { assert, startThread, toError } from "@etcd-ts/base";
import { DiskError } from "../disk/disk.ts";
import { RealFile } from "../disk/real-disk.ts";
import { NO_RETENTION, type WalRetention } from "./retention.ts";
import type { Wal } from "./wal.ts";
import { WalBatch } from "./wal-batch.ts";
import { JOBS_ON_THE_WAY_MAX, type PortMessage, WalChannel } from "./wal-channel-thread.ts";
import type { WalState } from "./wal-state.ts";
import type { WalListener, WalWriter } from "./wal-writer.ts";

/** Sent to the thread once, when there is a log. */
export interface WalWorkerData {
  readonly channel: SharedArrayBuffer;
  readonly port: MessagePort;
  readonly state: WalState;
  readonly files: readonly { readonly path: string; readonly descriptor: number }[];
}

/** Sent by the thread once, before it ends. */
export type WalWorkerMessage =
  | { readonly kind: "closed" }
  | { readonly kind: "failed"; readonly code: string; readonly path: string; readonly message: string };

/** Larger buffers are not kept for the next batch. */
const KEPT_BUFFER_BYTES_MAX = 8_388_608;
const NO_RELEASE = -1;

export class WalThread implements WalWriter {
  readonly batch: WalBatch;
  synced = 0;
  pendingBytes = 0;
  private readonly channel = new WalChannel();
  private readonly port: MessagePort;
  private readonly buffers: SharedBuffers;
  private readonly worker: Worker;
  private readonly listener: WalListener;
  private appended = 0;
  /** Number of jobs posted and done. A job covers the batches up to `#jobUpTo[job mod 2]`. */
  private posted = 0;
  private done = 0;
  private readonly jobUpTo: number[] = [0, 0];
  private readonly jobBuffer: (Uint8Array | undefined)[] = [undefined, undefined];
  private readonly jobBytes: number[] = [0, 0];
  /** Length of the open batch that has been appended. */
  private openEnd = 0;
  private releaseIndex = NO_RELEASE;
  private retention: WalRetention = NO_RETENTION;
  private closing: (() => void) | undefined;
  private closePosted = false;
  private ended = false;
  private waiting = false;

  /**
   * Starts a thread that waits for its log. Starting takes a while, and can happen while the log is
   * being opened.
   */
  static begin(): Worker {
    return startThread(new URL("./wal-worker.ts", import.meta.url), { name: "wal" });
  }

  /** `wal` must have been opened on a real disk, and must not be used by the caller any more. */
  constructor(wal: Wal, listener: WalListener, worker = WalThread.begin()) {
    const { state, files } = wal.detach();
    const { port1, port2 } = new MessageChannel();
    this.listener = listener;
    this.port = port1;
    this.buffers = new SharedBuffers((message) => this.send(message));
    this.batch = new WalBatch(this.buffers);
    const data: WalWorkerData = {
      channel: this.channel.memory,
      port: port2,
      state,
      files: files.map((file) => {
        assert(file instanceof RealFile, "the log's thread works on the real disk");
        return { path: file.path, descriptor: file.detach() };
      }),
    };
    this.worker = worker;
    this.worker.postMessage(data, [port2]);
    this.worker.on("message", (message: WalWorkerMessage) => this.onMessage(message));
    this.worker.on("error", (error) => this.fail(toError(error)));
    this.worker.on("exit", (code) => this.fail(new Error(`wal: the thread ended with ${code}`)));
  }

  append(): number {
    assert(this.batch.length > this.openEnd, "an empty batch is not appended");
    assert(this.closing === undefined, "a closing log takes no batches");
    this.pendingBytes += this.batch.length - this.openEnd;
    this.openEnd = this.batch.length;
    const number = ++this.appended;
    this.pump();
    return number;
  }

  release(snapshotIndex: number, retention: WalRetention): void {
    this.retention = retention;
    this.releaseIndex = Math.max(this.releaseIndex, snapshotIndex);
    this.pump();
  }

  close(onClosed: () => void): void {
    assert(this.closing === undefined, "a log is closed once");
    this.closing = onClosed;
    if (this.ended) onClosed();
    else this.pump();
  }

  /** Handles reports now, without waiting for their event. */
  poll(): void {
    const count = this.channel.doneBeyond(this.done);
    if (count === 0 || this.ended) return;
    for (let i = 0; i < count; i++) this.finishJob();
    const upTo = this.jobUpTo[this.done % JOBS_ON_THE_WAY_MAX]!;
    this.pump();
    if (upTo === this.synced) return;
    this.synced = upTo;
    this.listener.onSynced(upTo);
  }

  private finishJob(): void {
    const slot = ++this.done % JOBS_ON_THE_WAY_MAX;
    this.pendingBytes -= this.jobBytes[slot]!;
    const syncMs = this.channel.syncMs(this.done);
    if (this.jobBytes[slot]! > 0 || syncMs > 0)
      this.listener.onWritten?.(this.channel.writeMs(this.done), syncMs);
    const buffer = this.jobBuffer[slot];
    if (buffer !== undefined) this.buffers.giveBack(buffer);
    this.jobBuffer[slot] = undefined;
  }

  /** Posts jobs as long as there is capacity. */
  private pump(): void {
    while (this.posted - this.done < JOBS_ON_THE_WAY_MAX && !this.ended && this.hasJob()) this.post();
    if (this.posted > this.done && !this.waiting) this.await();
  }

  private hasJob(): boolean {
    return (
      this.openEnd > 0 ||
      this.releaseIndex !== NO_RELEASE ||
      (this.closing !== undefined && !this.closePosted)
    );
  }

  private post(): void {
    const number = ++this.posted;
    const slot = number % JOBS_ON_THE_WAY_MAX;
    const length = this.openEnd;
    // Anything added but not appended would be written too. The loop appends before it handles
    // reports, so there is nothing.
    assert(this.batch.length === length, "a batch is filled and appended in one go");
    const buffer = length > 0 ? this.batch.detach() : undefined;
    this.jobBuffer[slot] = buffer;
    this.jobBytes[slot] = length;
    this.jobUpTo[slot] = this.appended;
    this.openEnd = 0;
    this.closePosted = this.closing !== undefined;
    const id = buffer === undefined ? 0 : this.buffers.numberOf(buffer);
    if (this.releaseIndex !== NO_RELEASE) this.send({ retention: this.retention });
    this.channel.post(number, id, length, this.releaseIndex, this.closePosted);
    this.releaseIndex = NO_RELEASE;
  }

  private send(message: PortMessage): void {
    this.port.postMessage(message);
    this.channel.countMessage();
  }

  private await(): void {
    this.waiting = true;
    const done = this.channel.whenDone(this.done);
    if (done === "now") queueMicrotask(this.onReport);
    else done.then(this.onReport);
  }

  private readonly onReport = (): void => {
    this.waiting = false;
    this.poll();
    if (this.posted > this.done && !this.waiting && !this.ended) this.await();
  };

  private onMessage(message: WalWorkerMessage): void {
    if (message.kind === "failed") {
      this.fail(new DiskError(message.code, message.path, message.message));
      return;
    }
    this.poll();
    this.ended = true;
    this.port.close();
    this.closing!();
  }

  private fail(error: Error): void {
    if (this.ended) return;
    this.ended = true;
    this.port.close();
    this.listener.onFailure(error);
    this.closing?.();
  }
}

/**
 * Shared memory for batches, which the thread knows by number. The number of a dropped buffer is
 * reused.
 */
class SharedBuffers {
  private readonly numbered: (Uint8Array | undefined)[] = [];
  private readonly free: Uint8Array[] = [];

  constructor(private readonly send: (message: PortMessage) => void) {}

  take(sizeMin: number): Uint8Array {
    // The largest free buffer is taken, because a batch that outgrows its buffer is copied.
    if ((this.free[0]?.length ?? 0) >= sizeMin) return this.free.shift()!;
    const memory = new SharedArrayBuffer(2 ** Math.ceil(Math.log2(sizeMin)));
    const buffer = new Uint8Array(memory);
    const vacant = this.numbered.indexOf(undefined);
    const number = vacant < 0 ? this.numbered.length : vacant;
    this.numbered[number] = buffer;
    this.send({ buffer: number, memory });
    return buffer;
  }

  giveBack(buffer: Uint8Array): void {
    const { free } = this;
    let dropped: Uint8Array | undefined = buffer;
    if (buffer.length <= KEPT_BUFFER_BYTES_MAX) {
      free.splice(free.findLastIndex(({ length }) => length > buffer.length) + 1, 0, buffer);
      dropped = free.length > JOBS_ON_THE_WAY_MAX ? free.pop() : undefined;
    }
    if (dropped !== undefined) this.numbered[this.numberOf(dropped)] = undefined;
  }

  numberOf(buffer: Uint8Array): number {
    const number = this.numbered.indexOf(buffer);
    assert(number >= 0, "a batch lies in a registered buffer");
    return number;
  }
}
