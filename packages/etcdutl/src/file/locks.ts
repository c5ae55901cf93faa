/**
 * Only one program at a time uses a member's files. A command waits for the lock of the database,
 * for as long as `--timeout` allows.
 */

import { CommandError, EXIT_ERROR } from "@etcd-ts/command-line";
import { Committer, RealDisk, retryFor } from "@etcd-ts/storage";

const NANOSECONDS_PER_MS = 1e6;

/** Calls `take` until it returns a value or `timeout` nanoseconds have passed (0: no timeout). */
export function waitFor<T>(timeout: number, take: () => T | undefined): T | undefined {
  const shouldRetry = retryFor(timeout === 0 ? Number.POSITIVE_INFINITY : timeout / NANOSECONDS_PER_MS);
  for (;;) {
    const taken = take();
    if (taken !== undefined) return taken;
    const hasWaited = shouldRetry();
    if (!hasWaited) return undefined;
  }
}

/** Opens the database of a stopped member for changes. Throws if a server has it open. */
export function openForWriting(path: string, timeout: number): Committer {
  const committer = waitFor(timeout, () => Committer.open(new RealDisk(), path, { sync: true }));
  if (committer === undefined) throw databaseIsLocked(path);
  return committer;
}

export function databaseIsLocked(path: string): CommandError {
  return new CommandError(EXIT_ERROR, `${path} is in use: its lock could not be taken within --timeout`);
}
