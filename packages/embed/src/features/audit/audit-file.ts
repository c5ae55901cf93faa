/**
 * The event loop's side of the thread that writes the audit log (`audit-worker.ts`). The lines of a
 * turn are collected and sent to it together. If the disk does not accept lines, or is too slow,
 * they are lost. They are counted, and both the server's log and the audit log report the number.
 */

import type { Worker } from "node:worker_threads";
import { HERE, type Logger, startThread } from "@etcd-ts/base";
import type { RotationConfig } from "@etcd-ts/logging";
import { AUDIT_BACKLOG_BYTES } from "../../limits.ts";

export interface AuditWorkerData {
  readonly path: string;
  readonly rotation: RotationConfig;
}

export interface AuditFileOptions extends AuditWorkerData {
  readonly log: Logger;
  /** Makes the line that reports lost lines. */
  readonly lostLine: (count: number) => string;
  readonly onFailure: (error: Error) => void;
  readonly backlogMax?: number;
}

const WORKER_URL = new URL("./audit-worker.ts", import.meta.url);
/** Longer batches are sent before the turn ends, to limit the memory. */
const BATCH_CHARACTERS = 262_144;

interface Batch {
  readonly characters: number;
  readonly lines: number;
}

export class AuditFile {
  private readonly worker: Worker;
  private collected = "";
  private collectedLines = 0;
  /** Batches that were sent but not acknowledged, oldest first. */
  private readonly batches: Batch[] = [];
  private waitingCharacters = 0;
  private lost = 0;
  private onIdle: () => void = () => {};

  constructor(private readonly options: AuditFileOptions) {
    const { path, rotation, onFailure } = options;
    const workerData: AuditWorkerData = { path, rotation };
    this.worker = startThread(WORKER_URL, { workerData });
    this.worker.on("message", (isWritten: boolean) => this.onResponse(isWritten));
    this.worker.on("error", onFailure);
  }

  readonly write = (line: string): void => {
    if (this.waitingCharacters >= (this.options.backlogMax ?? AUDIT_BACKLOG_BYTES)) {
      this.lose(1, "the disk is too slow");
      return;
    }
    if (this.collected === "") setImmediate(this.sendBatch);
    this.collected += line;
    this.collectedLines++;
    if (this.collected.length >= BATCH_CHARACTERS) this.sendBatch();
  };

  /** Resolves when every line is either written or lost. */
  async close(): Promise<void> {
    this.sendBatch();
    if (this.batches.length > 0) {
      await new Promise<void>((resolve) => {
        this.onIdle = resolve;
      });
    }
    await this.worker.terminate();
  }

  private readonly sendBatch = (): void => {
    const { collected } = this;
    if (collected === "") return;
    this.batches.push({ characters: collected.length, lines: this.collectedLines });
    this.waitingCharacters += collected.length;
    this.collected = "";
    this.collectedLines = 0;
    this.worker.postMessage(collected);
  };

  private onResponse(isWritten: boolean): void {
    const { characters, lines } = this.batches.shift()!;
    this.waitingCharacters -= characters;
    if (!isWritten) this.lose(lines, "write failed");
    if (this.batches.length > 0) return;
    if (isWritten && this.lost > 0) this.reportLost();
    else this.onIdle();
  }

  private lose(lines: number, reason: string): void {
    const { log, path } = this.options;
    if (this.lost === 0) log.error(HERE, "dropped audit log lines", { path, reason });
    this.lost += lines;
  }

  private reportLost(): void {
    const { log, path, lostLine } = this.options;
    const { lost } = this;
    this.lost = 0;
    log.warn(HERE, "resumed writing the audit log", { path, "lost-lines": lost });
    this.write(lostLine(lost));
    this.sendBatch();
  }
}
