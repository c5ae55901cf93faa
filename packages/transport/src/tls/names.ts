/**
 * Reads a certificate's names (RFC 5280, 4.2.1.6) and matches them by Go's rules. They are read
 * from DER: in Node's text form, a single name that contains a comma could look like two.
 *
 *     SubjectAltName := { [2] DNS name | [7] address | … } …
 */

import { isIPv4, isIPv6 } from "node:net";
import type { PeerCertificate } from "node:tls";
import { extensionsOf } from "./certificate.ts";
import { oid, readElements } from "./der.ts";
import { UNVERIFIED } from "./error-text.ts";

export interface AlternativeNames {
  readonly names: readonly string[];
  /** In the system's text form. */
  readonly addresses: readonly string[];
}

const SUBJECT_ALT_NAME = oid("2.5.29.17");
const DNS_NAME = 0x82;
const IP_ADDRESS = 0x87;

/** Throws a `DerError` if the bytes are not a certificate. */
export function alternativeNames(certificate: Uint8Array): AlternativeNames {
  const extension = extensionsOf(certificate).find(({ id }) => id.equals(SUBJECT_ALT_NAME));
  const found = extension === undefined ? [] : readElements(readElements(extension.value)[0]!.content);
  const of = (tag: number) => found.filter((name) => name.tag === tag);
  return {
    names: of(DNS_NAME).map((name) => name.content.toString("latin1")),
    addresses: of(IP_ADDRESS).map((address) => addressText(address.content)),
  };
}

function addressText(bytes: Buffer): string {
  if (bytes.length === 4) return bytes.join(".");
  const groups = Array.from({ length: bytes.length / 2 }, (_, i) => bytes.readUInt16BE(i * 2).toString(16));
  return normalizeAddress(groups.join(":")) ?? "";
}

/**
 * Normalizes an address to the system's text form. An IPv4 address inside an IPv6 one becomes IPv4.
 * Undefined if the text is not an address.
 */
export function normalizeAddress(text: string): string | undefined {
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

/** The values of `--*-cert-allowed-cn` and `--*-cert-allowed-hostname`. Empty lists allow all. */
export interface AllowedNames {
  readonly allowedCommonNames: readonly string[];
  readonly allowedHostnames: readonly string[];
}

/** Returns upstream's error text, the same in both directions, or undefined if allowed. */
export function checkAllowedNames(certificate: PeerCertificate, allowed: AllowedNames): string | undefined {
  const { allowedCommonNames, allowedHostnames } = allowed;
  const isAllowed =
    allowedCommonNames.length > 0
      ? allowedCommonNames.includes(commonName(certificate))
      : allowedHostnames.length === 0 ||
        allowedHostnames.some((host) => matchesHost(alternativeNames(certificate.raw), host));
  return isAllowed ? undefined : "client certificate authentication failed";
}

/** Returns upstream's error text, or undefined if the certificate is valid for `host`. */
export function checkServerName(certificate: PeerCertificate, host: string): string | undefined {
  const found = alternativeNames(certificate.raw);
  if (matchesHost(found, host)) return undefined;
  const isAddress = normalizeAddress(host) !== undefined;
  const valid = isAddress ? found.addresses : found.names;
  const prefix = `${UNVERIFIED} x509:`;
  if (valid.length > 0) return `${prefix} certificate is valid for ${valid.join(", ")}, not ${host}`;
  if (isAddress)
    return `${prefix} cannot validate certificate for ${host} because it doesn't contain any IP SANs`;
  if (found.addresses.length === 0 && matchesName(commonName(certificate), host))
    return `${prefix} certificate relies on legacy Common Name field, use SANs instead`;
  return `${prefix} certificate is not valid for any names, but wanted to match ${host}`;
}

/** Of several common names, the last one counts. */
export function commonName({ subject }: PeerCertificate): string {
  return [subject?.CN ?? ""].flat().at(-1)!;
}

/** Letters, digits, `-` and `_`. The first character is not `-`. */
const LABEL = /^[A-Za-z\d_][A-Za-z\d_-]*$/;

/**
 * An address matches only addresses. A name is compared label by label with the DNS names, never
 * with the common name. `*` matches the whole first label.
 */
export function matchesHost({ names, addresses }: AlternativeNames, host: string): boolean {
  const address = normalizeAddress(host.replace(/^\[(.*)\]$/, "$1"));
  if (address !== undefined) return addresses.includes(address);
  return names.some((name) => matchesName(name, host));
}

function matchesName(name: string, host: string): boolean {
  const labels = host.replace(/\.$/, "").split(".");
  const wanted = name.split(".");
  if (!labels.every(isLabel) || !isPattern(wanted)) {
    // Neither is a valid name, but they match if they are equal.
    return lowerCase(name) === lowerCase(host) && name !== "" && name !== ".";
  }
  return (
    labels.length === wanted.length &&
    wanted.every((label, i) => (i === 0 && label === "*") || lowerCase(label) === lowerCase(labels[i]!))
  );
}

function isPattern([first, ...others]: readonly string[]): boolean {
  if (first === "*" && others.length === 0) return false;
  return (first === "*" || isLabel(first!)) && others.every(isLabel);
}

function isLabel(text: string): boolean {
  return LABEL.test(text);
}

/** Changes only ASCII letters. */
function lowerCase(text: string): string {
  return text.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
}
