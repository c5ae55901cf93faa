/**
 * The bounded queue in front of the bcrypt threads ({@link PasswordWork}). A thread gets one task
 * at a time, so that tasks of cancelled calls can be dropped. Users are served round-robin, so that
 * guessing one user's password does not lock out the others, and so are the addresses of each user.
 *
 * Invariant: a password is examined only at the head of the queue while a thread is free, and a
 * wrong one then occupies that thread for a full check. Neither admission nor the position in the
 * queue depends on the password.
 *
 * Many replicas of one application often log in at once. A password that proved correct is
 * therefore not checked again until the queue has drained. Nothing is retained after that.
 */

import { createHash } from "node:crypto";
import { FairQueue, hostOf } from "@etcd-ts/base";

/**
 * Each password costs about a tenth of a second of CPU time, so a storm of logins would queue for
 * hours.
 */
export const PASSWORDS_WAITING = 2000;

/** The queue of passwords to be hashed. No user has this name. */
const NEW_PASSWORDS = "";

/** To look at all tasks at each arrival would make a burst of logins quadratic. */
const TASKS_SWEPT_PER_ARRIVAL = 64;

/** bcrypt reads only the first 72 bytes of a password, and each character has at least one byte. */
const PASSWORD_CHARACTERS_READ = 72;

/**
 * Runs the tasks on other threads. Each response arrives in a later turn. It is
 * undefined if the system has no thread for the task.
 */
export interface PasswordWork {
  /** How many tasks can run at once. The default is 1. */
  readonly concurrency?: number;
  check(password: string, storedHash: string, then: (isRight: boolean | undefined) => void): void;
  /** `hash` is a bcrypt string. */
  hash(password: string, then: (hash: string | undefined) => void): void;
}

/** A caller that waits for a response. */
export interface PasswordCaller<Result> {
  /** `host:port` of the client. */
  readonly address: string;
  /** The response is undefined if the queue is full, or the system has no thread for the work. */
  readonly onResponse: (response: Result | undefined) => void;
  /** Whether the caller has given up. */
  readonly isGone: () => boolean;
}

interface Task {
  readonly caller: PasswordCaller<never>;
  /** Either completes at once, or occupies a thread. */
  readonly run: () => void;
}

export class Passwords {
  /** Each user has a nonempty queue, divided by host. The first user is served next. */
  private readonly queues = new Map<string, FairQueue<string, Task>>();
  /** Maps a user to a digest of the stored hash and the password that matched it in this burst. */
  private readonly verified = new Map<string, string>();
  /** Checks with the same digest share one computation, but each counts as a busy thread. */
  private readonly running = new Map<string, ((isCorrect: boolean | undefined) => void)[]>();
  private inFlight = 0;
  private arrivalsUntilSweep = 0;

  constructor(private readonly work: PasswordWork) {}

  check(user: string, password: string, storedHash: string, caller: PasswordCaller<boolean>): void {
    const { onResponse } = caller;
    const significant = password.slice(0, PASSWORD_CHARACTERS_READ);
    const run = () => {
      const digest = createHash("sha256")
        .update(JSON.stringify([storedHash, significant]))
        .digest("base64");
      if (this.verified.get(user) === digest) return onResponse(true);
      const onChecked = this.occupyThread((isCorrect: boolean | undefined) => {
        if (isCorrect) this.verified.set(user, digest);
        onResponse(isCorrect);
      });
      const running = this.running.get(digest);
      if (running !== undefined) return void running.push(onChecked);
      const waiting = [onChecked];
      this.running.set(digest, waiting);
      this.work.check(significant, storedHash, (isCorrect) => {
        this.running.delete(digest);
        for (const then of waiting) then(isCorrect);
      });
    };
    this.enqueue(user, { caller, run });
  }

  hash(password: string, caller: PasswordCaller<string>): void {
    const run = () => this.work.hash(password, this.occupyThread(caller.onResponse));
    this.enqueue(NEW_PASSWORDS, { caller, run });
  }

  private enqueue(user: string, task: Task): void {
    const { queues } = this;
    this.arrivalsUntilSweep--;
    if (this.arrivalsUntilSweep < 0) this.dropCanceled();
    let longest = queues.get(user) ?? new FairQueue<string, Task>();
    longest.push(hostOf(task.caller.address), task);
    queues.set(user, longest);
    let waiting = 0;
    for (const queue of queues.values()) {
      if (queue.length > longest.length) longest = queue;
      waiting += queue.length;
    }
    if (waiting > PASSWORDS_WAITING) {
      const { caller } = longest.takeFromLongest();
      // It had one task only if all have, and then the new task's user lost it.
      if (longest.length === 0) queues.delete(user);
      caller.onResponse(undefined);
    }
    this.drain();
  }

  /** The request of a cancelled call no longer counts toward its client's memory budget. */
  private dropCanceled(): void {
    let waiting = 0;
    for (const [user, queue] of this.queues) {
      queue.keep(({ caller }) => !caller.isGone());
      if (queue.length === 0) this.queues.delete(user);
      waiting += queue.length;
    }
    this.arrivalsUntilSweep = Math.floor(waiting / TASKS_SWEPT_PER_ARRIVAL);
  }

  /** Counts a thread as busy until the returned callback gets the thread's result. */
  private occupyThread<Result>(onResult: (result: Result) => void): (result: Result) => void {
    this.inFlight++;
    return (result) => {
      this.inFlight--;
      onResult(result);
      this.drain();
    };
  }

  private drain(): void {
    while (this.inFlight < (this.work.concurrency ?? 1) && this.queues.size > 0) {
      const [user, queue] = this.queues.entries().next().value!;
      const task = queue.take();
      this.queues.delete(user);
      if (queue.length > 0) this.queues.set(user, queue);
      if (!task.caller.isGone()) task.run();
    }
    if (this.inFlight === 0) this.verified.clear();
  }
}
