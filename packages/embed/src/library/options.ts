/** The options of `startEtcd` and `startCluster`, and their checks for callers without types. */

import type { ConnectOptions } from "@etcd-ts/client/node";
import type { FlagName } from "../flags/server-flags.ts";

/**
 * Flags of the `etcd` program without their dashes, as in `{ "quota-backend-bytes": 1e6 }`.
 * Durations are strings such as `"5s"`. Arrays are joined with commas.
 */
export type ServerFlags = {
  readonly [Name in Exclude<FlagName, "name" | "data-dir" | "config-file" | "version">]?:
    | string
    | number
    | boolean
    | readonly string[]
    | undefined;
};

/** A line of a member's log, with the fields of the JSON format. */
export interface LogEntry {
  readonly level: "debug" | "info" | "warn" | "error" | "panic" | "fatal";
  /** The time in ISO 8601. */
  readonly ts: string;
  readonly msg: string;
  readonly [field: string]: unknown;
}

/** The options that a server and a cluster have in common. */
export interface StartOptions {
  /** Further settings. `ETCD_*` variables are not read. */
  readonly flags?: ServerFlags | undefined;
  /** Receives the log entries. Without it or a log flag, nothing is logged. */
  readonly onLog?: ((entry: LogEntry, memberName: string) => void) | undefined;
  /** Cancels the start, which rejects with the signal's reason. Later, it calls `close()`. */
  readonly signal?: AbortSignal | undefined;
}

export interface ServerOptions extends StartOptions {
  /** The member's name. Default: `embedded`. */
  readonly name?: string | undefined;
  /** Keeps the data here, durably. Default: a temporary directory that `close()` removes. */
  readonly dataDir?: string | undefined;
  /** The client port on 127.0.0.1. Default: 0, which selects a free port. */
  readonly port?: number | undefined;
}

export interface ClusterOptions extends StartOptions {
  /** The number of members, from 1 to 9. Default: 3. */
  readonly members?: number | undefined;
}

/** The options of `client()`. */
export interface ClientOptions extends ConnectOptions {
  /** Passes calls to the member's thread without a socket, and so without TLS. Default: false. */
  readonly inProcess?: boolean | undefined;
}

type Rule = readonly [expected: string, isValid: (value: unknown) => boolean];

/** @internal */
export const isObject = (value: unknown): value is object =>
  typeof value === "object" && value !== null && !Array.isArray(value);
const isFlagValue = (value: unknown) =>
  Array.isArray(value)
    ? value.every((item) => typeof item === "string")
    : ["string", "number", "boolean", "undefined"].includes(typeof value);
const integer = (min: number, max: number): Rule => [
  `an integer from ${min} to ${max}`,
  (value) => Number.isInteger(value) && Number(value) >= min && Number(value) <= max,
];
const TEXT: Rule = ["a non-empty string", (value) => typeof value === "string" && value !== ""];

const RULES: Readonly<Record<keyof (ServerOptions & ClusterOptions) | "inProcess", Rule>> = {
  flags: [
    "an object of strings, numbers, booleans or string arrays",
    (value) => isObject(value) && Object.values(value).every(isFlagValue),
  ],
  onLog: ["a function", (value) => typeof value === "function"],
  signal: ["an AbortSignal", (value) => isObject(value) && "throwIfAborted" in value],
  inProcess: ["a boolean", (value) => typeof value === "boolean"],
  name: TEXT,
  dataDir: TEXT,
  port: integer(0, 65_535),
  members: integer(1, 9),
};

/** @internal Throws a `TypeError` for an unknown or invalid option. */
export function checkOptions(options: unknown, names: readonly (keyof typeof RULES)[]): void {
  if (!isObject(options)) throw new TypeError("the options must be an object");
  for (const [key, value] of Object.entries(options)) {
    const name = names.find((candidate) => candidate === key);
    if (name === undefined) throw new TypeError(`unknown option "${key}"; expected ${names.join(", ")}`);
    const [expected, isValid] = RULES[name];
    if (value !== undefined && !isValid(value)) throw new TypeError(`"${name}" must be ${expected}`);
  }
}

/** @internal Returns the flags as text. Throws a `TypeError` if one of `reserved` is among them. */
export function flagTexts(
  flags: ServerFlags | undefined,
  reserved: readonly string[],
): Record<string, string> {
  const given = Object.entries(flags ?? {}).filter(([, value]) => value !== undefined);
  for (const [name] of given) {
    if (["name", "data-dir", "config-file", "version", ...reserved].includes(name))
      throw new TypeError(`the flag "${name}" cannot be used here, because the options determine it`);
  }
  return Object.fromEntries(given.map(([name, value]) => [name, String(value)]));
}
