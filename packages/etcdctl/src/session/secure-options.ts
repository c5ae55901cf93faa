/** Reads the TLS settings from the flags. */

import { readFileSync } from "node:fs";
import { HERE } from "@etcd-ts/base";
import { CommandError, EXIT_BAD_ARGUMENTS, type Invocation } from "@etcd-ts/command-line";
import { checkKeyPair, parseCertificates } from "@etcd-ts/transport";
import { logLine } from "./client-log.ts";
import type { GlobalFlags } from "./global-flags.ts";

export interface SecureOptions {
  /** Whether endpoints without a scheme use TLS. */
  readonly tlsByDefault: boolean;
  readonly ca: Buffer | undefined;
  readonly cert: Buffer | undefined;
  readonly key: Buffer | undefined;
  readonly skipsVerification: boolean;
  /** The name that every server must have. Empty: the host of each endpoint. */
  readonly serverName: string;
}

export function secureOptions({
  invocation: { flags, given },
}: {
  readonly invocation: Invocation<GlobalFlags>;
}): SecureOptions {
  for (const flag of ["cert", "key", "cacert"] as const) {
    if (given.has(flag) && flags[flag] === "")
      throw new CommandError(EXIT_BAD_ARGUMENTS, `empty string is passed to --${flag} option`);
  }
  const { cert: certFile, key: keyFile, cacert: caFile } = flags;
  if ((certFile === "") !== (keyFile === "")) {
    const files = `[key: ${keyFile}, cert: ${certFile}]`;
    throw new CommandError(EXIT_BAD_ARGUMENTS, `KeyFile and CertFile must both be present${files}`);
  }
  const skipsVerification = flags["insecure-skip-tls-verify"];
  // SRV records are not authenticated, so their targets must have a certificate for the domain.
  const serverName = flags["insecure-discovery"] ? "" : flags["discovery-srv"];
  const isSecure = !flags["insecure-transport"] || caFile !== "" || certFile !== "" || serverName !== "";
  const [cert, key, ca] = [certFile, keyFile, caFile].map(read);
  try {
    if (cert !== undefined && key !== undefined) checkKeyPair(cert, key);
    if (ca !== undefined && parseCertificates(ca).length === 0)
      logLine(HERE, "warn", "", "the CA file contains no certificate, so no server is trusted", {
        cacert: caFile,
      });
  } catch (error) {
    throw new CommandError(EXIT_BAD_ARGUMENTS, (error as Error).message);
  }
  return { tlsByDefault: isSecure || skipsVerification, cert, key, ca, skipsVerification, serverName };
}

function read(path: string): Buffer | undefined {
  if (path === "") return undefined;
  try {
    return readFileSync(path);
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === "ENOENT";
    const reason = isMissing ? "no such file or directory" : (error as Error).message;
    throw new CommandError(EXIT_BAD_ARGUMENTS, `open ${path}: ${reason}`);
  }
}

/** Converts the settings to the options of `node:tls`. */
export function tlsOptions({ ca, cert, key, skipsVerification, serverName }: SecureOptions) {
  return {
    ...(ca === undefined ? {} : { ca }),
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
    ...(serverName === "" ? {} : { servername: serverName }),
    rejectUnauthorized: !skipsVerification,
  };
}
