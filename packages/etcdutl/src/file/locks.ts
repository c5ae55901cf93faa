/**
 * Only one program at a time uses a member's files. A command waits for the lock of the database,
 * for as long as `--timeout` allows.
 */

import { HERE } from "@etcd-ts/base";
import { CommandError, EXIT_PANIC } from "@etcd-ts/command-line";
import { log } from "@etcd-ts/logging";
import { Committer, RealDisk, retryFor } from "@etcd-ts/storage";

const NANOSECONDS_PER_MS = 1e6;

/** Calls `take` until it returns a value or `timeout` nanoseconds have passed (0: no timeout). */
export function waitFor<T>(timeout: number, take: () => T | undefined): T | undefined {
  const shouldRetry = retryFor(timeout === 0 ? Number.POSITIVE_INFINITY : timeout / NANOSECONDS_PER_MS);
  for (;;) {
    const taken = take();
    if (taken !== undefined || !shouldRetry()) return taken;
  }
}

/** Opens the database of a stopped member for changes. Throws if a server has it open. */
export function openForWriting(path: string, timeout: number): Committer {
  const committer = waitFor(timeout, () => Committer.open(new RealDisk(), path, { sync: true }));
  if (committer === undefined) throw databaseIsLocked(path);
  return committer;
}

/**
 * Logs the failure and returns the error of a command that could not get the lock, in
 * upstream's form.
 */
export function databaseIsLocked(path: string): CommandError {
  log.panic(HERE, "failed to open database", { path, error: "timeout" });
  return new CommandError(EXIT_PANIC, "panic: failed to open database");
}
