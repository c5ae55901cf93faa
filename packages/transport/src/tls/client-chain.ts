/**
 * Decides whether a client's certificate chain is trusted. OpenSSL verifies it, with the exceptions
 * in `direct-issuer.ts`.
 */

import { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { isIssuedByAnchor, SELF_SIGNED, verifyErrorOf } from "./direct-issuer.ts";
import { tlsErrorText, UNVERIFIED } from "./error-text.ts";

/**
 * Returns upstream's error text, or undefined if the chain of `leaf` (DER) is trusted. Only
 * `tls.Server` copies OpenSSL's result to `socket.authorized`, and that class ignores
 * `allowPartialTrustChain`. On a runtime without `ssl.verifyError` this throws.
 */
export function checkClientChain(
  socket: TLSSocket,
  leaf: Buffer,
  anchors: readonly X509Certificate[],
): string | undefined {
  const error = verifyErrorOf(socket);
  if (error === undefined) return undefined;
  const mayBeValid = error.code === "INVALID_PURPOSE" || error.code === SELF_SIGNED;
  if (mayBeValid && isIssuedByAnchor(new X509Certificate(leaf), anchors, "client")) return undefined;
  return tlsErrorText(error) ?? `${UNVERIFIED} x509: ${error.message}`;
}
