/**
 * The application's side of one run of an embedded member. The member has a worker thread, so fake
 * timers and busy loops in the application do not disturb raft. Ending the thread is the only
 * clean-up: it releases the storage threads, sockets, files and locks, whatever state they are in.
 */

import { existsSync } from "node:fs";
import { Worker } from "node:worker_threads";
import {
  closeDescriptorTable,
  closeNativeGate,
  createDescriptorTable,
  createNativeGate,
  PendingCalls,
} from "@etcd-ts/base";
import type {
  FlagTexts,
  MemberCommands,
  MemberMessage,
  MemberRequest,
  MemberWorkerData,
} from "./protocol.ts";
import { ThreadCalls } from "./thread-calls.ts";

export interface MemberThreadListener {
  readonly onLogLine: ((line: string) => void) | undefined;
  /** The cluster has removed the member. */
  onRemoved(): void;
  /** The thread has ended with this error. */
  onFailure(error: Error): void;
}

/** The gates of the live threads. Node terminates those threads when the application exits. */
const openGates = new Set<Int32Array>();

function closeGates(): void {
  for (const gate of openGates) closeNativeGate(gate);
}

export class MemberThread {
  readonly calls = new ThreadCalls((requests) => this.worker.postMessage(requests));
  private readonly worker: Worker;
  private readonly listener: MemberThreadListener;
  private readonly pending = new PendingCalls();
  private readonly exited: Promise<void>;
  private readonly nativeGate = createNativeGate();
  private isTerminated = false;
  /** Each pause has its own gate, so that a later one cannot hide the end of an earlier one. */
  private pausing: { readonly gate: Int32Array; readonly done: Promise<void> } | undefined;
  /** Set when the thread begins to end. */
  private endReason: Error | undefined;

  constructor(flags: FlagTexts, listener: MemberThreadListener) {
    if (process.versions.bun || process.versions.deno)
      throw new Error("the embedded server needs Node; Bun and Deno can run only the client");
    const file = new URL("./member-worker.ts", import.meta.url);
    if (!existsSync(file))
      throw new Error(`etcd-ts cannot find ${file.pathname}; if it was bundled, mark it as external`);
    const descriptors = createDescriptorTable();
    const workerData: MemberWorkerData = {
      flags,
      descriptors,
      nativeGate: this.nativeGate,
      forwardsLog: listener.onLogLine !== undefined,
    };
    this.listener = listener;
    // The application's loaders and preloaded modules must not run in the member's threads.
    const env: NodeJS.ProcessEnv = { ...process.env, NODE_OPTIONS: "" };
    // Set by `node --watch`, it makes Node post its own messages from each thread.
    delete env.WATCH_REPORT_DEPENDENCIES;
    this.worker = new Worker(file, { workerData, env, execArgv: [] });
    this.worker.on("message", (message: MemberMessage) => this.onMessage(message));
    this.worker.on("error", (error) => this.onFailure(localError(error)));
    openGates.add(this.nativeGate);
    if (openGates.size === 1) process.prependListener("exit", closeGates);
    this.exited = new Promise((resolve) => this.worker.once("exit", resolve)).then(() => {
      openGates.delete(this.nativeGate);
      if (openGates.size === 0) process.off("exit", closeGates);
      this.onFailure(new Error("the member's thread has exited"));
      this.calls.onThreadExit();
      this.pending.rejectAll(this.endReason!);
      closeDescriptorTable(descriptors);
    });
  }

  /** Rejects with the command's error, or when the thread ends. */
  call<Name extends keyof MemberCommands>(
    command: Name,
    ...args: Parameters<MemberCommands[Name]>
  ): ReturnType<MemberCommands[Name]>;
  call(command: keyof MemberCommands, ...args: unknown[]): Promise<unknown> {
    if (this.endReason !== undefined) return Promise.reject(this.endReason);
    return this.pending.call((id) => this.worker.postMessage({ id, command, args } satisfies MemberRequest));
  }

  get isPaused(): boolean {
    return this.pausing !== undefined && this.endReason === undefined;
  }

  /** Resolves when the thread is blocked. Commands and calls then wait for `resume`. */
  pause(): Promise<void> {
    if (this.pausing === undefined) {
      const gate = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
      this.pausing = { gate, done: this.call("pause", gate) };
    }
    return this.pausing.done;
  }

  resume(): void {
    if (this.pausing === undefined) return;
    Atomics.store(this.pausing.gate, 0, 1);
    Atomics.notify(this.pausing.gate, 0);
    this.pausing = undefined;
  }

  /** Stops the member gracefully, and ends the thread. `terminate` can cut that short. */
  async stop(): Promise<void> {
    this.resume();
    try {
      await Promise.resolve(); // The calls of this tick are posted first.
      await this.call("stop");
    } catch (error) {
      if (!this.isTerminated) throw error;
    } finally {
      await this.terminate();
    }
  }

  /** Ends the thread at once. Resolves when its ports and locks are released. */
  terminate(): Promise<void> {
    this.endReason ??= new Error("the member was stopped");
    this.isTerminated = true;
    closeNativeGate(this.nativeGate);
    void this.worker.terminate();
    return this.exited;
  }

  private onFailure(error: Error): void {
    if (this.endReason !== undefined) return;
    this.endReason = error;
    this.listener.onFailure(error);
  }

  private onMessage(message: MemberMessage): void {
    if (message.kind === "log") this.listener.onLogLine?.(message.line);
    else if (message.kind === "calls")
      for (const response of message.responses) this.calls.onResponse(response);
    else if (message.kind === "removed") this.listener.onRemoved();
    else if (message.kind === "reply")
      this.pending.settle({ ...message, error: message.error && localError(message.error) });
  }
}

/** Under Jest, an error from another thread is not an instance of the test's `Error`. */
function localError(cause: Error): Error {
  return new (cause.name === "TypeError" ? TypeError : Error)(cause.message, { cause });
}
