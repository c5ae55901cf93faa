/**
 * Where raft logs what it does. The lines are upstream's, word for word: operators grep for
 * them and the traces compare them. They are written on role changes, rejections and snapshots,
 * never for an append that succeeds.
 */

import { AssertionError } from "@etcd-ts/base";

export interface Logger {
  debug(text: string): void;
  info(text: string): void;
  warn(text: string): void;
  error(text: string): void;
  /** Called before a bug stops the process. */
  fatal(text: string): void;
}

const ignore = (): void => {};

export const SILENT_LOGGER: Logger = {
  debug: ignore,
  info: ignore,
  warn: ignore,
  error: ignore,
  fatal: ignore,
};

/** Logs a state that raft's safety does not allow, and stops. */
export function panic(logger: Logger, text: string): never {
  logger.fatal(text);
  throw new AssertionError(text);
}
