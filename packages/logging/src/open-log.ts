/**
 * Creates the logger from the log's settings. They are checked before anything is opened. The
 * messages for errors are upstream's.
 */
import { err, type LogLevel, ok, type ParseResult, systemReason } from "@etcd-ts/base";
import { FdOutput, openForAppend } from "./fd-output.ts";
import { consoleLine, isPersonReading, jsonLine, type LineFormat, plainLine } from "./line-format.ts";
import { LineLogger, type LogOutput, parseLevel } from "./line-logger.ts";
import { RotatingFile } from "./rotating-file.ts";
import { parseRotationConfig, type RotationConfig } from "./rotation-config.ts";
import { nowMicros, Timestamps } from "./timestamp.ts";

export interface LogSettings {
  readonly logger: string;
  readonly logOutputs: readonly string[];
  readonly logLevel: string;
  readonly logFormat: string;
  readonly enableLogRotation: boolean;
  readonly logRotationConfigJson: string;
}

const STDOUT = 1;
const STDERR = 2;
const DEFAULT = "default";
const JOURNAL = "systemd/journal";
const STREAMS: Readonly<Record<string, number>> = {
  [DEFAULT]: STDERR,
  [JOURNAL]: STDERR,
  stderr: STDERR,
  stdout: STDOUT,
};

/** The log that is used until the settings are known. */
export function defaultLog(
  level: "info" | "debug" = "info",
  format: LineFormat = isPersonReading() ? plainLine : jsonLine,
): LineLogger {
  return new LineLogger({ level, format, outputs: [outputTo(STDERR, format)] });
}

/** `underSystemd`: whether standard error is connected to the journal. */
export function openLog(
  settings: LogSettings,
  underSystemd: boolean,
  formatOverride?: LineFormat,
): ParseResult<LineLogger> {
  const validationError = validateSettings(settings, underSystemd);
  if (validationError !== undefined) return err(validationError);
  const rotation = settings.enableLogRotation
    ? parseRotationConfig(settings.logRotationConfigJson)
    : ok(undefined);
  if (!rotation.ok) return rotation;
  const level = parseLevel(settings.logLevel);
  if (level === undefined) return err(`unrecognized level: ${JSON.stringify(settings.logLevel)}`);
  const format = formatOf(settings.logFormat);
  if (!format.ok) return format;
  return open(settings.logOutputs, level, formatOverride ?? format.value, rotation.value);
}

function validateSettings(
  { logger, logOutputs, enableLogRotation }: LogSettings,
  underSystemd: boolean,
): string | undefined {
  if (logger === "capnslog") return "--logger=capnslog is removed in v3.5";
  if (logger !== "zap") return `unknown logger option ${JSON.stringify(logger)}`;
  if (logOutputs.length > 1 && logOutputs.includes(DEFAULT))
    return `multi logoutput for "default" is not supported yet`;
  if (enableLogRotation && (logOutputs.length !== 1 || logOutputs[0]! in STREAMS)) {
    return "--log-outputs requires a single file path when --log-rotate-config-json is defined";
  }
  if (logOutputs.includes(JOURNAL) && !underSystemd) {
    return "can't find journal (standard error is not connected to it)";
  }
  return undefined;
}

function formatOf(name: string): ParseResult<LineFormat> {
  if (name === "json" || name === "") return ok(jsonLine);
  if (name === "console") return ok(consoleLine);
  return err(`unknown log format: ${name}, supported values json, console`);
}

function open(
  names: readonly string[],
  level: LogLevel,
  format: LineFormat,
  rotation: RotationConfig | undefined,
): ParseResult<LineLogger> {
  const outputs: LogOutput[] = [];
  for (const name of names.length > 0 ? names : [DEFAULT]) {
    const stream = STREAMS[name];
    if (stream !== undefined) outputs.push(outputTo(stream, format));
    else if (rotation !== undefined) outputs.push(new RotatingFile(name, rotation));
    else {
      const file = openFile(name, format);
      if (!file.ok) return file;
      outputs.push(file.value);
    }
  }
  return ok(new LineLogger({ level, format, outputs }));
}

/** The line about dropped lines has the same format as the others. */
function outputTo(fd: number, format: LineFormat): LogOutput {
  const droppedLine = (count: number) =>
    format({
      level: "warn",
      time: new Timestamps().show(nowMicros()),
      logger: "",
      caller: "log/fd-output.ts",
      message: "log lines were dropped: their reader did not take them",
      fields: { count },
    });
  return new FdOutput(fd, { droppedLine });
}

function openFile(path: string, format: LineFormat): ParseResult<LogOutput> {
  try {
    return ok(outputTo(openForAppend(path), format));
  } catch (error) {
    return err(`open sink ${JSON.stringify(path)}: open ${path}: ${systemReason(error)}`);
  }
}
