/** With `--backup-url`, a member without data looks at the backup before it starts. */

import { type ByteBudget, errorMessage, HERE, type Logger } from "@etcd-ts/base";
import { Http1Exchange, Http1Server } from "@etcd-ts/http";
import { dataDirectory, RealDisk, walExists } from "@etcd-ts/storage";
import type { Config } from "../../config/config.ts";
import { failStart } from "../../host/bootstrap.ts";

const IDLE_TIMEOUT_MS = 5000;

/** Resolves with whether it has restored the data. Rejects if the member must not start. */
export async function startFromBackup(
  config: Config,
  log: Logger,
  budget: ByteBudget,
  servePeers: (http: Http1Server) => void,
): Promise<boolean> {
  const { wal } = dataDirectory(config.dataDir, config.walDir);
  if (walExists(new RealDisk(), wal)) return false;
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
  return await restoreIfLost(config, log, announce).catch((error) =>
    failStart({ stage: "bootstrap", reason: errorMessage(error) }, log),
  );
}
