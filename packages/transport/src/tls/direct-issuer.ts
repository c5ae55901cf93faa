/**
 * Verifies the simplest chain without OpenSSL's verifier: a certificate that a trust anchor has
 * issued itself, without constraints. This is for two kinds of certificates that upstream accepts:
 *
 * - OpenSSL demands `digitalSignature` in a client's key usage and does not know
 *   `anyExtendedKeyUsage`. Upstream reads only the extended key usage.
 * - OpenSSL takes a certificate for self-signed if it has its issuer's subject and no authority key
 *   identifier. Go omits that identifier exactly when the subjects are equal.
 *
 * OpenSSL reports only its last error, which may hide others, so the whole verification is
 * repeated.
 */

import type { X509Certificate } from "node:crypto";
import { createSecureContext, type TLSSocket } from "node:tls";
import { extensionsOf, isSignedBy, signatureDigestOf } from "./certificate.ts";
import { oid } from "./der.ts";

/** OpenSSL's error for a leaf that appears to be self-signed. */
export const SELF_SIGNED = "DEPTH_ZERO_SELF_SIGNED_CERT";

const USAGES = { client: "1.3.6.1.5.5.7.3.2", server: "1.3.6.1.5.5.7.3.1" } as const;
const ANY_USAGE = "2.5.29.37.0";
/** Key usage, alternative names, basic constraints, extended key usage. */
const UNDERSTOOD = ["2.5.29.15", "2.5.29.17", "2.5.29.19", "2.5.29.37"].map(oid);
const NAME_CONSTRAINTS = oid("2.5.29.30");
/** SHA-256, SHA-384 and SHA-512, with RSA, with ECDSA and by themselves; and Ed25519. */
const STRONG_DIGESTS = [
  ...[11, 12, 13].map((last) => `1.2.840.113549.1.1.${last}`),
  ...[2, 3, 4].map((last) => `1.2.840.10045.4.3.${last}`),
  ...[1, 2, 3].map((last) => `2.16.840.1.101.3.4.2.${last}`),
  "1.3.101.112",
].map(oid);

type Usage = keyof typeof USAGES;

/** OpenSSL's verdict on the other side's chain. Throws on a runtime without `ssl.verifyError`. */
export function verifyErrorOf(socket: TLSSocket): NodeJS.ErrnoException | undefined {
  const { ssl } = socket as unknown as { ssl: { verifyError(): NodeJS.ErrnoException | null | undefined } }; // Not in Node's types.
  return ssl.verifyError() ?? undefined;
}

export function isIssuedByAnchor(
  leaf: X509Certificate,
  anchors: readonly X509Certificate[],
  usage: Usage,
): boolean {
  const isIssuer = (anchor: X509Certificate) =>
    anchor.ca && isSignedBy(leaf, anchor) && isValidFor(usage, anchor) && isStrongEnough(leaf, anchor);
  return isValidFor(usage, leaf) && anchors.some(isIssuer);
}

function isValidFor(
  usage: Usage,
  { validFrom, validTo, keyUsage: extendedUsages, raw }: X509Certificate,
): boolean {
  const nowMs = Date.now();
  return (
    Date.parse(validFrom) <= nowMs &&
    nowMs <= Date.parse(validTo) &&
    (extendedUsages?.some((id) => id === USAGES[usage] || id === ANY_USAGE) ?? true) &&
    extensionsOf(raw).every(({ id, isCritical }) =>
      isCritical ? UNDERSTOOD.some((known) => known.equals(id)) : !id.equals(NAME_CONSTRAINTS),
    )
  );
}

/**
 * OpenSSL applies its minimum key sizes to a context's own chain too. It would not check the digest
 * of a certificate that it takes for self-signed.
 */
function isStrongEnough(leaf: X509Certificate, anchor: X509Certificate): boolean {
  try {
    createSecureContext({ cert: `${leaf}${anchor}`, ca: [] });
    const digest = signatureDigestOf(leaf.raw);
    return STRONG_DIGESTS.some((strong) => digest?.equals(strong));
  } catch {
    return false;
  }
}
