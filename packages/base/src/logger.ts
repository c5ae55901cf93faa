/**
 * The log for operators, for code of any layer: a level, the place in the code, a constant message,
 * and named fields. The interface does no I/O and reads no clock. The executable provides the
 * implementation.
 */

export type LogLevel = "debug" | "info" | "warn" | "error" | "panic" | "fatal";

export type LogValue =
  | string
  | number
  | bigint
  | boolean
  | null
  | undefined
  | readonly LogValue[]
  | { readonly [name: string]: LogValue };

/**
 * Shown in order of insertion; undefined fields are left out. Pass bytes, errors and durations as
 * text.
 */
export type LogFields = Readonly<Record<string, LogValue>>;

/** Pass expensive fields as a function. It is called only if the line is written. */
export type LazyLogFields = LogFields | (() => LogFields);

export function resolveFields(fields: LazyLogFields | undefined): LogFields | undefined {
  return typeof fields === "function" ? fields() : fields;
}

/**
 * The place of the log call, as `directory/file.ts:line`. The build fills it in
 * (`dev/tools/src/build/plugins.ts`). It is empty in tests of single modules.
 */
export const HERE: string = "";

export interface Logger {
  debug(caller: string, message: string, fields?: LazyLogFields): void;
  info(caller: string, message: string, fields?: LazyLogFields): void;
  warn(caller: string, message: string, fields?: LazyLogFields): void;
  error(caller: string, message: string, fields?: LazyLogFields): void;
  /** Logs the last line before a bug stops the process. The caller stops it. */
  panic(caller: string, message: string, fields?: LazyLogFields): void;
  /** Logs the last line before any other fatal error. The caller stops the process. */
  fatal(caller: string, message: string, fields?: LazyLogFields): void;
  /** The same log with a `logger` field, such as "raft". */
  named(name: string): Logger;
}

const ignore = (): void => {};

export const SILENT_LOGGER: Logger = {
  debug: ignore,
  info: ignore,
  warn: ignore,
  error: ignore,
  panic: ignore,
  fatal: ignore,
  named: () => SILENT_LOGGER,
};
