/**
 * The certificates and trusted authorities from the configuration: one identity for clients, and
 * one for other members.
 */

import { join } from "node:path";
import { ensureDirectory, HERE, isTls, type Logger, type Url } from "@etcd-ts/base";
import {
  type CertificatePaths,
  ClientIdentity,
  checkHttp2Suites,
  ensureSelfSigned,
  ListenerError,
  RevocationFile,
  ServerIdentity,
  tlsSettings,
} from "@etcd-ts/transport";
import type { Config } from "./config.ts";

/**
 * Returns undefined if no URL uses TLS; the flags' files are not read then. Throws a
 * {@link ListenerError}.
 */
export function clientIdentity(config: Config, log: Logger): ServerIdentity | undefined {
  const urls = [...config.listenClientUrls, ...config.listenClientHttpUrls, ...config.listenMetricsUrls];
  if (!urls.some(isTls)) return undefined;
  const overHttp =
    config.listenClientHttpUrls.length > 0 ? config.listenClientHttpUrls : config.listenClientUrls;
  const error = overHttp.some(isTls) ? checkHttp2Suites(config.cipherSuites) : undefined;
  if (error !== undefined) throw new ListenerError(error);
  const files = ownFiles(config, log, {
    given: { certFile: config.certFile, keyFile: config.keyFile },
    auto: config.autoTls,
    name: "client",
    hosts: urls,
  });
  const identity = new ServerIdentity(
    { ...files, trustedCaFile: config.trustedCaFile, clientCertAuth: config.clientCertAuth },
    settingsOf(config),
    {
      revoked: revocationsIn(config.clientCrlFile),
      allowedCommonNames: config.clientCertAllowedCn,
      allowedHostnames: config.clientCertAllowedHostname,
      verifyAddress: false,
    },
    log,
  );
  log.info(HERE, "starting with client TLS", {
    "tls-info": tlsInfo(files, config.clientCertFile, config.clientKeyFile, config),
    "cipher-suites": config.cipherSuites,
  });
  return identity;
}

/** Returns the TLS identity of the peer port. */
export function peerIdentity(config: Config, log: Logger): ServerIdentity | undefined {
  if (!config.listenPeerUrls.some(isTls)) return undefined;
  const files = ownFiles(config, log, {
    given: { certFile: config.peerCertFile, keyFile: config.peerKeyFile },
    auto: config.peerAutoTls,
    name: "peer",
    hosts: config.listenPeerUrls,
  });
  return new ServerIdentity(
    { ...files, trustedCaFile: config.peerTrustedCaFile, clientCertAuth: config.peerClientCertAuth },
    settingsOf(config),
    {
      revoked: revocationsIn(config.peerCrlFile),
      allowedCommonNames: config.peerCertAllowedCn,
      allowedHostnames: config.peerCertAllowedHostname,
      verifyAddress: !config.peerSkipClientSanVerification,
    },
    log,
  );
}

/** The identity for connections to other members. Throws a {@link ListenerError}. */
export function peerClientIdentity(config: Config, log: Logger): ClientIdentity {
  const files = {
    certFile: config.peerClientCertFile || config.peerCertFile,
    keyFile: config.peerClientKeyFile || config.peerKeyFile,
    trustedCaFile: config.peerTrustedCaFile,
  };
  const checks = {
    verify: !config.peerAutoTls || hasPeerAuthentication(config),
    allowedCommonNames: config.peerCertAllowedCn,
    allowedHostnames: config.peerCertAllowedHostname,
  };
  return new ClientIdentity(files, settingsOf(config), checks, log);
}

/** Each of these flags takes precedence over `--peer-auto-tls`, in both directions. */
function hasPeerAuthentication(config: Config): boolean {
  const { peerCertFile, peerKeyFile, peerTrustedCaFile, peerClientCertAuth } = config;
  return peerClientCertAuth || [peerCertFile, peerKeyFile, peerTrustedCaFile].some((path) => path !== "");
}

interface OwnFiles {
  readonly given: CertificatePaths;
  readonly auto: boolean;
  readonly name: "client" | "peer";
  readonly hosts: readonly Url[];
}

/** Uses the given files. Generates a certificate only if there are none. */
function ownFiles(config: Config, log: Logger, { given, auto, name, hosts }: OwnFiles): CertificatePaths {
  if (!auto) return given;
  if (given.certFile !== "" || given.keyFile !== "") {
    log.warn(HERE, `ignoring ${name} auto TLS since certs given`);
    return given;
  }
  if (name === "peer" && hasPeerAuthentication(config))
    log.warn(
      HERE,
      "peers cannot verify the certificate of --peer-auto-tls; set --peer-cert-file, or remove --peer-trusted-ca-file and --peer-client-cert-auth",
    );
  const directory = join(config.dataDir, "fixtures", name);
  ensureDirectory(directory, 0o700);
  return ensureSelfSigned(
    {
      directory,
      hosts: hosts.map(({ host }) => host),
      validityYears: config.selfSignedCertValidity,
      forPeers: name === "peer",
      now: new Date(),
    },
    log,
  );
}

function revocationsIn(path: string): RevocationFile | undefined {
  return path === "" ? undefined : new RevocationFile(path);
}

function settingsOf(config: Config) {
  const settings = tlsSettings(config);
  if (!settings.ok) throw new ListenerError(settings.reason);
  return settings.value;
}

function tlsInfo(
  { certFile, keyFile }: CertificatePaths,
  clientCert: string,
  clientKey: string,
  { trustedCaFile, clientCertAuth, clientCrlFile }: Config,
): string {
  const requires = clientCertAuth || trustedCaFile !== "";
  return (
    `cert = ${certFile}, key = ${keyFile}, client-cert=${clientCert}, client-key=${clientKey}, ` +
    `trusted-ca = ${trustedCaFile}, client-cert-auth = ${requires}, crl-file = ${clientCrlFile}`
  );
}
