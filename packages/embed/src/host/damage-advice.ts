/** Adds the next command to an error that reports a damaged file. */

import { CannotStartError } from "@etcd-ts/server";
import { DatabaseError, DiskError, dataDirectory, WalError } from "@etcd-ts/storage";
import type { Config } from "../config/config.ts";

/** Changes the error's message, and returns the error. Others are returned as they are. */
export function withAdvice<T>(error: T, config: Config): T {
  if (!(error instanceof Error) || error.message.includes(NEXT)) return error;
  // Upstream's text for this case, which operators search for.
  if (config.forceNewCluster && isWalBehind(error))
    error.message = `adjusted commit index is ahead of the last WAL entry: ${error.message}`;
  const advice = adviceFor(error, config);
  if (advice !== undefined) error.message += `.${NEXT}${advice}`;
  return error;
}

const NEXT = " Next step: ";

function adviceFor(error: Error, { dataDir, walDir, name, backupUrl }: Config): string | undefined {
  const { database } = dataDirectory(dataDir, walDir);
  const isUnreadable = error instanceof DiskError && error.message === `read ${database}: input/output error`;
  if (error instanceof DatabaseError || isUnreadable || isDatabaseBehind(error)) {
    const directories = `--data-dir ${dataDir}${walDir === "" ? "" : ` --wal-dir ${walDir}`}`;
    const backup = backupUrl === "" ? "--from-snapshot FILE" : `--from-backup '${backupUrl}'`;
    return `replace ${database} with "etcdutl repair ${directories} --from-peer CLIENT_URL", or with ${backup} if there is no peer`;
  }
  if (!(error instanceof WalError && error.code !== "locked") && !isWalBehind(error)) return undefined;
  const restore =
    backupUrl === "" ? "etcdutl snapshot restore FILE" : `etcdutl backup restore '${backupUrl}' FILE`;
  return `a WAL cannot be repaired. Replace the member with "etcdctl member replace ${name} --dead", or if no quorum is left, run "${restore}"`;
}

function isDatabaseBehind(error: Error): boolean {
  return error instanceof CannotStartError && error.lacks === "database";
}

function isWalBehind(error: Error): boolean {
  return error instanceof CannotStartError && error.lacks === "log";
}
