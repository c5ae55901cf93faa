/** With `--backup-url`, a member that would begin a new cluster looks at the backup first. */

import { type ByteBudget, errorMessage, HERE, type Logger } from "@etcd-ts/base";
import { Http1Exchange, Http1Server } from "@etcd-ts/http";
import { dataDirectory, RealDisk, walExists } from "@etcd-ts/storage";
import type { Config } from "../../config/config.ts";
import { failStart } from "../../host/bootstrap.ts";

const IDLE_TIMEOUT_MS = 5000;

/** Restores the data directory if that is due. Rejects if the member must not start. */
export async function startFromBackup(
  config: Config,
  log: Logger,
  budget: ByteBudget,
  servePeers: (http: Http1Server) => void,
): Promise<void> {
  const { wal } = dataDirectory(config.dataDir, config.walDir);
  if (config.initialClusterState === "existing" || walExists(new RealDisk(), wal)) return;
  const onUnexpected = (error: unknown) =>
    log.error(HERE, "internal error while handling a request", { error: errorMessage(error) });
  const options = { budget, onUnexpected, idleTimeoutMs: IDLE_TIMEOUT_MS };
  const announce = (header: [string, string]) =>
    servePeers(
      new Http1Server(options, (request) =>
        new Http1Exchange(request).respond(503, [header], "the member is being restored\n"),
      ),
    );
  const { restoreIfLost } = await import("./start-restore-on-demand.ts");
  await restoreIfLost(config, log, announce).catch((error) =>
    failStart({ stage: "bootstrap", reason: errorMessage(error) }, log),
  );
}
