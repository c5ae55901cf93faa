/** TLS on the two sides of the gRPC proxy. They are independent of each other. */

import { X509Certificate } from "node:crypto";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { ConnectionOptions } from "node:tls";
import { HERE, type Logger } from "@etcd-ts/base";
import {
  ClientIdentity,
  ensureSelfSigned,
  RevocationFile,
  ServerIdentity,
  TlsAcceptor,
  tlsSettings,
} from "@etcd-ts/transport";
import type { GrpcProxyFlags } from "./flags.ts";

export const ANY_NAME = { allowedCommonNames: [], allowedHostnames: [] };

/** TLS toward clients, or undefined for plain text. */
export function listenerTls(flags: GrpcProxyFlags, logger: Logger): TlsAcceptor | undefined {
  const files = {
    certFile: flags["cert-file"],
    keyFile: flags["key-file"],
    trustedCaFile: flags["trusted-ca-file"],
  };
  if (flags["client-crl-file"] !== "" && files.trustedCaFile === "")
    logger.warn(HERE, "--client-crl-file has no effect without --trusted-ca-file");
  if (!Object.values(files).some(Boolean)) {
    if (!flags["auto-tls"]) return undefined;
    const directory = join(flags["data-dir"], "fixtures", "proxy");
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const request = {
      directory,
      hosts: [flags["listen-addr"]],
      validityYears: flags["self-signed-cert-validity"],
      forPeers: false,
      now: new Date(),
    };
    Object.assign(files, ensureSelfSigned(request, logger));
  }
  const settings = tlsSettings({
    tlsMinVersion: flags["tls-min-version"],
    tlsMaxVersion: flags["tls-max-version"],
    cipherSuites: flags["listen-cipher-suites"],
  });
  if (!settings.ok) throw new Error(settings.reason);
  const revoked = flags["client-crl-file"] === "" ? undefined : new RevocationFile(flags["client-crl-file"]);
  const checks = { ...ANY_NAME, revoked, verifyAddress: false };
  const identity = new ServerIdentity({ ...files, clientCertAuth: false }, settings.value, checks, logger);
  logger.info(HERE, "gRPC proxy server TLS", tlsInfo(files));
  return new TlsAcceptor({ identity, protocols: ["h2", "http/1.1"], logger, endpoint: "client" });
}

/**
 * TLS toward members, or undefined if no flag asks for it. The function returns the options for a
 * new connection. It throws if the certificate has a Common Name, even after a rotation: members
 * would treat every client of the proxy as that user.
 */
export function memberTls(flags: GrpcProxyFlags, logger: Logger): (() => ConnectionOptions) | undefined {
  const files = { certFile: flags.cert, keyFile: flags.key, trustedCaFile: flags.cacert };
  const verify = !flags["insecure-skip-tls-verify"];
  if (verify && !Object.values(files).some(Boolean)) return undefined;
  const identity = new ClientIdentity(files, {}, { ...ANY_NAME, verify }, logger);
  const current = () => {
    const options = identity.options();
    const name = options.cert && new X509Certificate(String(options.cert)).toLegacyObject().subject?.CN;
    if (name) throw new Error(`cert has non empty Common Name (${name}): ${flags.cert}`);
    return options;
  };
  current();
  if (!verify)
    logger.warn(
      HERE,
      "--insecure-skip-tls-verify was given, this grpc proxy process skips authentication of etcd server TLS certificates. This option should be enabled only for testing purposes.",
    );
  logger.info(HERE, "gRPC proxy client TLS", tlsInfo(files));
  return current;
}

function tlsInfo(files: Record<"certFile" | "keyFile" | "trustedCaFile", string>) {
  return {
    "tls-info": `cert = ${files.certFile}, key = ${files.keyFile}, trusted-ca = ${files.trustedCaFile}`,
  };
}
