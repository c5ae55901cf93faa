/**
 * Reads the names in a certificate (RFC 5280, 4.2.1.6) from its bytes. Texts such as Node's are not
 * safe: a single name that contains a comma would look like two.
 *
 *     Certificate     := { TBSCertificate, algorithm, signature }
 *     TBSCertificate  := { …, [3] { Extension … } }
 *     Extension       := { id, critical?, value }
 *     SubjectAltName  := { [2] DNS name | [7] address | … } …
 */

import { isIPv4, isIPv6 } from "node:net";
import { type DerElement, readElements, Tag } from "./der.ts";

export interface AlternativeNames {
  readonly names: readonly string[];
  /** In the system's text form. */
  readonly addresses: readonly string[];
}

const EXTENSIONS = 0xa3;
/** OID 2.5.29.17 */
const SUBJECT_ALT_NAME = Buffer.of(0x55, 0x1d, 0x11);
const DNS_NAME = 0x82;
const IP_ADDRESS = 0x87;

/** Throws a `DerError` if the bytes are not a certificate. */
export function alternativeNames(certificate: Buffer): AlternativeNames {
  const [outer] = readElements(certificate);
  const [content] = readElements(outer!.content);
  const extensions = readElements(content!.content).find(({ tag }) => tag === EXTENSIONS);
  const found = extensions === undefined ? [] : namesIn(extensions);
  const of = (tag: number) => found.filter((name) => name.tag === tag);
  return {
    names: of(DNS_NAME).map((name) => name.content.toString("latin1")),
    addresses: of(IP_ADDRESS).map((address) => addressText(address.content)),
  };
}

function namesIn({ content }: DerElement): readonly DerElement[] {
  for (const extension of readElements(readElements(content)[0]!.content)) {
    const parts = readElements(extension.content);
    const value = parts.at(-1);
    if (!parts[0]?.content.equals(SUBJECT_ALT_NAME) || value?.tag !== Tag.OCTET_STRING) continue;
    return readElements(readElements(value.content)[0]!.content);
  }
  return [];
}

function addressText(bytes: Buffer): string {
  if (bytes.length === 4) return bytes.join(".");
  const groups = Array.from({ length: bytes.length / 2 }, (_, i) => bytes.readUInt16BE(i * 2).toString(16));
  return plainAddress(groups.join(":")) ?? "";
}

/**
 * Normalizes an address to the system's text form. An IPv4 address inside an IPv6 one becomes IPv4.
 * Undefined if the text is not an address.
 */
export function plainAddress(text: string): string | undefined {
  if (isIPv4(text)) return text;
  if (!isIPv6(text) || text.includes("%")) return undefined;
  const address = new URL(`http://[${text}]`).hostname.slice(1, -1);
  const mapped = /^::ffff:([\da-f]+):([\da-f]+)$/.exec(address);
  if (mapped === null) return address;
  const value = Buffer.alloc(4);
  value.writeUInt16BE(Number.parseInt(mapped[1]!, 16), 0);
  value.writeUInt16BE(Number.parseInt(mapped[2]!, 16), 2);
  return value.join(".");
}
