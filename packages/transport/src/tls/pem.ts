/**
 * Checks certificates and keys from files. The texts are upstream's. Without these checks, most
 * errors would only show when a connection fails.
 */

import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";

interface Block {
  /** For example "CERTIFICATE" or "EC PRIVATE KEY". */
  readonly label: string;
  readonly der: Buffer;
}

const DER_SEQUENCE = 0x30;
const isKey = ({ label }: Block) => label.endsWith("PRIVATE KEY");

/** Throws if a PEM block is not a certificate. */
export function parseCertificates(pem: Buffer): X509Certificate[] {
  return blocksOf(pem).map(certificateOf);
}

/** The first certificate must belong to the key. */
export function checkKeyPair(certPem: Buffer, keyPem: Buffer): void {
  const blocks = blocksOf(certPem);
  const first = blocks.find(({ label }) => label === "CERTIFICATE");
  if (first === undefined) throw new Error(noCertificateText(blocks));
  const certificate = certificateOf(first);
  if (!certificate.checkPrivateKey(keyOf(keyPem)))
    throw new Error("tls: private key does not match public key");
}

function blocksOf(pem: Buffer): readonly Block[] {
  const found = pem.toString("latin1").matchAll(/-----BEGIN ([^-]+)-----([^-]*)-----END \1-----/g);
  return [...found].map(([, label = "", text = ""]) => ({ label, der: Buffer.from(text, "base64") }));
}

function certificateOf({ der }: Block): X509Certificate {
  try {
    return new X509Certificate(der);
  } catch {
    throw new Error(`x509: malformed ${der[0] === DER_SEQUENCE ? "tbs " : ""}certificate`);
  }
}

function noCertificateText(blocks: readonly Block[]): string {
  return blocks.some(isKey)
    ? "tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched"
    : "tls: failed to find any PEM data in certificate input";
}

function keyOf(pem: Buffer): KeyObject {
  const blocks = blocksOf(pem);
  if (blocks.length === 0) throw new Error("tls: failed to find any PEM data in key input");
  if (!blocks.some(isKey))
    throw new Error("tls: found a certificate rather than a key in the PEM for the private key");
  try {
    return createPrivateKey(pem);
  } catch {
    throw new Error("tls: failed to parse private key");
  }
}
