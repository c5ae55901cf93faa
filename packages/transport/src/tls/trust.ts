/** The trust anchors and protocol rules that every secure context has, in both directions. */

import { constants } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { rootCertificates, type SecureContextOptions } from "node:tls";

/** Where Debian, Red Hat, SUSE and Alpine keep their CA bundle. */
const SYSTEM_BUNDLES = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/ssl/cert.pem",
];
const SYSTEM_DIRECTORIES = ["/etc/ssl/certs", "/etc/pki/tls/certs"];

let cachedRoots: string[] | undefined;

/** Completes options for `createSecureContext`. */
export function contextOptions<T extends SecureContextOptions>(given: T): T {
  return {
    minVersion: "TLSv1.2",
    // An intermediate CA or a leaf in the trusted file ends a chain, as a root does.
    allowPartialTrustChain: true,
    ...given,
    ca: given.ca ?? systemRoots(),
    // Renegotiation would replace the certificate after it was verified.
    secureOptions: (given.secureOptions ?? 0) | constants.SSL_OP_NO_RENEGOTIATION,
  };
}

/**
 * The system's CA certificates in PEM, read once. `SSL_CERT_FILE` and `SSL_CERT_DIR` replace the
 * default locations. A system without such files gets the runtime's list.
 */
export function systemRoots(): string[] {
  if (cachedRoots !== undefined) return cachedRoots;
  const { SSL_CERT_FILE: file, SSL_CERT_DIR: directories, NODE_EXTRA_CA_CERTS: extra } = process.env;
  const roots = [
    ...(file ? [file] : SYSTEM_BUNDLES),
    ...(directories ? directories.split(delimiter) : SYSTEM_DIRECTORIES).flatMap(filesIn),
  ].flatMap(certificatesIn);
  if (roots.length === 0 && !file && !directories) roots.push(...rootCertificates);
  if (extra) roots.push(...certificatesIn(extra));
  cachedRoots = [...new Set(roots)];
  return cachedRoots;
}

function filesIn(directory: string): string[] {
  try {
    return readdirSync(directory).map((name) => join(directory, name));
  } catch {
    return [];
  }
}

function certificatesIn(path: string): string[] {
  try {
    return (
      readFileSync(path, "latin1").match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? []
    );
  } catch {
    return [];
  }
}
