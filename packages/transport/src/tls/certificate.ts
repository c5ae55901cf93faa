/**
 * Certificate fields that Node shows only as ambiguous text, or not at all (RFC 5280, 4.1).
 * The functions take DER, and throw if it is not a certificate.
 *
 *     Certificate     := { TBSCertificate, algorithm, signature }
 *     TBSCertificate  := { [0] version?, serial, algorithm, issuer, validity, subject, …,
 *                          [3] { Extension … }? }
 *     Extension       := { id, critical?, value }
 */

import type { X509Certificate } from "node:crypto";
import { type DerElement, element, oid, readElements, Tag } from "./der.ts";

const VERSION = 0xa0;
const EXTENSIONS = 0xa3;
const RSA_PSS = oid("1.2.840.113549.1.1.10");
const PSS_DIGEST = 0xa0;

interface Extension {
  /** As `oid` encodes it. */
  readonly id: Buffer;
  readonly isCritical: boolean;
  readonly value: Buffer;
}

export function extensionsOf(certificate: Uint8Array): Extension[] {
  const extensions = fieldsOf(certificate).find(({ tag }) => tag === EXTENSIONS);
  if (extensions === undefined) return [];
  return readElements(readElements(extensions.content)[0]!.content).map(({ content }) => {
    const [id, second, value = second] = readElements(content);
    const isCritical = second!.tag === Tag.BOOLEAN && second!.content[0] !== 0;
    return { id: element(Tag.OID, id!.content), isCritical, value: value!.content };
  });
}

/** The contents of these two DER elements. */
export function serialAndSubjectOf(certificate: Uint8Array): { serial: Buffer; subject: Buffer } {
  const [serial, , , , subject] = fieldsOf(certificate);
  return { serial: serial!.content, subject: subject!.content };
}

/**
 * The OID that determines the signature's digest, as `oid` encodes it: that of the algorithm, or
 * for RSA-PSS that of its digest parameter. Undefined if RSA-PSS has none, which means SHA-1.
 */
export function signatureDigestOf(certificate: Uint8Array): Buffer | undefined {
  const [id, parameters] = readElements(fieldsOf(certificate)[1]!.content);
  const algorithm = element(Tag.OID, id!.content);
  if (!algorithm.equals(RSA_PSS)) return algorithm;
  const digest = readElements(parameters!.content).find(({ tag }) => tag === PSS_DIGEST);
  return digest && element(Tag.OID, readElements(readElements(digest.content)[0]!.content)[0]!.content);
}

export function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

function fieldsOf(certificate: Uint8Array): DerElement[] {
  const [outer] = readElements(Buffer.from(certificate));
  const [content] = readElements(outer!.content);
  return readElements(content!.content).filter(({ tag }) => tag !== VERSION);
}
