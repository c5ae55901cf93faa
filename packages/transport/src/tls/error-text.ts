/** Translates OpenSSL's errors into upstream's texts, which operators search for and alert on. */

export const UNVERIFIED = "tls: failed to verify certificate:";
export const NO_CERTIFICATE = "tls: client didn't provide a certificate";
export const NOT_TLS = "tls: first record does not look like a TLS handshake";
export const UNKNOWN_AUTHORITY = `${UNVERIFIED} x509: certificate signed by unknown authority`;
export const EXPIRED = `${UNVERIFIED} x509: certificate has expired or is not yet valid`;

/** By Node's error code. */
const TEXTS: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: EXPIRED,
  CERT_NOT_YET_VALID: EXPIRED,
  CERT_SIGNATURE_FAILURE: UNKNOWN_AUTHORITY,
  DEPTH_ZERO_SELF_SIGNED_CERT: UNKNOWN_AUTHORITY,
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN_AUTHORITY,
  UNABLE_TO_GET_ISSUER_CERT: UNKNOWN_AUTHORITY,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_AUTHORITY,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_AUTHORITY,
  INVALID_PURPOSE: `${UNVERIFIED} x509: certificate specifies an incompatible key usage`,
  ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE: NO_CERTIFICATE,
  ERR_SSL_NO_SHARED_CIPHER: "tls: no cipher suite supported by both client and server",
  ERR_SSL_UNSUPPORTED_PROTOCOL: "tls: client offered only unsupported versions",
  ERR_SSL_NO_APPLICATION_PROTOCOL: "tls: client requested unsupported application protocols",
  ERR_SSL_WRONG_VERSION_NUMBER: NOT_TLS,
  ERR_SSL_HTTP_REQUEST: NOT_TLS,
};

/** The alerts that Go and OpenSSL name differently. */
const ALERTS: Readonly<Record<string, string>> = {
  "unknown ca": "unknown certificate authority",
  "certificate unknown": "unknown certificate",
  "certificate expired": "expired certificate",
  "certificate revoked": "revoked certificate",
  "decrypt error": "error decrypting message",
  "protocol version": "protocol version not supported",
};

/** Upstream's text for a TLS error of a socket, or undefined if there is no translation. */
export function tlsErrorText({
  code = "",
  message = "",
}: Partial<NodeJS.ErrnoException>): string | undefined {
  // A failed write has the code EPROTO, and OpenSSL's reason only in its message.
  const reason = /:SSL routines:[^:]*:([^:]+)/.exec(message)?.[1];
  const name = reason === undefined ? code : `ERR_SSL_${reason.toUpperCase().replaceAll(" ", "_")}`;
  const alert = /^ERR_SSL_.+_ALERT_(\w+)$/.exec(name)?.[1]?.toLowerCase().replaceAll("_", " ");
  return alert === undefined ? TEXTS[name] : `remote error: tls: ${ALERTS[alert] ?? alert}`;
}
