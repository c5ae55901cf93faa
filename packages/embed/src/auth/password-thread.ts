/**
 * The event loop's side of the thread for passwords (`password-worker.ts`). If the thread cannot
 * start or has failed, the tasks that wait for it fail, and the next task starts another one.
 */

import type { Worker } from "node:worker_threads";
import { startThread } from "@etcd-ts/base";
import type { PasswordWork } from "@etcd-ts/server";

export interface PasswordWorkerData {
  readonly cost: number;
}

/** If there is no stored hash, the task is to hash the password. */
export interface PasswordTask {
  readonly password: string;
  readonly storedHash: string | undefined;
}

/** Whether the password is right, or the hash. */
export type PasswordResult = boolean | string;

const WORKER_URL = new URL("./password-worker.js", import.meta.url);

export interface PasswordThreadOptions {
  /** The base-2 logarithm of bcrypt's rounds, 4 to 31. */
  readonly cost: number;
  /** Called before each result, which can create work for the member. */
  readonly beforeResult: () => void;
  readonly onFailure: (error: Error) => void;
}

export class PasswordThread implements PasswordWork {
  private readonly options: PasswordThreadOptions;
  private worker: Worker | undefined;
  /** One callback for each task in progress. The thread responds in order. */
  private waiting: ((result: PasswordResult | undefined) => void)[] = [];

  constructor(options: PasswordThreadOptions) {
    this.options = options;
  }

  /**
   * Starts the thread before the first task. At the first login after a long time the program's
   * files may be gone, because a newer release has replaced them.
   */
  begin(): void {
    if (this.worker !== undefined) return;
    try {
      this.worker = this.start();
    } catch (error) {
      setImmediate(() => this.fail(error as Error));
    }
  }

  check(password: string, storedHash: string, then: (isRight: boolean | undefined) => void): void {
    this.run({ password, storedHash }, (result) => then(result as boolean | undefined));
  }

  hash(password: string, then: (hash: string | undefined) => void): void {
    this.run({ password, storedHash: undefined }, (result) => then(result as string | undefined));
  }

  /** Ends the thread. Waiting tasks never complete. */
  async stop(): Promise<void> {
    await this.worker?.terminate();
  }

  private run(task: PasswordTask, then: (result: PasswordResult | undefined) => void): void {
    this.waiting.push(then);
    this.begin();
    this.worker?.postMessage(task);
  }

  private start(): Worker {
    const workerData: PasswordWorkerData = { cost: this.options.cost };
    const worker = startThread(WORKER_URL, { workerData });
    worker.on("message", (result: PasswordResult) => {
      this.options.beforeResult();
      this.waiting.shift()?.(result);
    });
    worker.on("error", (error) => this.fail(error));
    return worker;
  }

  private fail(error: Error): void {
    const { waiting } = this;
    this.worker = undefined;
    this.waiting = [];
    this.options.onFailure(error);
    this.options.beforeResult();
    for (const then of waiting) then(undefined);
  }
}
