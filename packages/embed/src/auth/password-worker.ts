/** A thread that checks and hashes passwords with bcrypt, one at a time and in order. */

import { parentPort, workerData } from "node:worker_threads";
import { compareSync, genSaltSync, hashSync } from "bcryptjs";
import type { PasswordResult, PasswordTask, PasswordWorkerData } from "./password-pool.ts";

const { cost } = workerData as PasswordWorkerData;

parentPort!.on("message", (task: PasswordTask) => {
  parentPort!.postMessage(resultOf(task));
});

function resultOf({ password, storedHash }: PasswordTask): PasswordResult {
  return storedHash === undefined ? hash(password) : isRight(password, storedHash);
}

/** If the stored hash is invalid, no password is right. */
function isRight(password: string, storedHash: string): boolean {
  try {
    return compareSync(password, storedHash);
  } catch {
    return false;
  }
}

/** Upstream writes the version `2a`. For passwords of up to 72 bytes it is the same as `2b`. */
function hash(password: string): string {
  return hashSync(password, genSaltSync(cost).replace("$2b$", "$2a$"));
}
