/** Creates the audit log from the flags (`--audit-log-file`). */

import { closeSync, openSync } from "node:fs";
import { dirname } from "node:path";
import { ensureDirectory, HERE, type Logger, systemReason } from "@etcd-ts/base";
import { parseRotationConfig, type RotationConfig, Timestamps } from "@etcd-ts/logging";
import { AuditTrail } from "@etcd-ts/server";
import type { Config } from "../../config/config.ts";
import { LoggedStartError } from "../../config/start-checks.ts";
import { AuditFile } from "./audit-file.ts";

export interface Audit {
  readonly trail: AuditTrail;
  readonly file: AuditFile;
}

/**
 * Returns undefined if the audit log is off. Throws if the file cannot be opened: an operator who
 * needs an audit does not want a server without one.
 */
export function auditOf(config: Config, log: Logger, onFailure: (error: Error) => void): Audit | undefined {
  const { auditLogFile: path } = config;
  if (path === "") return undefined;
  const reject = (error: string): never => {
    log.fatal(HERE, "failed to open the audit log", { path, error });
    throw new LoggedStartError(error);
  };
  const rotation = parseRotationConfig(config.logRotationConfigJson);
  if (!rotation.ok) return reject(rotation.reason);
  try {
    ensureDirectory(dirname(path), 0o755);
    closeSync(openSync(path, "a", 0o600));
  } catch (error) {
    return reject(systemReason(error));
  }
  log.info(HERE, "enabled the audit log", { path });
  return openAudit(path, rotation.value, log, onFailure);
}

function openAudit(
  path: string,
  rotation: RotationConfig,
  log: Logger,
  onFailure: (error: Error) => void,
): Audit {
  const timeText = millisecondClock();
  const lostLine = (count: number) => `{"time":"${timeText()}","lost_lines":${count}}\n`;
  const file = new AuditFile({ path, rotation, log, lostLine, onFailure });
  return { file, trail: new AuditTrail(file.write, timeText) };
}

/** Formats the time once per millisecond, since many lines share one. */
function millisecondClock(): () => string {
  const times = new Timestamps();
  let shownMs = Number.NaN;
  let text = "";
  return () => {
    const nowMs = Date.now();
    if (nowMs !== shownMs) {
      shownMs = nowMs;
      text = times.show(nowMs * 1000);
    }
    return text;
  };
}
