/**
 * The configuration and logger of an embedded member. Flags are parsed and validated as in the
 * executable. The defaults differ: free loopback ports, advertised as they are bound, and no log.
 */

import { type Logger, showUrls } from "@etcd-ts/base";
import { jsonLine, LineLogger, openLog, parseLevel } from "@etcd-ts/logging";
import type { Config } from "../config/config.ts";
import { validate } from "../config/validate.ts";
import { FlagSet, parseArguments } from "../flags/flag-set.ts";
import { isFlagName } from "../flags/server-flags.ts";
import type { FlagTexts, MemberAddresses } from "./protocol.ts";

const FREE_PORT = "http://127.0.0.1:0";
const LOG_OUTPUT_FLAGS = [
  "logger",
  "log-outputs",
  "log-format",
  "enable-log-rotation",
  "log-rotation-config-json",
];

type LineWriter = (line: string) => void;

/** Throws a `TypeError` with the executable's text if the flags are invalid. */
export function configure(flags: FlagTexts, write: LineWriter | undefined): { config: Config; log: Logger } {
  const set = new FlagSet();
  const all = { "listen-client-urls": FREE_PORT, "listen-peer-urls": FREE_PORT, ...flags };
  const parsed = parseArguments(
    set,
    Object.entries(all).map(([name, text]) => `--${name}=${text}`),
  );
  if (parsed.kind === "invalid") throw new TypeError(parsed.text);
  const obsolete = Object.keys(flags).find((name) => !isFlagName(name));
  if (obsolete !== undefined) throw new TypeError(`"${obsolete}" is not a flag of this version`);
  const config = withAdvertisedUrls({ ...set.settings, isMaxWalsSet: set.isSet("max-wals") }, flags);
  const log = loggerOf(config, flags, write);
  const error = validate(config, (name) => set.isSet(name) || name === "advertise-client-urls", false, log);
  if (error !== undefined) throw new TypeError(error);
  return { config, log };
}

/** Derives from the listening addresses what the flags leave open. */
export function withAdvertisedUrls(config: Config, flags: FlagTexts): Config {
  const peerUrls =
    "initial-advertise-peer-urls" in flags ? config.initialAdvertisePeerUrls : config.listenPeerUrls;
  const hasCluster = ["initial-cluster", "discovery-srv", "discovery-endpoints"].some(
    (name) => name in flags,
  );
  return {
    ...config,
    advertiseClientUrls:
      "advertise-client-urls" in flags ? config.advertiseClientUrls : config.listenClientUrls,
    initialAdvertisePeerUrls: peerUrls,
    initialCluster: hasCluster
      ? config.initialCluster
      : peerUrls.map(({ text }) => `${config.name}=${text}`).join(),
  };
}

export function addressesOf(config: Config): MemberAddresses {
  return {
    clientUrls: config.advertiseClientUrls.map(({ text }) => text),
    peerUrls: config.initialAdvertisePeerUrls.map(({ text }) => text),
    flags: {
      "listen-client-urls": showUrls(config.listenClientUrls),
      "listen-client-http-urls": showUrls(config.listenClientHttpUrls),
      "listen-metrics-urls": showUrls(config.listenMetricsUrls),
      "listen-peer-urls": showUrls(config.listenPeerUrls),
    },
  };
}

function loggerOf(config: Config, flags: FlagTexts, write: LineWriter | undefined): Logger {
  const level = parseLevel(config.logLevel);
  if (level === undefined) throw new TypeError(`unrecognized level: ${JSON.stringify(config.logLevel)}`);
  const outputFlag = LOG_OUTPUT_FLAGS.find((name) => name in flags);
  if (write !== undefined) {
    if (outputFlag !== undefined) throw new TypeError(`the flag "${outputFlag}" cannot be used with onLog`);
    return new LineLogger({ level, format: jsonLine, outputs: [{ write }] });
  }
  if (outputFlag === undefined && !("log-level" in flags))
    return new LineLogger({ level: "fatal", format: jsonLine, outputs: [] });
  const opened = openLog(config, process.env.JOURNAL_STREAM !== undefined);
  if (!opened.ok) throw new TypeError(opened.reason);
  return opened.value;
}
