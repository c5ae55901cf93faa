/**
 * The kinds of values of flags: how to read each kind from the command line, its JSON type in the
 * configuration file, and how to show it. A kind knows nothing about flags.
 */
import {
  err,
  type Nanoseconds,
  ok,
  type ParseResult,
  parseDuration,
  parseUrls,
  type Url,
  uniqueUrls,
} from "@etcd-ts/base";
import { parseBool, parseDecimal, parseInteger } from "@etcd-ts/command-line";
import { FeatureGates, parseFeatureGates } from "./feature-gates.ts";

export interface Kind<T> {
  /** Reads the text of a flag or variable. `current` is the previous value. */
  parse(text: string, current: T): ParseResult<T>;
  /** The type that the value must have in the file, in the words of upstream's messages. */
  readonly fileType: FileType;
  /** Converts the file's value, which already has that type. Default: no conversion. */
  fromFile?(value: FileValue): ParseResult<T>;
  /** Whether the flag can be given without a value, which means true. */
  readonly isBool?: boolean;
}

/**
 * The name of a Go type. Lists are JSON arrays of strings; all others are strings, numbers or
 * booleans.
 */
export type FileType =
  | "string"
  | "bool"
  | "int"
  | "int64"
  | "uint"
  | "uint32"
  | "uint64"
  | "time.Duration"
  | "[]string"
  | NamedString;
type NamedString = "config.V2DeprecationEnum";
export type FileValue = string | number | boolean | readonly string[];

const UINT64_MAX = 2n ** 64n - 1n;
const INT64_MIN = -(2n ** 63n);
const INT64_MAX = 2n ** 63n - 1n;
const UINT32_MAX = 2n ** 32n - 1n;

/** The limits of the file's numeric types, both inclusive. */
export const FILE_NUMBER_LIMITS: Readonly<Record<string, readonly [bigint, bigint]>> = {
  int: [INT64_MIN, INT64_MAX],
  int64: [INT64_MIN, INT64_MAX],
  "time.Duration": [INT64_MIN, INT64_MAX],
  uint: [0n, UINT64_MAX],
  uint64: [0n, UINT64_MAX],
  uint32: [0n, UINT32_MAX],
};

export const STRING: Kind<string> = { parse: ok, fileType: "string" };

export const BOOL: Kind<boolean> = {
  parse(text) {
    const value = parseBool(text);
    return value === undefined ? err("parse error") : ok(value);
  },
  fileType: "bool",
  isBool: true,
};

export const UINT: Kind<number> = { parse: (text) => parseInteger(text, 0n, UINT64_MAX), fileType: "uint" };
export const UINT64: Kind<number> = { ...UINT, fileType: "uint64" };
export const UINT32: Kind<number> = { parse: (text) => parseDecimal(text, UINT32_MAX), fileType: "uint32" };
export const INT: Kind<number> = {
  parse: (text) => parseInteger(text, INT64_MIN, INT64_MAX),
  fileType: "int",
};
export const INT64: Kind<number> = { ...INT, fileType: "int64" };

export const DURATION: Kind<Nanoseconds> = {
  parse(text) {
    const duration = parseDuration(text);
    return duration.ok ? duration : err("parse error");
  },
  fileType: "time.Duration",
};

/** A comma-separated set. */
export const STRINGS: Kind<readonly string[]> = {
  parse: (text) => ok([...new Set(text.split(","))].sort()),
  fileType: "[]string",
};

/** A comma-separated set that is one string in the file, too. */
export const STRINGS_IN_ONE: Kind<readonly string[]> = {
  ...STRINGS,
  fileType: "string",
  fromFile: (value) => STRINGS.parse(String(value), []),
};

/** A set of addresses. An empty text keeps the previous value. */
export const URLS: Kind<readonly Url[]> = {
  parse(text, current) {
    if (text === "") return ok(current);
    const urls = parseUrls(text);
    return urls.ok ? ok(uniqueUrls(urls.value)) : urls;
  },
  fileType: "string",
  fromFile: (value) => URLS.parse(String(value), []),
};

/** Origins: `*`, or a set of addresses. */
export const ORIGINS: Kind<readonly string[]> = {
  parse(text) {
    if (text === "*") return ok(["*"]);
    const urls = parseUrls(text);
    return urls.ok ? ok(uniqueUrls(urls.value).map((url) => url.text)) : urls;
  },
  fileType: "string",
  fromFile: (value) => (value === "" ? ok(["*"]) : ORIGINS.parse(String(value), [])),
};

export const FEATURE_GATES: Kind<FeatureGates> = {
  parse: parseFeatureGates,
  fileType: "string",
  fromFile: (value) => parseFeatureGates(String(value)),
};

/** One of a few words. `reason` makes the message for any other word. */
export function choice<const W extends string>(
  words: readonly W[],
  reason = (_text: string) => "invalid value",
): Kind<W> {
  return {
    parse(text) {
      const word = words.find((candidate) => candidate === text);
      return word === undefined ? err(reason(text)) : ok(word);
    },
    fileType: "string",
  };
}

export const NO_GATES = new FeatureGates();
