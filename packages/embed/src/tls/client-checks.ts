/**
 * Checks a client's certificate after the handshake, and formats the reasons for refusals. Alerts
 * for the original's logs match these words.
 */

import type { PeerCertificate, TLSSocket } from "node:tls";
import { alternativeNames } from "./alternative-names.ts";
import { namesHost } from "./host-match.ts";
import type { RevocationFile } from "./revocation-file.ts";

export interface ClientChecks {
  /** Whether clients must present a certificate that was issued by a trusted authority. */
  readonly required: boolean;
  /** Undefined if no certificates are revoked. */
  readonly revoked: RevocationFile | undefined;
  readonly allowedCommonNames: readonly string[];
  readonly allowedHostnames: readonly string[];
  /** If a certificate names addresses or hosts, one of them must be the client's address. */
  readonly namesAddress: boolean;
}

/** The reason if the client is refused after the handshake, or undefined. */
export function clientObjection(socket: TLSSocket, checks: ClientChecks): string | undefined {
  const certificate = socket.getPeerCertificate();
  const isPresent = certificate?.raw !== undefined;
  if (checks.required && !isPresent) return "tls: client didn't provide a certificate";
  if (!isPresent) return undefined;
  const distrust = socket.authorized ? undefined : distrustOf(String(socket.authorizationError));
  const objection = certificateObjection(certificate, distrust, checks);
  return objection?.text ?? checks.revoked?.objection(certificate.serialNumber);
}

/** Why a certificate is not trusted. */
export type Distrust = "expired" | "usage" | "unknown authority";

export interface Objection {
  readonly text: string;
  /** The TLS alert for the client. */
  readonly alert: "certificate expired" | "unknown ca" | "bad certificate";
}

/** Checks a certificate during the handshake. */
export function certificateObjection(
  certificate: PeerCertificate,
  distrust: Distrust | undefined,
  checks: ClientChecks,
): Objection | undefined {
  if (distrust !== undefined && checks.required) return DISTRUST[distrust];
  if (isAllowed(certificate, checks)) return undefined;
  return { text: "client certificate authentication failed", alert: "bad certificate" };
}

const UNVERIFIED = "tls: failed to verify certificate: x509: certificate";
const DISTRUST: Readonly<Record<Distrust, Objection>> = {
  expired: { text: `${UNVERIFIED} has expired or is not yet valid`, alert: "certificate expired" },
  usage: { text: `${UNVERIFIED} specifies an incompatible key usage`, alert: "bad certificate" },
  "unknown authority": { text: `${UNVERIFIED} signed by unknown authority`, alert: "unknown ca" },
};

/** `code` is OpenSSL's, as Node names it. */
function distrustOf(code: string): Distrust {
  if (code === "CERT_HAS_EXPIRED" || code === "CERT_NOT_YET_VALID") return "expired";
  return code === "INVALID_PURPOSE" ? "usage" : "unknown authority";
}

function isAllowed(certificate: PeerCertificate, checks: ClientChecks): boolean {
  const { allowedCommonNames, allowedHostnames } = checks;
  if (allowedCommonNames.length > 0) {
    // If there are several names, the last one counts.
    const commonName = [certificate.subject?.CN ?? ""].flat().at(-1)!;
    return allowedCommonNames.includes(commonName);
  }
  if (allowedHostnames.length === 0) return true;
  const names = alternativeNames(certificate.raw);
  return allowedHostnames.some((host) => namesHost(names, host));
}

/** The text for a failed handshake, from OpenSSL's error code. */
export function handshakeText(error: NodeJS.ErrnoException): string {
  const code = error.code ?? "";
  const alert = /^ERR_SSL_(?:(?:SSL|TLS)V\d+|SSL\/TLS)_ALERT_(.*)$/.exec(code)?.[1];
  if (alert !== undefined)
    return `remote error: tls: ${ALERTS[alert] ?? alert.toLowerCase().replaceAll("_", " ")}`;
  return HANDSHAKE_TEXTS[code] ?? error.message;
}

const ALERTS: Readonly<Record<string, string>> = {
  UNKNOWN_CA: "unknown certificate authority",
  CERTIFICATE_UNKNOWN: "unknown certificate",
  CERTIFICATE_EXPIRED: "expired certificate",
  CERTIFICATE_REVOKED: "revoked certificate",
  BAD_CERTIFICATE: "bad certificate",
  UNSUPPORTED_CERTIFICATE: "unsupported certificate",
  DECRYPT_ERROR: "error decrypting message",
  PROTOCOL_VERSION: "protocol version not supported",
};

const HANDSHAKE_TEXTS: Readonly<Record<string, string>> = {
  ECONNRESET: "EOF",
  ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE: "tls: client didn't provide a certificate",
  ERR_SSL_NO_SHARED_CIPHER: "tls: no cipher suite supported by both client and server",
  ERR_SSL_UNSUPPORTED_PROTOCOL: "tls: client offered only unsupported versions",
  ERR_SSL_NO_APPLICATION_PROTOCOL: "tls: client requested unsupported application protocols",
  ERR_SSL_WRONG_VERSION_NUMBER: "tls: first record does not look like a TLS handshake",
  ERR_SSL_HTTP_REQUEST: "tls: first record does not look like a TLS handshake",
};
