/**
 * The logger of the executable. It filters lines by level, samples and formats them, and writes
 * them to its outputs at once.
 */
import { type LazyLogFields, type Logger, type LogLevel, redactUrls, resolveFields } from "@etcd-ts/base";
import type { LineFormat } from "./line-format.ts";
import { nowMicros, Timestamps } from "./timestamp.ts";

// The log levels in order, and their names in flags.

const ORDER: readonly LogLevel[] = ["debug", "info", "warn", "error", "panic", "fatal"];

const WORDS: Readonly<Record<string, LogLevel>> = { "": "info", warning: "warn", dpanic: "panic" };

/** A higher rank is more severe. */
export function rank(level: LogLevel): number {
  return ORDER.indexOf(level);
}

/** Parses a level in upper or lower case. Undefined for any other word. */
export function parseLevel(word: string): LogLevel | undefined {
  const lower = word.toLowerCase();
  return WORDS[lower] ?? ORDER.find((level) => level === lower);
}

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
  private readonly core: LogCore;
  private readonly name: string;

  constructor(options: LineLoggerOptions | LogCore, name = "") {
    this.core = options instanceof LogCore ? options : new LogCore(options);
    this.name = name;
  }

  named(name: string): Logger {
    return new LineLogger(this.core, this.name === "" ? name : `${this.name}.${name}`);
  }

  debug(caller: string, message: string, fields?: LazyLogFields): void {
    this.core.write("debug", this.name, caller, message, fields);
  }

  info(caller: string, message: string, fields?: LazyLogFields): void {
    this.core.write("info", this.name, caller, message, fields);
  }

  warn(caller: string, message: string, fields?: LazyLogFields): void {
    this.core.write("warn", this.name, caller, message, fields);
  }

  error(caller: string, message: string, fields?: LazyLogFields): void {
    this.core.write("error", this.name, caller, message, fields);
  }

  panic(caller: string, message: string, fields?: LazyLogFields): void {
    this.core.write("panic", this.name, caller, message, fields);
  }

  fatal(caller: string, message: string, fields?: LazyLogFields): void {
    this.core.write("fatal", this.name, caller, message, fields);
  }
}

/** Shared by a log and all logs that were named after it. */
class LogCore {
  private readonly least: number;
  private readonly format: LineFormat;
  private readonly outputs: readonly LogOutput[];
  private readonly now: () => number;
  private readonly timestamps = new Timestamps();
  private readonly sampler = new Sampler();

  constructor({ level, format, outputs, now = nowMicros }: LineLoggerOptions) {
    this.least = rank(level);
    this.format = format;
    this.outputs = outputs;
    this.now = now;
  }

  write(
    level: LogLevel,
    logger: string,
    caller: string,
    message: string,
    fields: LazyLogFields | undefined,
  ): void {
    const levelRank = rank(level);
    if (levelRank < this.least) return;
    const now = this.now();
    const isAdmitted = this.sampler.admits(levelRank, message, now);
    if (!isAdmitted) return;
    const time = this.timestamps.show(now);
    // Configured URLs appear in many lines, and in the errors that those quote.
    const line = redactUrls(
      this.format({ level, time, logger, caller, message, fields: resolveFields(fields) }),
    );
    if (line !== "") for (const output of this.outputs) output.write(line);
  }
}

const COUNTERS = 4096;
const FIRST = 100;
const THEREAFTER = 100;
const PERIOD_MICROS = 1e6;

/**
 * Limits repeated lines in the log. Within a second, the first hundred lines with the same message
 * and level pass, and then every hundredth one. Counters are found by a hash, so two messages can
 * share one. The memory is fixed.
 */
export class Sampler {
  private readonly counts = new Uint32Array(COUNTERS);
  private readonly ends = new Float64Array(COUNTERS);

  /** Whether this line must be written. */
  admits(levelRank: number, message: string, nowMicros: number): boolean {
    const at = ((hash(message) ^ levelRank) >>> 0) % COUNTERS;
    if (nowMicros >= this.ends[at]!) {
      this.ends[at] = nowMicros + PERIOD_MICROS;
      this.counts[at] = 0;
    }
    const n = ++this.counts[at]!;
    return n <= FIRST || (n - FIRST) % THEREAFTER === 0;
  }
}

/** FNV-1a over the UTF-16 code units. */
function hash(text: string): number {
  let h = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) h = Math.imul(h ^ text.charCodeAt(i), 0x01000193);
  return h >>> 0;
}
