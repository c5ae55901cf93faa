/**
 * The forms of a log line: upstream's JSON and tab-separated columns, and plain text for a person.
 * The text includes the line feed.
 *
 *     {"level":"info","ts":"2026-01-02T03:04:05.123456Z","logger":"raft","caller":"a.ts:1", …}
 *     2026-01-02T03:04:05.123456Z⇥info⇥raft⇥a.ts:1⇥text⇥{"field": 1}
 *     warning: text (field=1)
 */
import { isatty } from "node:tty";
import {
  type LazyLogFields,
  type LogFields,
  type Logger,
  type LogLevel,
  type LogValue,
  resolveFields,
} from "@etcd-ts/base";

export interface LogLine {
  readonly level: LogLevel;
  readonly time: string;
  /** Empty for the unnamed log. */
  readonly logger: string;
  readonly caller: string;
  readonly message: string;
  readonly fields: LogFields | undefined;
}

/** An empty result omits the line. */
export type LineFormat = (line: LogLine) => string;

export const jsonLine: LineFormat = ({ level, time, logger, caller, message, fields }) => {
  const name = logger === "" ? "" : `,"logger":${JSON.stringify(logger)}`;
  const head = `{"level":"${level}","ts":"${time}"${name},"caller":${JSON.stringify(caller)},"msg":${JSON.stringify(message)}`;
  const tail = fields === undefined ? "" : members(fields, ",", ":");
  return tail === "" ? `${head}}\n` : `${head},${tail}}\n`;
};

export const consoleLine: LineFormat = ({ level, time, logger, caller, message, fields }) => {
  const columns = logger === "" ? [time, level, caller, message] : [time, level, logger, caller, message];
  const tail = fields === undefined ? "" : members(fields, ", ", ": ");
  if (tail !== "") columns.push(`{${tail}}`);
  return `${columns.join("\t")}\n`;
};

/**
 * Whether a person reads standard error. Tools that match upstream's output on a pseudo-terminal
 * give it no type or no size, and `TERM=dumb` requests that output explicitly.
 */
export function isPersonReading(): boolean {
  return (process.env.TERM || "dumb") !== "dumb" && isatty(2) && process.stderr.columns > 0;
}

export function plainLine(line: Pick<LogLine, "level" | "message" | "fields">): string {
  const { error, stacktrace, ...rest } = line.fields ?? {};
  const label = line.level === "info" ? "" : `${line.level === "warn" ? "warning" : line.level}: `;
  const show = (value: LogValue) => (typeof value === "string" ? value : encode(value, ",", ":"));
  const details = Object.entries(rest).flatMap(([name, value]) =>
    value === undefined || value === "" ? [] : `${name}=${show(value)}`,
  );
  const reason = error ? `: ${show(error)}` : "";
  const text = `${label}${line.message}${reason}${details.length > 0 ? ` (${details.join(", ")})` : ""}`;
  // Remote clients choose some of these texts, and must not control the terminal.
  const safe = (part: string) => part.replace(/\p{Cc}/gu, encodeURIComponent);
  return [text, ...(stacktrace ? show(stacktrace).split("\n") : []), ""].map(safe).join("\n");
}

function members(fields: LogFields, comma: string, colon: string): string {
  let text = "";
  for (const name of Object.keys(fields)) {
    const value = fields[name];
    if (value === undefined) continue;
    if (text !== "") text += comma;
    text += `${JSON.stringify(name)}${colon}${encode(value, comma, colon)}`;
  }
  return text;
}

function encode(value: LogValue, comma: string, colon: string): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "number" && !Number.isFinite(value)) return `"${value}"`;
  if (value === undefined || value === null) return "null";
  if (typeof value !== "object") return String(value);
  if (isList(value)) return `[${value.map((item) => encode(item, comma, colon)).join(comma)}]`;
  return `{${members(value, comma, colon)}}`;
}

function isList(value: readonly LogValue[] | LogFields): value is readonly LogValue[] {
  return Array.isArray(value);
}

// The log of a tool: columns separated by tabs on standard error, with the time in seconds.

export const log: Pick<Logger, "info" | "warn"> = {
  info: (caller, message, fields) => write("info", caller, message, fields),
  warn: (caller, message, fields) => write("warn", caller, message, fields),
};

function write(level: LogLevel, caller: string, message: string, fields: LazyLogFields | undefined): void {
  const line = {
    level,
    time: timeText(new Date()),
    logger: "",
    caller,
    message,
    fields: resolveFields(fields),
  };
  if (!isPersonReading()) process.stderr.write(consoleLine(line));
  else process.stderr.write(level === "info" ? `${message}\n` : plainLine(line));
}

/** RFC 3339 with the local time zone's offset, or `Z` for UTC. */
export function timeText(date: Date): string {
  const offset = -date.getTimezoneOffset();
  const local = new Date(date.getTime() + offset * 60_000).toISOString().slice(0, 19);
  const two = (number: number) => String(Math.abs(number)).padStart(2, "0");
  const zone = `${offset < 0 ? "-" : "+"}${two(Math.trunc(offset / 60))}:${two(offset % 60)}`;
  return `${local}${offset === 0 ? "Z" : zone}`;
}
