/**
 * Decides whether a client's certificate chain is trusted. OpenSSL verifies it, with one exception:
 * OpenSSL demands `digitalSignature` in the key usage and does not know `anyExtendedKeyUsage`.
 * Upstream reads only the extended key usage, and common recipes for certificates rely on that.
 */

import { X509Certificate } from "node:crypto";
import { createSecureContext, type TLSSocket } from "node:tls";
import { extensionsOf, isSignedBy } from "./certificate.ts";
import { oid } from "./der.ts";
import { tlsErrorText, UNVERIFIED } from "./error-text.ts";

/** `clientAuth` and `anyExtendedKeyUsage`. */
const CLIENT_USAGES = ["1.3.6.1.5.5.7.3.2", "2.5.29.37.0"];
/** Key usage, alternative names, basic constraints, extended key usage. */
const UNDERSTOOD = ["2.5.29.15", "2.5.29.17", "2.5.29.19", "2.5.29.37"].map(oid);
const NAME_CONSTRAINTS = oid("2.5.29.30");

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
  const { ssl } = socket as unknown as { ssl: { verifyError(): NodeJS.ErrnoException | null | undefined } }; // Not in Node's types.
  const error = ssl.verifyError();
  if (!error) return undefined;
  if (error.code === "INVALID_PURPOSE" && isIssuedByAnchor(new X509Certificate(leaf), anchors))
    return undefined;
  return tlsErrorText(error) ?? `${UNVERIFIED} x509: ${error.message}`;
}

/**
 * OpenSSL reports only its last error, which may hide others. So this repeats the whole
 * verification, and only for the simplest chain: no intermediate CA and no constraints.
 */
function isIssuedByAnchor(leaf: X509Certificate, anchors: readonly X509Certificate[]): boolean {
  return (
    isValidForClients(leaf) &&
    anchors.some((anchor) => anchor.ca && isSignedBy(leaf, anchor) && isValidForClients(anchor) && isStrongEnough(leaf, anchor))
  );
}

/** OpenSSL applies its minimum key sizes and digests to a context's own chain too. */
function isStrongEnough(leaf: X509Certificate, anchor: X509Certificate): boolean {
  try {
    createSecureContext({ cert: `${leaf}${anchor}`, ca: [] });
    return true;
  } catch {
    return false;
  }
}

function isValidForClients({ validFrom, validTo, keyUsage: extendedUsages, raw }: X509Certificate): boolean {
  const nowMs = Date.now();
  return (
    Date.parse(validFrom) <= nowMs &&
    nowMs <= Date.parse(validTo) &&
    (extendedUsages?.some((usage) => CLIENT_USAGES.includes(usage)) ?? true) &&
    extensionsOf(raw).every(({ id, isCritical }) =>
      isCritical ? UNDERSTOOD.some((known) => known.equals(id)) : !id.equals(NAME_CONSTRAINTS),
    )
  );
}
