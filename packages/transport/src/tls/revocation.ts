/**
 * Certificate revocation lists, in DER or PEM. As in upstream, only serial numbers count: the
 * signature and age of a list are ignored. A PEM file may hold several lists.
 *
 *     CertificateList := { TBSCertList, algorithm, signature }
 *     TBSCertList     := { version?, algorithm, issuer, thisUpdate, nextUpdate?,
 *                          revokedCertificates?, [0] extensions? }
 *     revoked         := { serial, date, extensions? } ...
 */

import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import type { DetailedPeerCertificate } from "node:tls";
import { isSignedBy, serialAndSubjectOf } from "./certificate.ts";
import { type DerElement, DerError, readElements, Tag } from "./der.ts";
import { UNKNOWN_AUTHORITY } from "./error-text.ts";
import { fileVersion } from "./files.ts";

interface RevocationList {
  /** The content of the issuer's name, in DER. */
  readonly issuer: Buffer;
  /** As `serialText` writes them. */
  readonly serials: ReadonlySet<string>;
}

/** A CRL that is reloaded when it changes. While it is invalid, every certificate is rejected. */
export class RevocationFile {
  private version = "";
  private lists: readonly RevocationList[] = [];

  constructor(private readonly path: string) {}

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
      const { serial, subject } = serialAndSubjectOf(link.raw);
      // Many CAs number their certificates from the same start, so an entry in a trusted CA's own
      // list may equal the CA's serial without revoking it.
      const isTrustedCa = link !== leaf && anchors.some((anchor) => anchor.raw.equals(link.raw));
      const revoked = this.checkSerial(serial.toString("hex"), isTrustedCa ? subject : undefined);
      if (revoked !== undefined) return revoked;
      const certificate = new X509Certificate(link.raw);
      isAnchored ||= anchors.some((anchor) => anchor.raw.equals(link.raw) || isSignedBy(certificate, anchor));
      if (issuer === undefined || issuer === link) return isAnchored ? undefined : UNKNOWN_AUTHORITY;
      const signer = new X509Certificate(issuer.raw);
      if (!isAnchored && !(signer.ca && isSignedBy(certificate, signer))) return UNKNOWN_AUTHORITY;
    }
  }

  /** Returns an error text if this hexadecimal serial number is revoked. */
  checkSerial(serialNumber: string, exceptByIssuer?: Buffer): string | undefined {
    const version = fileVersion(this.path);
    try {
      if (version !== this.version) this.lists = parseRevocationLists(readFileSync(this.path));
    } catch (error) {
      return `transport: ${(error as Error).message}`;
    }
    this.version = version;
    const serial = serialText(serialNumber);
    const isRevoked = this.lists.some(
      ({ issuer, serials }) => serials.has(serial) && !exceptByIssuer?.equals(issuer),
    );
    return isRevoked ? `transport: certificate serial ${serial} revoked` : undefined;
  }
}

/** Throws a {@link DerError}. */
export function parseRevocationLists(file: Buffer): RevocationList[] {
  const blocks = file.toString("latin1").split("-----BEGIN X509 CRL-----").slice(1);
  if (blocks.length === 0) return [parseList(file)];
  return blocks.map((block) => parseList(Buffer.from(block.split("-", 1)[0]!, "base64")));
}

function parseList(der: Buffer): RevocationList {
  const [list] = readElements(der);
  const [content] = readElements(elementOf(list, Tag.SEQUENCE));
  const fields = readElements(elementOf(content, Tag.SEQUENCE));
  const times = fields.findLastIndex(({ tag }) => tag === Tag.UTC_TIME || tag === Tag.GENERALIZED_TIME);
  const revoked = fields[times + 1];
  if (times < 0) throw new DerError("the list has no date");
  const [, issuer] = fields.filter(({ tag }) => tag === Tag.SEQUENCE);
  const entries = revoked?.tag === Tag.SEQUENCE ? readElements(revoked.content) : [];
  return { issuer: elementOf(issuer, Tag.SEQUENCE), serials: new Set(entries.map(serialOf)) };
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
