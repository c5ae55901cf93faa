/**
 * Reasons against a start that validation does not find, although they need no file and no socket.
 * Each is reported at its stage, like upstream.
 */
import { HERE, isTls, type Logger, type Url } from "@etcd-ts/base";
import { parseInitialCluster, validateInitialCluster } from "@etcd-ts/peer";
import { tlsSettings } from "@etcd-ts/transport";
import { type Config, compactionRetention } from "./config.ts";

export interface StartFailure {
  readonly stage: "peer listener" | "bootstrap" | "start";
  readonly reason: string;
}

/**
 * `isNewMember`: whether the data directory is empty, so that the flags of the initial cluster
 * count.
 */
export function checkStart(config: Config, isNewMember: boolean): StartFailure | undefined {
  return (
    of("start", reasonOf(tlsSettings(config))) ??
    of("peer listener", peerTlsReason(config)) ??
    of("start", clientTlsReason(config)) ??
    of("start", sharedUrlReason(config)) ??
    of("start", reasonOf(compactionRetention(config))) ??
    of("start", reasonOf(parseInitialCluster(config.initialCluster))) ??
    of("bootstrap", isNewMember ? clusterReason(config) : undefined) ??
    of("start", metricsTlsReason(config))
  );
}

/** Logs the two lines of a start failure. The process must then exit with 1. */
export function logStartFailure(log: Logger, { stage, reason }: StartFailure): void {
  if (stage === "bootstrap") log.error(HERE, "bootstrap failed", { error: reason });
  if (stage === "peer listener") log.error(HERE, "creating peer listener failed", { error: reason });
  log.fatal(HERE, "discovery failed", { error: reason });
}

function of(stage: StartFailure["stage"], reason: string | undefined): StartFailure | undefined {
  return reason === undefined ? undefined : { stage, reason };
}

function reasonOf(outcome: { readonly ok: boolean; readonly reason?: string }): string | undefined {
  return outcome.ok ? undefined : outcome.reason;
}

/** Returns why the option has no effect. Deployment tools set it by default, so it is not fatal. */
export function reusePortReason({ socketReusePort }: Config, nodeVersion: string): string | undefined {
  const [major = 0, minor = 0] = nodeVersion.split(".").map(Number);
  const isAble = major > 22 ? major > 23 || minor >= 1 : major === 22 && minor >= 12;
  return socketReusePort && !isAble
    ? `--socket-reuse-port needs Node 22.12 or newer: this is ${nodeVersion}`
    : undefined;
}

function peerTlsReason({
  listenPeerUrls,
  peerCertFile,
  peerKeyFile,
  peerAutoTls,
}: Config): string | undefined {
  const url = listenPeerUrls.find(isTls);
  const hasFiles = peerCertFile !== "" || peerKeyFile !== "" || peerAutoTls;
  return url && !hasFiles
    ? `cannot listen on TLS for ${url.host}: KeyFile and CertFile are not presented`
    : undefined;
}

function clientTlsReason({
  listenClientUrls,
  listenClientHttpUrls,
  certFile,
  keyFile,
  autoTls,
}: Config): string | undefined {
  const url = [...listenClientUrls, ...listenClientHttpUrls].find(isTls);
  if (url === undefined || certFile !== "" || keyFile !== "" || autoTls) return undefined;
  return `TLS key/cert (--cert-file, --key-file) must be provided for client url ${url.text} with HTTPS scheme`;
}

function sharedUrlReason({ listenClientUrls, listenClientHttpUrls }: Config): string | undefined {
  const isShared = (url: Url): boolean => listenClientUrls.some(({ text }) => text === url.text);
  const url = listenClientHttpUrls.find(isShared);
  return (
    url && `cannot bind both --listen-client-urls and --listen-client-http-urls on the same url ${url.text}`
  );
}

function clusterReason(config: Config): string | undefined {
  if (config.discoverySrv !== "" || config.discoveryEndpoints.length > 0) return undefined;
  const cluster = parseInitialCluster(config.initialCluster);
  return cluster.ok ? validateInitialCluster(cluster.value, config.name) : cluster.reason;
}

function metricsTlsReason({ listenMetricsUrls, certFile, keyFile, autoTls }: Config): string | undefined {
  if (!listenMetricsUrls.some(isTls) || certFile !== "" || keyFile !== "" || autoTls) return undefined;
  return "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url";
}

/** The server cannot start, and the reason is already logged. The process only has to exit. */
export class LoggedStartError extends Error {
  override readonly name = "LoggedStartError";
}
