/**
 * The pool of bcrypt threads (`password-worker.ts`). It grows on demand, and shrinks to one thread
 * when idle. If a thread fails or cannot start, the others take its task. If there are no others,
 * the waiting tasks fail, and the next task starts a new thread.
 */

import { availableParallelism } from "node:os";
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

const WORKER_URL = new URL("./password-worker.ts", import.meta.url);
/** Each thread has its own heap, and a login needs no permission. */
const THREADS_MAX = Math.min(availableParallelism(), 8);
const IDLE_TIMEOUT_MS = 30_000;

export interface PasswordPoolOptions {
  /** The base-2 logarithm of bcrypt's rounds, 4 to 31. */
  readonly cost: number;
  /** Called before each result, which can create work for the member. */
  readonly beforeResult: () => void;
  readonly onFailure: (error: Error) => void;
}

interface Job {
  readonly task: PasswordTask;
  readonly onResult: (result: PasswordResult | undefined) => void;
}

export class PasswordPool implements PasswordWork {
  /** After a thread has failed, this is the number of remaining ones until the pool is idle. */
  concurrency = THREADS_MAX;
  /** Each thread with its current job. */
  private readonly workers = new Map<Worker, Job | undefined>();
  private readonly waiting: Job[] = [];
  private idleTimer: NodeJS.Timeout | undefined;

  constructor(private readonly options: PasswordPoolOptions) {}

  /**
   * Starts one thread before the first task. At the first login after a long time the program's
   * files may be gone, because a newer release has replaced them.
   */
  begin(): void {
    if (this.workers.size === 0) this.start();
  }

  check(password: string, storedHash: string, then: (isRight: boolean | undefined) => void): void {
    this.run({ password, storedHash }, (result) => then(result as boolean | undefined));
  }

  hash(password: string, then: (hash: string | undefined) => void): void {
    this.run({ password, storedHash: undefined }, (result) => then(result as string | undefined));
  }

  /** Ends the threads. Waiting tasks never complete. */
  async stop(): Promise<void> {
    clearTimeout(this.idleTimer);
    this.concurrency = 0;
    await Promise.all([...this.workers.keys()].map((worker) => this.retire(worker)));
  }

  private run(task: PasswordTask, onResult: Job["onResult"]): void {
    this.waiting.push({ task, onResult });
    this.dispatch();
  }

  private dispatch(): void {
    while (this.waiting.length > 0) {
      const worker = this.idleWorkers()[0] ?? this.start();
      if (worker === undefined) return;
      const job = this.waiting.shift()!;
      this.workers.set(worker, job);
      worker.postMessage(job.task);
    }
  }

  private idleWorkers(): Worker[] {
    return [...this.workers.keys()].filter((worker) => this.workers.get(worker) === undefined);
  }

  private start(): Worker | undefined {
    if (this.workers.size >= this.concurrency) return undefined;
    const workerData: PasswordWorkerData = { cost: this.options.cost };
    try {
      const worker = startThread(WORKER_URL, { workerData });
      this.workers.set(worker, undefined);
      worker.on("message", (result: PasswordResult) => this.onResult(worker, result));
      return worker.on("error", (error) => {
        const job = this.workers.get(worker);
        if (job !== undefined) this.waiting.unshift(job);
        const wasInPool = this.workers.delete(worker);
        if (wasInPool) this.onFailure(error);
      });
    } catch (error) {
      setImmediate(() => this.onFailure(error as Error));
      return undefined;
    }
  }

  private onResult(worker: Worker, result: PasswordResult): void {
    const job = this.workers.get(worker);
    if (job === undefined) return; // The pool has stopped.
    this.workers.set(worker, undefined);
    this.dispatch();
    clearTimeout(this.idleTimer);
    this.idleTimer = setTimeout(() => this.shrink(), IDLE_TIMEOUT_MS).unref();
    this.options.beforeResult();
    job.onResult(result);
  }

  private onFailure(error: Error): void {
    this.options.onFailure(error);
    if (this.workers.size > 0) {
      this.concurrency = this.workers.size;
      return this.dispatch();
    }
    this.options.beforeResult();
    for (const job of this.waiting.splice(0)) job.onResult(undefined);
  }

  private shrink(): void {
    this.concurrency = THREADS_MAX;
    for (const worker of this.idleWorkers().slice(1)) void this.retire(worker);
  }

  private async retire(worker: Worker): Promise<void> {
    this.workers.delete(worker);
    await worker.terminate();
  }
}
