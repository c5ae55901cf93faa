/**
 * Collects the values of all flags from the command line and the environment, and remembers which
 * ones were set. If a flag is set several times, the last value counts. Knows the old names. Does
 * not check values against each other.
 */

import { ok, type ParseResult } from "@etcd-ts/base";
import { nearestName } from "@etcd-ts/command-line";
import { BOOL } from "./kind.ts";
import { BECAME_GATE, GONE, IGNORED, RENAMED } from "./old-flags.ts";
import {
  FLAG_NAMES,
  FLAGS,
  type FlagName,
  initialSettings,
  isFlagName,
  type Settings,
  settingKey,
} from "./server-flags.ts";

const UNKNOWN = Symbol("unknown");

export class FlagSet {
  readonly settings: Settings = initialSettings();
  /** The flags of this version that were set. */
  private readonly explicit = new Set<FlagName>();
  /**
   * Old names that were set, with their text: renamed flags, flags that became gates, and removed
   * ones.
   */
  private readonly old = new Map<string, string>();

  isSet(name: FlagName): boolean {
    return this.explicit.has(name);
  }

  /** Whether exactly this name was given, old or new. */
  wasGiven(name: string): boolean {
    return this.old.has(name) || (isFlagName(name) && this.explicit.has(name));
  }

  get oldNames(): ReadonlyMap<string, string> {
    return this.old;
  }

  isKnown(name: string): boolean {
    return isFlagName(name) || name in RENAMED || name in BECAME_GATE || name in GONE || IGNORED.has(name);
  }

  /** Whether the flag can be given without a value, which means true. */
  isBool(name: string): boolean {
    if (IGNORED.has(name) || name in BECAME_GATE) return true;
    if (name in GONE) return GONE[name]?.isBool === true;
    const flag = name in RENAMED ? RENAMED[name] : name;
    return flag !== undefined && isFlagName(flag) && FLAGS[flag].kind.isBool === true;
  }

  /**
   * Sets a flag. Returns `UNKNOWN` if there is no such flag, or if an old flag no longer accepts
   * this value.
   */
  set(name: string, text: string): ParseResult<undefined> | typeof UNKNOWN {
    if (IGNORED.has(name)) return ok(undefined);
    if (name in GONE) return this.setGone(name, text);
    if (name in BECAME_GATE) return this.setGate(name, text);
    const renamed = RENAMED[name];
    if (renamed !== undefined) this.old.set(name, text);
    return this.setFlag(renamed ?? (name as FlagName), text, renamed === undefined); // No other names are left here.
  }

  private setFlag(name: FlagName, text: string, byItself: boolean): ParseResult<undefined> {
    const key = settingKey(name);
    const value = FLAGS[name].kind.parse(text, this.settings[key]);
    if (!value.ok) return value;
    if (byItself) this.explicit.add(name);
    Object.assign(this.settings, { [key]: value.value });
    return ok(undefined);
  }

  private setGate(name: string, text: string): ParseResult<undefined> {
    const on = BOOL.parse(text, false);
    if (!on.ok) return on;
    this.old.set(name, String(on.value));
    return ok(undefined);
  }

  private setGone(name: string, text: string): ParseResult<undefined> | typeof UNKNOWN {
    const harmless = GONE[name]?.harmless;
    if (harmless !== undefined && !harmless.includes(text)) return UNKNOWN;
    this.old.set(name, text);
    return ok(undefined);
  }
}

/**
 * The result of a command line: its positional arguments, the request for help, or the flag
 * library's message for a mistake.
 */
export type Arguments =
  | { readonly kind: "positional"; readonly words: readonly string[] }
  | { readonly kind: "help" }
  | { readonly kind: "invalid"; readonly text: string };

/** Sets flags from the arguments, up to the first one that is not a flag. */
export function parseArguments(flags: FlagSet, args: readonly string[]): Arguments {
  for (let at = 0; at < args.length; at++) {
    const arg = args[at]!;
    if (!arg.startsWith("-") || arg === "-") return { kind: "positional", words: args.slice(at) };
    if (arg === "--") return { kind: "positional", words: args.slice(at + 1) };
    const [, name = "", value] = /^--?([^=]*)(?:=(.*))?$/s.exec(arg) ?? [];
    if (name === "" || name.startsWith("-")) return usageError(`bad flag syntax: ${arg}`);
    if (name === "help" || name === "h") return { kind: "help" };
    if (!flags.isKnown(name)) return usageError(`flag provided but not defined: -${name}${meant(name)}`);
    const takesNext = value === undefined && !flags.isBool(name);
    if (takesNext && at + 1 === args.length) return usageError(`flag needs an argument: -${name}`);
    const text = value ?? (takesNext ? args[++at]! : "true");
    const outcome = flags.set(name, text);
    if (outcome === UNKNOWN) return usageError(`flag provided but not defined: -${name}`);
    if (!outcome.ok) return usageError(invalidValueText(flags, name, text, outcome.reason));
  }
  return { kind: "positional", words: [] };
}

/** A suggestion for people, below upstream's line. */
function meant(name: string): string {
  const nearest = nearestName(name, FLAG_NAMES);
  return nearest === undefined ? "" : `\nDid you mean --${nearest}?`;
}

function usageError(text: string): Arguments {
  return { kind: "invalid", text };
}

function invalidValueText(flags: FlagSet, name: string, text: string, reason: string): string {
  if (flags.isBool(name)) return `invalid boolean value ${JSON.stringify(text)} for -${name}: ${reason}`;
  return `invalid value ${JSON.stringify(text)} for flag -${name}: ${reason}`;
}

/**
 * Sets a flag from a variable. Returns undefined if that worked, or else the reason; "unknown" if
 * an old flag no longer accepts the value.
 */
export function setFromVariable(
  flags: FlagSet,
  name: string,
  text: string,
): "set" | "unknown" | { readonly reason: string } {
  const outcome = flags.set(name, text);
  if (outcome === UNKNOWN) return "unknown";
  return outcome.ok ? "set" : { reason: outcome.reason };
}
