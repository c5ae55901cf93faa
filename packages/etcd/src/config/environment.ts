/**
 * Reads flags from variables `ETCD_…`. A variable is used only if its flag is not on the command
 * line. Setting both is fatal.
 */
import { HERE, type Logger, redactFlag, redactVariable } from "@etcd-ts/base";
import { nearestName } from "@etcd-ts/command-line";
import {
  BECAME_GATE,
  FLAG_NAMES,
  type FlagSet,
  GONE,
  IGNORED,
  RENAMED,
  setFromVariable,
} from "@etcd-ts/embed";

export type Environment = Readonly<Record<string, string | undefined>>;

const PREFIX = "ETCD_";

/** Container images set it for their own use. */
const VERSION_VARIABLE = "ETCD_VERSION";

export type EnvironmentResult =
  | { readonly kind: "used" }
  | { readonly kind: "bad"; readonly text: string }
  /** The mistake is already logged. */
  | { readonly kind: "shadowed" };

/** Sets flags from the environment. `given` knows the flags on the command line. */
export function readEnvironment(flags: FlagSet, env: Environment, log: Logger): EnvironmentResult {
  if (env[VERSION_VARIABLE] !== undefined) {
    log.warn(HERE, "cannot set special environment variable", {
      key: VERSION_VARIABLE,
      value: env[VERSION_VARIABLE],
    });
  }
  const known = [
    ...FLAG_NAMES,
    ...Object.keys(RENAMED),
    ...Object.keys(BECAME_GATE),
    ...Object.keys(GONE),
    ...IGNORED,
  ].sort();
  const onCommandLine = new Set(known.filter((name) => flags.wasGiven(name)));
  const understood = new Set<string>();
  for (const name of known) {
    const variable = variableOf(name);
    const text = env[variable];
    if (text === undefined || variable === VERSION_VARIABLE) continue;
    if (onCommandLine.has(name)) return shadowed(variable, log);
    if (text === "") continue;
    const outcome = setFromVariable(flags, name, text);
    if (typeof outcome === "object") {
      return {
        kind: "bad",
        text: `invalid value ${JSON.stringify(text)} for ${variable}: ${outcome.reason}`,
      };
    }
    if (outcome === "unknown") continue;
    understood.add(variable);
    const fields = { "variable-name": variable, "variable-value": redactFlag(name, text) };
    log.info(HERE, "recognized and used environment variable", fields);
  }
  warnUnrecognized(env, understood, log);
  return { kind: "used" };
}

export function variableOf(name: string): string {
  return PREFIX + name.toUpperCase().replaceAll("-", "_");
}

function flagOf(variable: string): string {
  return variable.slice(PREFIX.length).toLowerCase().replaceAll("_", "-");
}

function shadowed(variable: string, log: Logger): EnvironmentResult {
  log.fatal(
    HERE,
    "conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))",
    { "environment-variable": variable },
  );
  return { kind: "shadowed" };
}

function warnUnrecognized(env: Environment, understood: ReadonlySet<string>, log: Logger): void {
  for (const [variable, text = ""] of Object.entries(env)) {
    if (!variable.startsWith(PREFIX) || understood.has(variable) || variable === VERSION_VARIABLE) continue;
    const meant = nearestName(flagOf(variable), FLAG_NAMES);
    log.warn(HERE, "unrecognized environment variable", {
      "environment-variable": `${variable}=${redactVariable(variable, text)}`,
      ...(meant && { "did-you-mean": variableOf(meant) }),
    });
  }
}
