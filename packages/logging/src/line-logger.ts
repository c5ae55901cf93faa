/**
 * The logger of the executable. It filters lines by level, samples and formats them, and writes
 * them to its outputs at once.
 */
import { type LogFieldsOrMaker, type Logger, type LogLevel, madeFields } from "@etcd-ts/base";
import type { LineFormat } from "@etcd-ts/command-line";
import { rank } from "./log-level.ts";
import { Sampler } from "./sampler.ts";
import { nowMicros, Timestamps } from "./timestamp.ts";

/** Writes a whole line. Must not throw, since the error could not be reported. */
export interface LogOutput {
  write(line: string): void;
}

export interface LineLoggerOptions {
  readonly level: LogLevel;
  readonly format: LineFormat;
  readonly outputs: readonly LogOutput[];
  /** Microseconds since 1970. Default: the wall clock. */
  readonly now?: () => number;
}

export class LineLogger implements Logger {
  readonly #core: LogCore;
  readonly #name: string;

  constructor(options: LineLoggerOptions | LogCore, name = "") {
    this.#core = options instanceof LogCore ? options : new LogCore(options);
    this.#name = name;
  }

  named(name: string): Logger {
    return new LineLogger(this.#core, this.#name === "" ? name : `${this.#name}.${name}`);
  }

  debug(caller: string, message: string, fields?: LogFieldsOrMaker): void {
    this.#core.write("debug", this.#name, caller, message, fields);
  }

  info(caller: string, message: string, fields?: LogFieldsOrMaker): void {
    this.#core.write("info", this.#name, caller, message, fields);
  }

  warn(caller: string, message: string, fields?: LogFieldsOrMaker): void {
    this.#core.write("warn", this.#name, caller, message, fields);
  }

  error(caller: string, message: string, fields?: LogFieldsOrMaker): void {
    this.#core.write("error", this.#name, caller, message, fields);
  }

  panic(caller: string, message: string, fields?: LogFieldsOrMaker): void {
    this.#core.write("panic", this.#name, caller, message, fields);
  }

  fatal(caller: string, message: string, fields?: LogFieldsOrMaker): void {
    this.#core.write("fatal", this.#name, caller, message, fields);
  }
}

/** Shared by a log and all logs that were named after it. */
class LogCore {
  readonly #least: number;
  readonly #format: LineFormat;
  readonly #outputs: readonly LogOutput[];
  readonly #now: () => number;
  readonly #timestamps = new Timestamps();
  readonly #sampler = new Sampler();

  constructor({ level, format, outputs, now = nowMicros }: LineLoggerOptions) {
    this.#least = rank(level);
    this.#format = format;
    this.#outputs = outputs;
    this.#now = now;
  }

  write(
    level: LogLevel,
    logger: string,
    caller: string,
    message: string,
    fields: LogFieldsOrMaker | undefined,
  ): void {
    const levelRank = rank(level);
    if (levelRank < this.#least) return;
    const now = this.#now();
    if (!this.#sampler.admits(levelRank, message, now)) return;
    const time = this.#timestamps.show(now);
    const line = this.#format({ level, time, logger, caller, message, fields: madeFields(fields) });
    for (const output of this.#outputs) output.write(line);
  }
}
