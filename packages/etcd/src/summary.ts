/**
 * A few lines for a person who starts the server in a terminal and has chosen a log for people.
 * They go to standard output, in addition to the log. Scripts have no terminal, and never see them.
 */

import { resolve } from "node:path";
import type { Url } from "@etcd-ts/base";
import type { Config } from "@etcd-ts/embed";
import { SERVER_VERSION } from "@etcd-ts/embed";

export function wantsSummary({ logFormat }: Config, isTerminal: boolean): boolean {
  return logFormat === "console" && isTerminal;
}

export function summaryText(config: Config): string {
  const rows: readonly (readonly [string, string])[] = [
    ["clients", list([...config.listenClientUrls, ...config.listenClientHttpUrls])],
    ["members", list(config.listenPeerUrls)],
    ["metrics", list(config.listenMetricsUrls)],
    ["data", resolve(config.dataDir)],
    ["try", firstCommand(config)],
    ["stop", "Ctrl-C"],
  ];
  const lines = rows.flatMap(([what, text]) => (text === "" ? [] : [`  ${what.padEnd(9)}${text}`]));
  return [`\netcd ${SERVER_VERSION} serves as ${JSON.stringify(config.name)}`, ...lines, "", ""].join("\n");
}

/** A command that a new user can try next. */
export function firstCommand({ advertiseClientUrls: [url] }: Config): string {
  const flags = url === undefined || url.text === "http://localhost:2379" ? [] : [`--endpoints=${url.text}`];
  if (url?.scheme === "https") flags.push("--cacert=FILE");
  return ["etcdctl", ...flags, "put greeting hello"].join(" ");
}

function list(urls: readonly Url[]): string {
  return urls.map(({ text }) => text).join("  ");
}
