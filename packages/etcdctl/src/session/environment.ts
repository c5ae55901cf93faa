/**
 * Sets global flags from variables, for example `--write-out` from `ETCDCTL_WRITE_OUT`. Like
 * upstream, a variable together with its flag is an error, invalid values are ignored silently, and
 * a switch with an invalid value is off: `ETCDCTL_INSECURE_TRANSPORT=no` asks for TLS.
 */

import { type FlagValue, type Invocation, parseFlagValue } from "@etcd-ts/command-line";
import { GLOBAL_FLAG_LIST, type GlobalFlags } from "./global-flags.ts";

const PREFIX = "ETCDCTL_";

export interface Environment<Values> {
  readonly invocation: Invocation<Values & GlobalFlags>;
  /** Variables without a flag, as `NAME=value`. */
  readonly unknown: readonly string[];
  /** The variable whose flag is also set. Undefined if there is none. */
  readonly conflict: string | undefined;
}

export interface VariableRules {
  /** Variables that the command reads itself. */
  readonly variables?: readonly string[];
  /**
   * Whether `ETCDCTL_COMMAND_TIMEOUT` can shorten the command's time. In upstream, most
   * commands ignore the variable. Here it can only give them more time, so that none fails because
   * of it.
   */
  readonly hasVariableTimeout?: boolean;
}

export function withEnvironment<Values>(
  invocation: Invocation<Values & GlobalFlags>,
  variables: Readonly<Record<string, string | undefined>>,
  { variables: alsoKnown = [], hasVariableTimeout = false }: VariableRules,
): Environment<Values> {
  const flags: Record<string, FlagValue> = {};
  const known = new Set(alsoKnown);
  for (const flag of GLOBAL_FLAG_LIST) {
    const name = variableOf(flag.name);
    const text = variables[name] ?? "";
    if (text === "") continue;
    known.add(name);
    if (invocation.given.has(flag.name as keyof GlobalFlags))
      return { invocation, unknown: [], conflict: name };
    const parsed = parseFlagValue(flag.kind, text);
    if (!parsed.ok && flag.kind !== "bool") continue;
    const value = parsed.ok ? parsed.value : false;
    const isMinimum = flag.name === "command-timeout" && !hasVariableTimeout;
    flags[flag.name] = isMinimum ? Math.max(Number(value), Number(flag.initial)) : value;
  }
  const unknown = Object.entries(variables).flatMap(([name, text = ""]) =>
    name.startsWith(PREFIX) && !known.has(name) ? [`${name}=${text}`] : [],
  );
  const given: typeof invocation.given = { has: (name) => name in flags || invocation.given.has(name) };
  return {
    invocation: { ...invocation, flags: { ...invocation.flags, ...flags }, given },
    unknown,
    conflict: undefined,
  };
}

export function variableOf(flag: string): string {
  return `${PREFIX}${flag.toUpperCase().replaceAll("-", "_")}`;
}
