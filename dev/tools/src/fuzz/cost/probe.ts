/**
 * Measures the turns of another Node process, by code that it preloads. A turn is the time between
 * two runs of a 1 ms timer, which is also how long raft's timers wait. It is counted in CPU time of
 * the main thread, so other load on the machine does not add to it. Needs Linux.
 */

import { rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { scratch } from "@etcd-ts/harness";

/** Since the previous reading. */
export interface Reading {
  readonly longestTurnMs: number;
  readonly cpuMs: number;
  /** Peak growth of the heap and the buffers between turns. It includes garbage. */
  readonly growthBytes: number;
  /** False if the wait for turns without work timed out. */
  readonly isIdle: boolean;
}

export class Probe {
  /** The environment of the process to measure. */
  readonly env: NodeJS.ProcessEnv;
  private readonly socketPath: string;
  private link: { write(text: string): unknown; lines: AsyncIterator<string> } | undefined;

  constructor() {
    const directory = scratch();
    const script = join(directory, "probe.cjs");
    this.socketPath = join(directory, "socket");
    writeFileSync(script, `(${preloaded})(require, ${JSON.stringify(this.socketPath)})`);
    this.env = { NODE_OPTIONS: `--require=${JSON.stringify(script)}` };
  }

  /** Prepares for another process with the same environment. */
  reset(): void {
    this.link = undefined;
    rmSync(this.socketPath, { force: true });
  }

  /**
   * Waits for `idleTurns` consecutive turns without work, but at most 250 ms longer than they take.
   * Returns undefined if the process has ended.
   */
  async read(idleTurns: number): Promise<Reading | undefined> {
    if (this.link === undefined) {
      const socket = connect(this.socketPath);
      const reader = createInterface(socket).on("error", () => reader.close());
      // The reader stops listening when the process ends, but a later write still fails.
      socket.on("error", () => reader.close());
      this.link = { write: (text) => socket.write(text), lines: reader[Symbol.asyncIterator]() };
    }
    this.link.write(`${idleTurns}`);
    const line = await this.link.lines.next().catch(() => undefined);
    return line === undefined || line.done ? undefined : JSON.parse(line.value);
  }
}

/** Runs in the other process, so it can use nothing else of this file. */
function preloaded(load: NodeJS.Require, socketPath: string): void {
  if (!load("node:worker_threads").isMainThread) return;
  const fs: typeof import("node:fs") = load("node:fs");
  const net: typeof import("node:net") = load("node:net");
  const v8: typeof import("node:v8") = load("node:v8");
  const [file, buffer] = [fs.openSync("/proc/thread-self/schedstat", "r"), Buffer.alloc(64)];
  const cpuMs = () =>
    Number.parseInt(buffer.toString("latin1", 0, fs.readSync(file, buffer, 0, buffer.length, 0)), 10) / 1e6;
  let [lastMs, longestTurnMs, lowestBytes, growthBytes, idleTurns] = [cpuMs(), 0, Infinity, 0, 0];
  let readAtMs = lastMs;
  let onTurn: (() => void) | undefined;
  setInterval(() => {
    const turnMs = cpuMs() - lastMs;
    lastMs += turnMs;
    longestTurnMs = Math.max(longestTurnMs, turnMs);
    idleTurns = turnMs < 0.5 ? idleTurns + 1 : 0;
    const heap = v8.getHeapStatistics();
    const bytes = heap.used_heap_size + heap.external_memory;
    lowestBytes = Math.min(lowestBytes, bytes);
    growthBytes = Math.max(growthBytes, bytes - lowestBytes);
    onTurn?.();
  }, 1).unref();
  const server = net.createServer((socket) => {
    socket.unref().on("data", (wanted) => {
      const deadlineMs = performance.now() + Number(wanted) + 250;
      idleTurns = 0;
      onTurn = () => {
        const isIdle = idleTurns >= Number(wanted);
        if (!isIdle && performance.now() < deadlineMs) return;
        socket.write(`${JSON.stringify({ longestTurnMs, cpuMs: lastMs - readAtMs, growthBytes, isIdle })}\n`);
        [longestTurnMs, lowestBytes, growthBytes, readAtMs, onTurn] = [0, Infinity, 0, lastMs, undefined];
      };
    });
  });
  server.listen(socketPath).unref();
}
