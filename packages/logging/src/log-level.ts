/** The log levels in order, and their names in flags. */
import type { LogLevel } from "@etcd-ts/base";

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
