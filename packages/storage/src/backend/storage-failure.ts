/**
 * A failure on a storage thread, in a form that can be posted to the loop: error objects lose their
 * class on the way. All such failures are fatal.
 */

import { toError } from "@etcd-ts/base";
import { DatabaseError } from "../bbolt/index.ts";
import { DiskError } from "../disk/disk.ts";

export interface StorageFailure {
  readonly name: string;
  readonly message: string;
  readonly stack: string | undefined;
  /** The code of a DiskError. */
  readonly code: string;
  readonly path: string;
}

export function describeFailure(error: unknown): StorageFailure {
  const { name, message, stack } = toError(error);
  const { code, path } = error instanceof DiskError ? error : { code: "", path: "" };
  return { name, message, stack, code, path };
}

/** Rebuilds the error, with its class if callers depend on that. */
export function failureError(failure: StorageFailure): Error {
  if (failure.name === "DiskError") return new DiskError(failure.code, failure.path, failure.message);
  if (failure.name === "DatabaseError") return new DatabaseError(failure.message);
  const error = new Error(failure.message);
  error.name = failure.name;
  if (failure.stack !== undefined) error.stack = failure.stack;
  return error;
}
