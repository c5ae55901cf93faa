/** Adds the next command to an error that reports a damaged file. Each command is complete. */

import { basename, dirname } from "node:path";
import { shellWord, showUrls } from "@etcd-ts/base";
import { CannotStartError } from "@etcd-ts/server";
import { dataDirectory, RealDisk, type WalError, walExists } from "@etcd-ts/storage";
import type { Config } from "../config/config.ts";

/** Changes the error's message, and returns the error. Others are returned as they are. */
export function withAdvice<T>(error: T, config: Config): T {
  if (!(error instanceof Error) || error.message.includes(NEXT)) return error;
  // Upstream's text for this case, which operators search for.
  if (config.forceNewCluster && error instanceof CannotStartError && error.lacks === "log")
    error.message = `adjusted commit index is ahead of the last WAL entry: ${error.message}`;
  const advice = adviceFor(error, config);
  if (advice !== undefined) error.message += `.${NEXT}${advice}`;
  return error;
}

/** The location of the member's backup and its keys, as arguments of `etcdutl`. */
export function backupWords(config: Config, command: "init" | "restore-cluster" | "repair"): string {
  const placeholder = config.backupRecipients.length > 0 ? "KEY_FILE" : "";
  const identityFile = command === "init" ? "" : config.backupIdentityFile || placeholder;
  const keys = option("secret-file", config.backupSecretFile) + option("identity-file", identityFile);
  return shellWord(config.backupUrl) + keys;
}

const NEXT = " Next step: ";

function adviceFor(error: Error, config: Config): string | undefined {
  const { database } = dataDirectory(config.dataDir, config.walDir);
  // A module that is loaded on demand has its own copies of the error classes.
  const { name, code, lacks } = error as { name: string; code?: string; lacks?: CannotStartError["lacks"] };
  const isUnreadable = name === "DiskError" && error.message === `read ${database}: input/output error`;
  if (name === "DatabaseError" || isUnreadable || lacks === "database") return databaseAdvice(config);
  if ((name === "WalError" && code !== "locked") || lacks === "log")
    return walAdvice(config) + truncationAdvice(error);
  return undefined;
}

function databaseAdvice(config: Config): string {
  const { dataDir, walDir, backupUrl, maxLearners } = config;
  const { database, wal } = dataDirectory(dataDir, walDir);
  if (!walExists(new RealDisk(), wal))
    return `there is no WAL in ${wal}. Mount it, or if this member has never served, run "rm ${shellWord(database)}"`;
  // In a cluster, only a peer is a source that needs no override, and it is the default.
  const isAlone = !config.initialCluster.includes(",");
  const backup = backupUrl === "" || !isAlone ? "" : ` --from-backup ${backupWords(config, "repair")}`;
  const learners = option("max-learners", maxLearners === 1 ? "" : String(maxLearners));
  return `run "etcdutl repair${option("data-dir", dataDir)}${option("wal-dir", walDir)}${learners}${backup}"`;
}

function walAdvice(config: Config): string {
  const { dataDir, walDir, name, backupUrl } = config;
  const { database, root } = dataDirectory(dataDir, walDir);
  const urls = config.initialAdvertisePeerUrls;
  const restore = [
    `etcdutl snapshot restore ${shellWord(database)} --skip-hash-check --bump-revision 1000000000 --mark-compacted`,
    option("data-dir", `${root}.restored`),
    option("name", name),
    option("initial-cluster", urls.map(({ text }) => `${name}=${text}`).join()),
    option("initial-cluster-token", "restored"),
    option("initial-advertise-peer-urls", showUrls(urls)),
  ].join("");
  const backup =
    backupUrl === ""
      ? ""
      : ` The backup may have more; "etcdutl backup list ${backupWords(config, "init")}" shows where it ends.`;
  return `a WAL cannot be repaired. If the other members have a quorum, run "etcdctl member replace ${shellWord(name)} --dead" against one of them. If this is the last member, its own database has all but the last writes: run "${restore}", and start it with that --data-dir.${backup}`;
}

/**
 * Upstream takes some garbage after the last record for the end. Nothing proves that it was no
 * acknowledged record, so the operator decides. A start still checks the rest against the database.
 */
function truncationAdvice(error: Error): string {
  const { path, offset } = error as Partial<WalError>;
  if (path === undefined || !offset) return "";
  const segments = new RealDisk().list(dirname(path)).filter((name) => name.endsWith(".wal"));
  if (basename(path) !== segments.sort().at(-1)) return "";
  const file = shellWord(path);
  return ` Only if the cluster has no other member, first try "cp ${file} ${file}.broken && truncate -s ${offset} ${file}", which keeps the records before the damage, and drops any after it.`;
}

/** Nothing for an empty value. */
function option(name: string, value: string): string {
  return value === "" ? "" : ` --${name} ${shellWord(value)}`;
}
