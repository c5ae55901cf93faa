/** Creates the audit log from the flags (`--audit-log-file`). */

import { closeSync, openSync } from "node:fs";
import { dirname } from "node:path";
import { ensureDirectory, HERE, systemReason } from "@etcd-ts/base";
import { parseRotationConfig, Timestamps } from "@etcd-ts/logging";
import { AuditTrail } from "@etcd-ts/server";
import { LoggedStartError } from "../../config/start-checks.ts";
import type { Attach, LoadContext } from "../feature.ts";
import { AuditFile } from "./audit-file.ts";

/**
 * Throws if the file cannot be opened: an operator who needs an audit wants no server without one.
 */
export function loadAudit({ config, log, onFatal }: LoadContext): Attach {
  const { auditLogFile: path } = config;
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
  const timeText = millisecondClock();
  const lostLine = (count: number) => `{"time":"${timeText()}","lost_lines":${count}}\n`;
  const file = new AuditFile({ path, rotation: rotation.value, log, lostLine, onFailure: onFatal });
  const trail = new AuditTrail(file.write, timeText);
  return () => ({ tracer: trail, auditTrail: trail, stop: { last: () => file.close() } });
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
