/**
 * Turns the command line into a configuration and a log. Or it ends the program: with the help, the
 * version, or upstream's message for a mistake. The exit code is 2 for a syntax error in a
 * flag, and 1 for any other mistake.
 */

import { readFileSync } from "node:fs";
import { HERE, type Logger, redactArguments, redactUrls, systemReason } from "@etcd-ts/base";
import type { Config, IsSet } from "@etcd-ts/embed";
import {
  BECAME_GATE,
  conflictingNamesError,
  defaultHost,
  FLAG_NAMES,
  FLAGS,
  FlagSet,
  fillDefaults,
  fillInitialCluster,
  flagAndGate,
  helpText,
  oldNameWarning,
  parseArguments,
  RENAMED,
  type Settings,
  UNSET_ADVERTISE_CLIENT_URLS,
  USAGE,
  validate,
  versionText,
} from "@etcd-ts/embed";
import type { LineLogger } from "@etcd-ts/logging";
import { defaultLog, openLog } from "@etcd-ts/logging";
import { briefLine, terminalLine } from "../terminal.ts";
import { readConfigFile } from "./config-file.ts";
import { type Environment, readEnvironment } from "./environment.ts";

export interface StartUpHost {
  /** The arguments after the program's name. */
  readonly words: readonly string[];
  readonly env: Environment;
  readonly print: (text: string) => void;
  readonly printError: (text: string) => void;
  /** The log that is used until the configuration is known. */
  readonly log?: Logger;
  /** Whether a person reads standard error. */
  readonly isPerson?: boolean;
}

export type StartUp =
  | { readonly kind: "exit"; readonly code: number }
  | { readonly kind: "run"; readonly config: Config; readonly log: Logger };

const EXIT_MISTAKE = 1;
const EXIT_SYNTAX = 2;

/** A configuration before validation. */
interface RequestedConfig {
  readonly settings: Settings;
  readonly isSet: IsSet;
  readonly fromFile: boolean;
}

export function startUp(host: StartUpHost): StartUp {
  const {
    words,
    env,
    print,
    printError,
    log = defaultLog("info", host.isPerson ? briefLine : undefined),
  } = host;
  const flags = new FlagSet();
  const line = parseArguments(flags, words.slice(1));
  switch (line.kind) {
    case "help":
      printError(USAGE);
      print(`\n${helpText()}\n`);
      return exit(0);
    case "invalid":
      printError(`${redactUrls(line.text)}\n${USAGE}\n`);
      return exit(EXIT_SYNTAX);
    case "positional":
      if (line.words.length > 0)
        return fail(host, log, `${JSON.stringify(line.words[0])} is not a valid flag`);
  }
  if (flags.settings.version) {
    print(versionText());
    return exit(0);
  }
  const path = flags.settings.configFile || env.ETCD_CONFIG_FILE || "";
  const requested = path === "" ? fromFlags(host, flags, log) : fromFile(host, path, log);
  return "kind" in requested ? requested : resolveConfig(host, requested, log);
}

function fromFlags(host: StartUpHost, flags: FlagSet, log: Logger): RequestedConfig | StartUp {
  const environment = readEnvironment(flags, host.env, log);
  if (environment.kind === "shadowed") return exit(EXIT_MISTAKE);
  if (environment.kind === "bad") return fail(host, log, environment.text);
  const problem = settleOldNames(flags, log);
  if (problem !== undefined) return fail(host, log, problem);
  const { settings } = flags;
  if (settings.discoveryFallback === "proxy") {
    return fail(host, log, `v2 proxy is deprecated, and --discovery-fallback can't be configured as "proxy"`);
  }
  const isSet: IsSet = (name) => flags.isSet(name);
  fillInitialCluster(settings, isSet);
  return { settings, isSet, fromFile: false };
}

function fromFile(host: StartUpHost, path: string, log: Logger): RequestedConfig | StartUp {
  log.info(
    HERE,
    "loaded server configuration, other configuration command line flags and environment variables will be ignored if provided",
    { path },
  );
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (error) {
    return fail(host, log, `open ${path}: ${systemReason(error)}`);
  }
  const file = readConfigFile(text);
  if (file.ok) {
    const { settings, isSet, oldNames, unknownKeys } = file.value;
    for (const [key, meant] of unknownKeys) warnUnknownKey(log, key, meant);
    for (const [name, text] of oldNames) log.warn(HERE, oldNameWarning(name, text));
    fillInitialCluster(settings, isSet);
    return { settings, isSet, fromFile: true };
  }
  if ("reason" in file) return fail(host, log, file.reason);
  host.printError(`${redactUrls(file.printed)}\n`);
  return exit(EXIT_MISTAKE);
}

/**
 * Warns only if there is a similar known key. Other unknown keys are probably for another release,
 * and do no harm.
 */
function warnUnknownKey(log: Logger, key: string, meant: string | undefined): void {
  if (meant === undefined) log.info(HERE, "unknown key in the configuration file", { key });
  else
    log.warn(HERE, "unknown key in the configuration file", {
      key,
      "did-you-mean": meant,
    });
}

/**
 * An old name together with its new name is a mistake. Otherwise old names work, with a warning.
 */
function settleOldNames(flags: FlagSet, log: Logger): string | undefined {
  for (const [name, text] of flags.oldNames) {
    const [renamed, gate] = [RENAMED[name], BECAME_GATE[name]];
    if (renamed !== undefined && flags.isSet(renamed)) return conflictingNamesError(name, renamed);
    const { featureGates } = flags.settings;
    if (gate !== undefined && featureGates.isSet(gate))
      return flagAndGate(name, text, gate, featureGates.isOn(gate));
    if (gate !== undefined) flags.settings.featureGates = featureGates.with(gate, text === "true");
    log.warn(HERE, oldNameWarning(name, text));
  }
  return undefined;
}

function resolveConfig(
  host: StartUpHost,
  { settings, isSet, fromFile }: RequestedConfig,
  earlyLog: Logger,
): StartUp {
  const isPlain = host.isPerson && !isSet("log-format") && !isSet("log-outputs");
  const plainFormat = isSet("log-level") ? terminalLine : briefLine;
  const opened = openLog(settings, host.env.JOURNAL_STREAM !== undefined, isPlain ? plainFormat : undefined);
  if (!opened.ok) return fail(host, earlyLog, opened.reason);
  const log: LineLogger = opened.value;
  const problem = validate(settings, isSet, fromFile, log);
  for (const name of fromFile ? [] : FLAG_NAMES) {
    const { warning } = FLAGS[name];
    if (warning !== undefined && isSet(name)) log.warn(HERE, warning);
  }
  // If the configuration file is invalid, none of its settings is used, not even its log.
  if (problem !== undefined) return fail(host, fromFile ? earlyLog : log, problem);
  log.info(HERE, "Running: ", { args: redactArguments(host.words) });
  fillDefaults(settings, defaultHost, log);
  return { kind: "run", config: { ...settings, isMaxWalsSet: isSet("max-wals") }, log };
}

function fail(host: StartUpHost, log: Logger, reason: string): StartUp {
  log.info(HERE, "Running: ", { args: redactArguments(host.words) });
  log.warn(HERE, "failed to verify flags", { error: reason });
  if (reason === UNSET_ADVERTISE_CLIENT_URLS) {
    log.warn(HERE, "advertise client URLs are not set", { error: reason });
  }
  return exit(EXIT_MISTAKE);
}

function exit(code: number): StartUp {
  return { kind: "exit", code };
}
