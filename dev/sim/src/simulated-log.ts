/**
 * The log on the simulated disk. There are random delays before its thread writes an append, and
 * before its report arrives.
 */

import {
  InlineWalWriter,
  type Wal,
  type WalBatch,
  type WalListener,
  type WalRetention,
  type WalWriter,
} from "@etcd-ts/storage";
import type { IncarnationClock } from "./incarnation-clock.ts";
import type { PlantedBug } from "./planted-bugs.ts";

const WORK_MS_MAX = 4;
const REPORT_MS_MAX = 1;

export class SimulatedLog implements WalWriter {
  synced = 0;
  private readonly writer: InlineWalWriter;
  private isPlanned = false;
  private syncEndsAtMs = 0;
  private onClosed: (() => void) | undefined;

  constructor(
    wal: Wal,
    private readonly clock: IncarnationClock,
    private readonly bug: PlantedBug | undefined,
    private readonly listener: WalListener,
  ) {
    this.writer = new InlineWalWriter(wal, {
      onSynced: (upTo) => this.afterSync(() => clock.within(REPORT_MS_MAX, () => this.report(upTo))),
      onFailure: (error) => {
        throw error;
      },
    });
  }

  get batch(): WalBatch {
    return this.writer.batch;
  }

  get pendingBytes(): number {
    return this.writer.pendingBytes;
  }

  append(): number {
    this.plan();
    const number = this.writer.append();
    if (this.bug === "response-before-sync") this.clock.within(REPORT_MS_MAX, () => this.report(number));
    return number;
  }

  release(snapshotIndex: number, retention: WalRetention): void {
    this.writer.release(snapshotIndex, retention);
    this.plan();
  }

  close(onClosed: () => void): void {
    this.onClosed = onClosed;
    this.plan();
  }

  private plan(): void {
    if (this.isPlanned) return;
    this.isPlanned = true;
    this.afterSync(() => this.clock.withinOfDisk(WORK_MS_MAX, () => this.work()));
  }

  /** A slow sync delays its report, and the appends that arrive while it runs. */
  private afterSync(run: () => void): void {
    const leftMs = this.syncEndsAtMs - this.clock.nowMs();
    if (leftMs > 0) this.clock.after(leftMs, run);
    else run();
  }

  private work(): void {
    this.isPlanned = false;
    this.syncEndsAtMs = this.clock.nowMs() + this.clock.syncDelayMs;
    this.writer.run();
    if (this.onClosed !== undefined) this.writer.close(this.onClosed);
  }

  /** Reports can overtake each other, so the highest one counts. */
  private report(upTo: number): void {
    if (upTo <= this.synced) return;
    this.synced = upTo;
    this.listener.onSynced(upTo);
  }
}
