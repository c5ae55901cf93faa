/** Creates the continuous backup from the flags (`--backup-url`). */

import type { Backup } from "@etcd-ts/backup/member";
import { errorMessage, HERE, type Logger, memoryOfProcess } from "@etcd-ts/base";
import { SERVER_VERSION } from "@etcd-ts/server";
import type { Config } from "../config/config.ts";
import { LoggedStartError } from "../config/start-checks.ts";
import { BACKUP_BACKLOG } from "../limits.ts";
import { milliseconds } from "../host/server-config.ts";

/** Returns undefined if backup is off. Throws if its URL or a key is invalid. */
export async function backupOf(config: Config, log: Logger): Promise<Backup | undefined> {
  if (config.backupUrl === "") return undefined;
  const settings = {
    url: config.backupUrl,
    recipients: config.backupRecipients,
    intervalMs: milliseconds(config.backupInterval),
    snapshotIntervalMs: milliseconds(config.backupSnapshotInterval),
    retentionMs: milliseconds(config.backupRetention),
    backlogBytesMax: Math.min(BACKUP_BACKLOG.value, memoryOfProcess() / 16),
    startsTimeline: config.forceNewCluster,
    origin: {
      version: SERVER_VERSION,
      heartbeatMs: config.heartbeatInterval,
      electionMs: config.electionTimeout,
      learnersMax: config.maxLearners,
    },
  };
  try {
    return await (await import("@etcd-ts/backup/member")).Backup.create(settings, log);
  } catch (reason) {
    const error = errorMessage(reason);
    log.fatal(HERE, "invalid --backup-url or --backup-recipients", { error });
    throw new LoggedStartError(error);
  }
}
