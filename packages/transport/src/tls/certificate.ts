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
import { type DerElement, element, readElements, Tag } from "./der.ts";

const VERSION = 0xa0;
const EXTENSIONS = 0xa3;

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

export function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

function fieldsOf(certificate: Uint8Array): DerElement[] {
  const [outer] = readElements(Buffer.from(certificate));
  const [content] = readElements(outer!.content);
  return readElements(content!.content).filter(({ tag }) => tag !== VERSION);
}
