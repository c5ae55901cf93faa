/** Creates the continuous backup from the flags (`--backup-url`). */

import { accessSync, constants } from "node:fs";
import { Backup } from "@etcd-ts/backup/member";
import { errorMessage, HERE, memoryOfProcess } from "@etcd-ts/base";
import { SERVER_VERSION } from "@etcd-ts/server";
import { LoggedStartError } from "../config/start-checks.ts";
import { milliseconds } from "../host/server-config.ts";
import { BACKUP_BACKLOG } from "../limits.ts";
import type { Attach, LoadContext } from "./feature.ts";

/** Rejects if the URL or a key is invalid. */
export async function loadBackup({ config, log }: LoadContext): Promise<Attach> {
  const settings = {
    url: config.backupUrl,
    recipients: config.backupRecipients,
    intervalMs: milliseconds(config.backupInterval),
    snapshotIntervalMs: milliseconds(config.backupSnapshotInterval),
    retentionMs: milliseconds(config.backupRetention),
    keepDaily: config.backupKeepDaily,
    keepWeekly: config.backupKeepWeekly,
    parent: config.backupParent,
    backlogBytesMax: Math.min(BACKUP_BACKLOG.value, memoryOfProcess() / 16),
    startsTimeline: config.forceNewCluster,
    origin: {
      version: SERVER_VERSION,
      heartbeatMs: config.heartbeatInterval,
      electionMs: config.electionTimeout,
      learnersMax: config.maxLearners,
    },
  };
  const backup = await Backup.create(settings, log).catch((reason) => {
    const error = errorMessage(reason);
    log.fatal(HERE, "invalid --backup-url or --backup-recipients", { error });
    throw new LoggedStartError(error);
  });
  if (config.autoRestore && config.backupRecipients.length > 0) {
    const error = identityFileError(config.backupIdentityFile);
    if (error !== undefined)
      log.warn(HERE, "--auto-restore cannot read the encrypted backup without --backup-identity-file", {
        error,
      });
  }
  return ({ handle, clusterId, attached }) => {
    backup.attach(
      handle,
      { clusterId, name: config.name },
      attached.find((feature) => feature.differsFromPeers)!.differsFromPeers!,
    );
    return {
      start: () => backup.start(),
      stop: { "before-storage": () => backup.stop() },
      metrics: () => backup.families(),
    };
  };
}

/** Does not read the file, which may be a pipe. */
function identityFileError(path: string): string | undefined {
  if (path === "") return "the flag is not set";
  try {
    accessSync(path, constants.R_OK);
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}
