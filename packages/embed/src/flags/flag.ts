/**
 * A flag of the server: its value, its place in the configuration file, and whether this version
 * supports it.
 */
import type { Kind } from "./kind.ts";

export interface Flag<T> {
  readonly kind: Kind<T>;
  readonly initial: T;
  readonly help: string;
  /** Text that `--help` shows instead of the initial value. */
  readonly shown?: string;
  /** The release that added the flag. Flags without it exist since 3.5 or earlier. */
  readonly since?: "3.6";
  /**
   * Path in the configuration file, with dots. Default: the flag's name. null: a file cannot set
   * it.
   */
  readonly file?: string | null;
  /** Logged if the flag is set. */
  readonly warning?: string;
  /** Why all values except the initial one are rejected, for a feature of a later version. */
  readonly unsupported?: string;
  /**
   * Why any value is accepted without effect, if the flag adjusts a part of upstream that this
   * server does not have.
   */
  readonly noEffect?: string;
}

type Details<T> = Omit<Flag<T>, "kind" | "initial" | "help">;

export function flag<T>(kind: Kind<T>, initial: NoInfer<T>, help: string, details: Details<T> = {}): Flag<T> {
  return { kind, initial, help, ...details };
}

/** A setting that only a file can contain. */
export interface FileSetting<T> {
  readonly kind: Kind<T>;
  readonly initial: T;
  readonly file: string;
}
