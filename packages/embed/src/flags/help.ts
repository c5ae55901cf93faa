/** The text for `--help`, for `--version`, and for a mistake in a flag. */
import { formatDuration, showUrls, type Url } from "@etcd-ts/base";
import { FeatureGates, GATE_NAMES, GATES } from "./feature-gates.ts";
import { DURATION } from "./kind.ts";
import { FLAG_GROUPS, FLAGS, type FlagName } from "./server-flags.ts";

export const USAGE = `Usage:

  etcd [flags]
    Run a member.

  etcd --version
    Print the version.

  etcd -h | --help
    Print this help.

  etcd --config-file FILE
    Run a member configured by a YAML or JSON file. Other flags and variables
    are ignored. Durations in the file are whole numbers of nanoseconds.

  etcd gateway start [flags]
    Run a TCP proxy.

  etcd grpc-proxy start [flags]
    Run a gRPC proxy.
`;

export function helpText(): string {
  const groups = FLAG_GROUPS.map(({ title, names }) => `${title}:\n${names.map(flagText).join("")}`);
  return `${groups.join("\n")}`;
}

function flagText(name: FlagName): string {
  const { help, shown, initial, kind } = FLAGS[name];
  const value = shown ?? showValue(initial, kind === DURATION);
  return `  --${name} '${value}'\n    ${help}\n${name === "feature-gates" ? gatesText() : ""}`;
}

function gatesText(): string {
  return GATE_NAMES.map(
    (name) => `    ${name}=true|false (${GATES[name].stage}, default ${GATES[name].on})\n`,
  ).join("");
}

function showValue(value: unknown, isDuration: boolean): string {
  if (isDuration) return formatDuration(Number(value));
  if (value instanceof FeatureGates) return value.toString();
  if (!Array.isArray(value)) return String(value);
  return value.length > 0 && typeof value[0] === "object" ? showUrls(value as Url[]) : value.join(","); // Lists contain either texts or addresses.
}
