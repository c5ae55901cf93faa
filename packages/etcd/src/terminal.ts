/** What a person sees who starts the server at a terminal: a brief log, and a summary. */

import { resolve } from "node:path";
import { releaseName, type Url } from "@etcd-ts/base";
import type { Config } from "@etcd-ts/embed";
import { SERVER_VERSION } from "@etcd-ts/embed";
import { type LineFormat, plainLine } from "@etcd-ts/logging";

/** Informational messages that the brief log keeps. */
const NOTABLE =
  /^(starting an etcd|loaded server conf|raft\.node: |ready to serve|received signal|closed etcd)/;
/** Warnings and errors that upstream logs at every default start, or at every stop. */
const ROUTINE =
  /^(Running http and grpc|it isn't recommended|'data-dir' was|simple token is|setting up serving from|stopp(ing|ed) \w+ grpc server)/;

export const terminalLine: LineFormat = (line) => `${line.time.slice(11, 19)} ${plainLine(line)}`;

export const briefLine: LineFormat = (line) => {
  const { level, message, fields } = line;
  if (level === "info") return NOTABLE.test(message) ? terminalLine({ ...line, fields: undefined }) : "";
  if (ROUTINE.test(message)) return "";
  // Upstream's messages for every failed start, whatever the cause.
  if (message === "discovery failed" || message === "listener failed" || message === "failed to verify flags")
    return terminalLine({
      ...line,
      level: "fatal",
      message: "cannot start",
      fields: { error: fields?.error },
    });
  return terminalLine({ ...line, fields: { ...fields, "local-member-id": undefined } });
};

export function summaryText(config: Config, etcdctl = "etcdctl"): string {
  const web = [...config.listenClientHttpUrls, ...config.listenClientUrls].find(({ scheme }) =>
    scheme.startsWith("http"),
  );
  const rows: readonly (readonly [string, string])[] = [
    ["release", `etcd-ts ${releaseName()}`],
    ["clients", list([...config.listenClientUrls, ...config.listenClientHttpUrls])],
    ["peers", list(config.listenPeerUrls)],
    ["metrics", list(config.listenMetricsUrls)],
    [
      "console",
      (config.console || config.consoleReadOnly) && web
        ? `${web.text.replace(/\b0\.0\.0\.0|\[::\]/, "localhost")}/console`
        : "",
    ],
    ["data", resolve(config.dataDir)],
    ["try", firstCommand(config, etcdctl)],
    ["log", "--log-level=info shows every message"],
    ["stop", "Ctrl-C"],
  ];
  const lines = rows.flatMap(([what, text]) => (text === "" ? [] : [`  ${what.padEnd(9)}${text}`]));
  return [`\netcd ${SERVER_VERSION} is serving as ${JSON.stringify(config.name)}`, ...lines, "", ""].join(
    "\n",
  );
}

/** A command that a new user can try next. */
export function firstCommand({ advertiseClientUrls: [url] }: Config, etcdctl = "etcdctl"): string {
  const flags = url === undefined || url.text === "http://localhost:2379" ? [] : [`--endpoints=${url.text}`];
  if (url?.scheme === "https") flags.push("--cacert=FILE");
  return [etcdctl, ...flags, "put greeting hello"].join(" ");
}

function list(urls: readonly Url[]): string {
  return urls.map(({ text }) => text).join("  ");
}
