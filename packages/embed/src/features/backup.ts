/** Creates the continuous backup from the flags (`--backup-url`). */

import { existsSync, readFileSync } from "node:fs";
import { errorMessage, HERE, memoryOfProcess } from "@etcd-ts/base";
import { Backup } from "@etcd-ts/recovery/member";
import { SERVER_VERSION } from "@etcd-ts/server";
import { dataDirectory } from "@etcd-ts/storage";
import { LoggedStartError } from "../config/start-checks.ts";
import { backupWords } from "../host/damage-advice.ts";
import { milliseconds } from "../host/server-config.ts";
import { BACKUP_BACKLOG_BYTES } from "../limits.ts";
import type { Attach, LoadContext } from "./feature.ts";

/** Rejects if the URL or a key is invalid. */
export async function loadBackup({ config, log }: LoadContext): Promise<Attach> {
  const settings = {
    url: config.backupUrl,
    recipients: config.backupRecipients,
    intervalMs: milliseconds(config.backupInterval),
    snapshotIntervalMs: milliseconds(config.backupSnapshotInterval),
    retentionMs: milliseconds(config.backupRetention),
    backlogBytesMax: Math.min(BACKUP_BACKLOG_BYTES, memoryOfProcess() / 16),
    walDirectory: dataDirectory(config.dataDir, config.walDir).wal,
    commandWords: backupWords(config, "init"),
    origin: {
      version: SERVER_VERSION,
      heartbeatMs: config.heartbeatInterval,
      electionMs: config.electionTimeout,
      learnersMax: config.maxLearners,
    },
  };
  const create = async () => {
    const path = config.backupSecretFile;
    return await Backup.create(
      { ...settings, secret: path === "" ? undefined : readFileSync(path, "utf8").trim() },
      log,
    );
  };
  const backup = await create().catch((reason) => {
    const error = errorMessage(reason);
    log.fatal(HERE, "invalid --backup-url, --backup-secret-file or --backup-recipients", { error });
    throw new LoggedStartError(error);
  });
  if (config.backupSecretFile === "")
    log.warn(
      HERE,
      "without --backup-secret-file, whoever can write to the backup controls a restored cluster",
    );
  if (config.backupIdentityFile !== "" && !existsSync(config.backupIdentityFile))
    log.warn(HERE, "--backup-identity-file does not exist, so this member cannot restore");
  return ({ handle, attached }) => {
    backup.attach(handle, attached.find((feature) => feature.compareHashes)!.compareHashes!);
    return {
      start: () => backup.start(),
      stop: { "before-storage": () => backup.stop() },
      metrics: () => backup.families(),
    };
  };
}
