/** The client's log: JSON lines on standard error, with fields in upstream's order. */

import type { LogFields, LogLevel } from "@etcd-ts/base";
import { jsonLine } from "@etcd-ts/command-line";

export function logLine(
  caller: string,
  level: LogLevel,
  logger: string,
  message: string,
  fields: LogFields,
): void {
  const now = new Date();
  const zone = -now.getTimezoneOffset();
  const local = new Date(now.getTime() + zone * 60_000).toISOString().slice(0, -1);
  const time = `${local}000${zone === 0 ? "Z" : offsetText(zone)}`;
  process.stderr.write(jsonLine({ level, time, logger, caller, message, fields }));
}

function offsetText(minutes: number): string {
  const two = (part: number) => String(part).padStart(2, "0");
  const size = Math.abs(minutes);
  return `${minutes < 0 ? "-" : "+"}${two(Math.floor(size / 60))}${two(size % 60)}`;
}
