/**
 * The bounded queue in front of the bcrypt threads ({@link PasswordWork}). A thread gets one task
 * at a time, so that tasks of cancelled calls can be dropped. Users take turns, so that guessing
 * one user's password does not lock out the others.
 *
 * Invariant: a password is examined only at the head of the queue while a thread is free, and a
 * wrong one then occupies that thread for a full check. Neither admission nor the position in the
 * queue depends on the password.
 *
 * Many replicas of one application often log in at once. A password that proved correct is
 * therefore not checked again until the queue has drained. Nothing is retained after that.
 */

import { createHash } from "node:crypto";
import { FairQueue, type Limit } from "@etcd-ts/base";

export const PASSWORDS_WAITING: Limit = {
  name: "passwords waiting to be checked or hashed",
  value: 2000,
  unit: "requests",
  reason: "each costs about a tenth of a second of CPU, so a storm of logins would queue for hours",
  whenFull: "the login is rejected with `etcdserver: too many requests`",
};

export const PASSWORDS_OF_A_USER: Limit = {
  name: "passwords of one user among them",
  value: 1000,
  unit: "requests",
  reason: "guesses at one user's password would fill the queue",
  whenFull: "as above; other users can log in",
};

/** The queue of passwords to be hashed. No user has this name. */
const NEW_PASSWORDS = "";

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
  /** The response is undefined if the system has no thread for the work. */
  readonly onResponse: (response: Result | undefined) => void;
  /** Whether the caller has given up. */
  readonly isGone: () => boolean;
}

interface Task {
  readonly isGone: () => boolean;
  /** Either completes at once, or occupies a thread. */
  readonly run: () => void;
}

export class Passwords {
  private readonly work: PasswordWork;
  /** By user. */
  private readonly queue = new FairQueue<string, Task>();
  /** By user: a digest of the stored hash and the password that matched it in the current burst. */
  private readonly verified = new Map<string, string>();
  private inFlight = 0;

  constructor(work: PasswordWork) {
    this.work = work;
  }

  /** Returns false, and never calls back, if the queue is full. */
  check(
    user: string,
    password: string,
    storedHash: string,
    { isGone, onResponse }: PasswordCaller<boolean>,
  ): boolean {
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
      this.work.check(significant, storedHash, onChecked);
    };
    return this.enqueue(user, { isGone, run });
  }

  /** Returns false, and never calls back, if the queue is full. */
  hash(password: string, { isGone, onResponse }: PasswordCaller<string>): boolean {
    return this.enqueue(NEW_PASSWORDS, {
      isGone,
      run: () => this.work.hash(password, this.occupyThread(onResponse)),
    });
  }

  private enqueue(user: string, task: Task): boolean {
    const { queue } = this;
    // The request of a cancelled call no longer counts toward its client's memory budget.
    queue.keep(({ isGone }) => !isGone());
    if (queue.lengthOf(user) >= PASSWORDS_OF_A_USER.value || queue.length >= PASSWORDS_WAITING.value)
      return false;
    queue.push(user, task);
    this.drain();
    return true;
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
    while (this.inFlight < (this.work.concurrency ?? 1) && this.queue.length > 0) {
      const task = this.queue.take();
      if (!task.isGone()) task.run();
    }
    if (this.inFlight === 0) this.verified.clear();
  }
}
