/**
 * Certificate revocation lists, in DER or PEM. As in upstream, only serial numbers count: the
 * issuer, signature and age of a list are ignored.
 *
 *     CertificateList := { TBSCertList, algorithm, signature }
 *     TBSCertList     := { version?, algorithm, issuer, thisUpdate, nextUpdate?,
 *                          revokedCertificates?, [0] extensions? }
 *     revoked         := { serial, date, extensions? } ...
 */

import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import type { DetailedPeerCertificate } from "node:tls";
import { type DerElement, DerError, readElements, Tag } from "./der.ts";
import { UNKNOWN_AUTHORITY } from "./error-text.ts";
import { fileVersion } from "./files.ts";

/** A CRL that is reloaded when it changes. While it is invalid, every certificate is rejected. */
export class RevocationFile {
  private readonly path: string;
  private version = "";
  private serials: ReadonlySet<string> = new Set();

  constructor(path: string) {
    this.path = path;
  }

  /**
   * Returns an error text if the leaf or an intermediate CA is revoked. Node links certificates by
   * name, not by the path that OpenSSL verified. The signatures are therefore checked up to one of
   * `anchors`: otherwise a forged issuer could hide the revoked one.
   */
  checkChain(leaf: DetailedPeerCertificate, anchors: readonly X509Certificate[]): string | undefined {
    let isAnchored = false;
    for (let link = leaf; ; link = link.issuerCertificate) {
      const issuer: DetailedPeerCertificate | undefined = link.issuerCertificate;
      if (issuer === link && isAnchored) return undefined;
      const revoked = this.checkSerial(link.serialNumber);
      if (revoked !== undefined) return revoked;
      const certificate = new X509Certificate(link.raw);
      isAnchored ||= anchors.some((anchor) => anchor.raw.equals(link.raw) || isSignedBy(certificate, anchor));
      if (issuer === undefined || issuer === link) return isAnchored ? undefined : UNKNOWN_AUTHORITY;
      const signer = new X509Certificate(issuer.raw);
      if (!isAnchored && !(signer.ca && isSignedBy(certificate, signer))) return UNKNOWN_AUTHORITY;
    }
  }

  /** Returns an error text if this hexadecimal serial number is revoked. */
  checkSerial(serialNumber: string): string | undefined {
    const version = fileVersion(this.path);
    try {
      if (version !== this.version) this.serials = revokedSerials(readFileSync(this.path));
    } catch (error) {
      return `transport: ${(error as Error).message}`;
    }
    this.version = version;
    const serial = serialText(serialNumber);
    return this.serials.has(serial) ? `transport: certificate serial ${serial} revoked` : undefined;
  }
}

function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

/** In hexadecimal, without leading zeros. Throws a {@link DerError}. */
export function revokedSerials(file: Buffer): ReadonlySet<string> {
  const [list] = readElements(derOf(file));
  const [content] = readElements(elementOf(list, Tag.SEQUENCE));
  const fields = readElements(elementOf(content, Tag.SEQUENCE));
  const times = fields.findLastIndex(({ tag }) => tag === Tag.UTC_TIME || tag === Tag.GENERALIZED_TIME);
  const revoked = fields[times + 1];
  if (times < 0) throw new DerError("the list has no date");
  if (revoked === undefined || revoked.tag !== Tag.SEQUENCE) return new Set();
  return new Set(readElements(revoked.content).map(serialOf));
}

function derOf(file: Buffer): Buffer {
  const armored = /-----BEGIN X509 CRL-----([A-Za-z\d+/=\s]*)-----END X509 CRL-----/.exec(
    file.toString("latin1"),
  );
  return armored === null ? file : Buffer.from(armored[1]!, "base64");
}

function elementOf(element: DerElement | undefined, tag: number): Buffer {
  if (element?.tag !== tag) throw new DerError("x509: malformed crl");
  return element.content;
}

function serialOf(entry: DerElement): string {
  const [serial] = readElements(elementOf(entry, Tag.SEQUENCE));
  return serialText(elementOf(serial, Tag.INTEGER).toString("hex"));
}

/** Certificates and lists can write the same number differently. */
export function serialText(hex: string): string {
  return hex.toLowerCase().replace(/^0+(?=.)/, "");
}
