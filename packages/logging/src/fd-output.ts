/**
 * Writes lines to an open file descriptor at once, so that the last lines before an exit are not
 * lost. It never waits for a reader. What a pipe, a socket or a terminal does not accept is kept
 * and tried again. Above a limit whole lines are dropped, and their number is reported. If the
 * reader is gone or the disk is full, lines are lost, but the server continues.
 */
import { fstatSync, openSync, writeSync } from "node:fs";
import { isWritable } from "@etcd-ts/base";
import type { LogOutput } from "./line-logger.ts";

/** Lines beyond this backlog are dropped, since a stalled reader would fill the memory. */
const LOG_BACKLOG_BYTES = 1_048_576;

/** If a descriptor is ready, it accepts this many bytes without blocking. */
const CHUNK_BYTES = 4096;
const RETRY_MS = 20;
/** How often the last lines are tried again when the process ends. */
const LAST_TRIES = 1000;
const LAST_PAUSE_MS = 1;

/** Outputs with waiting lines. */
const behind = new Set<FdOutput>();

export interface FdOutputOptions {
  /** Makes the line that reports dropped lines. */
  readonly droppedLine?: (count: number) => string;
  readonly backlogBytesMax?: number;
}

export class FdOutput implements LogOutput {
  private readonly droppedLine: (count: number) => string;
  private readonly bytesMax: number;
  /** Files always accept data; other descriptors may have to wait. */
  private readonly isFile: boolean;
  /** Waiting lines. The first one may be partly written. */
  private waiting: Uint8Array[] = [];
  private waitingBytes = 0;
  private dropped = 0;

  constructor(
    private readonly fd: number,
    { droppedLine = () => "", backlogBytesMax = LOG_BACKLOG_BYTES }: FdOutputOptions = {},
  ) {
    this.droppedLine = droppedLine;
    this.bytesMax = backlogBytesMax;
    this.isFile = isFile(fd);
  }

  write(line: string): void {
    const bytes = Buffer.from(line);
    if (this.isFile) {
      writeAll(this.fd, bytes);
      return;
    }
    if (this.waitingBytes + bytes.length > this.bytesMax) {
      this.dropped++;
      return;
    }
    this.reportDropped();
    this.add(bytes);
    if (!behind.has(this)) this.writeOrWait();
  }

  /** Writes what the reader accepts now. Returns whether everything is written. */
  drain(): boolean {
    for (let [first] = this.waiting; first !== undefined; [first] = this.waiting) {
      const chunk = first.subarray(0, CHUNK_BYTES);
      const written = isWritable(this.fd) ? writeChunk(this.fd, chunk) : 0;
      if (written === 0) return false;
      this.waitingBytes -= written;
      if (written === first.length) this.waiting.shift();
      else this.waiting[0] = first.subarray(written);
    }
    return true;
  }

  private reportDropped(): void {
    if (this.dropped === 0) return;
    this.add(Buffer.from(this.droppedLine(this.dropped)));
    this.dropped = 0;
  }

  private add(bytes: Uint8Array): void {
    this.waiting.push(bytes);
    this.waitingBytes += bytes.length;
  }

  private writeOrWait(): void {
    let isEmpty = this.drain();
    if (isEmpty && this.dropped > 0) {
      this.reportDropped();
      isEmpty = this.drain();
    }
    if (isEmpty) {
      behind.delete(this);
      return;
    }
    behind.add(this);
    setTimeout(() => this.writeOrWait(), RETRY_MS).unref();
  }
}

/** Waits for readers one last time before the process ends. */
export function drainOutputs(): void {
  const pause = new Int32Array(new SharedArrayBuffer(4));
  for (let tries = 0; tries < LAST_TRIES && behind.size > 0; tries++) {
    for (const output of behind) {
      const isDrained = output.drain();
      if (isDrained) behind.delete(output);
    }
    if (behind.size > 0) Atomics.wait(pause, 0, 0, LAST_PAUSE_MS);
  }
}

/** Opens a file for appending. Throws if that fails. */
export function openForAppend(path: string): number {
  return openSync(path, "a", 0o666);
}

/**
 * For files. Returns the number of written bytes, which is lower only if the disk accepts no more.
 */
export function writeAll(fd: number, bytes: Uint8Array): number {
  let written = 0;
  try {
    while (written < bytes.length) written += writeSync(fd, bytes, written);
  } catch {
    // The server must continue even if its log cannot be written.
  }
  return written;
}

/** If the reader is gone, the whole chunk counts as written. */
function writeChunk(fd: number, chunk: Uint8Array): number {
  try {
    return writeSync(fd, chunk);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EAGAIN" ? 0 : chunk.length; // Errors of node:fs have a code.
  }
}

function isFile(fd: number): boolean {
  try {
    return fstatSync(fd).isFile();
  } catch {
    return true; // A closed descriptor is treated like a file: its lines are lost, and nothing waits.
  }
}
