/** A certificate authority for tests. It signs certificates with any names, usages and dates. */

import { generateKeyPairSync, type KeyObject, randomBytes, sign, X509Certificate } from "node:crypto";
import { isIPv4 } from "node:net";
import { serialAndSubjectOf } from "../tls/certificate.ts";
import { bitString, context, element, integer, oid, sequence, Tag, time } from "../tls/der.ts";
import { pem } from "../tls/self-signed.ts";

const ECDSA_WITH_SHA256 = sequence(oid("1.2.840.10045.4.3.2"));
const ECDSA_WITH_SHA1 = sequence(oid("1.2.840.10045.4.1"));
const USAGES = { client: "1.3.6.1.5.5.7.3.2", server: "1.3.6.1.5.5.7.3.1", any: "2.5.29.37.0" } as const;
const DAY_MS = 24 * 60 * 60 * 1000;

/** In PEM. */
export interface TestCertificate {
  readonly cert: string;
  readonly key: string;
}

export interface TestSubject {
  readonly commonNames?: readonly string[];
  /** DNS names and IPv4 addresses. */
  readonly names?: readonly string[];
  readonly usage?: keyof typeof USAGES | "both";
  readonly expired?: boolean;
  /** The content of the DER integer, in hexadecimal. Default: random. */
  readonly serial?: string;
  /** Adds a key usage without `digitalSignature`. */
  readonly enciphermentOnly?: boolean;
  /** Adds a critical extension that no verifier knows. */
  readonly unknownExtension?: boolean;
  /** Uses an RSA key of 768 bits. */
  readonly weakKey?: boolean;
  /** Signs with SHA-1. */
  readonly weakDigest?: boolean;
}

export class TestAuthority {
  readonly cert: string;
  private readonly name: Buffer;
  private readonly key: KeyObject;
  /** The intermediate certificates that follow each issued one. */
  private readonly chain: string;

  /** With `parent`, this is an intermediate CA. */
  constructor(name: string, parent?: TestAuthority, expired = false) {
    const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    this.name = distinguishedName([name]);
    this.key = privateKey;
    const isAuthority = sequence(element(Tag.BOOLEAN, Buffer.of(0xff)));
    this.cert = (parent ?? this).sign(this.name, publicKey, [extension("2.5.29.19", isAuthority)], expired);
    this.chain = parent === undefined ? "" : this.cert + parent.chain;
  }

  issue({
    commonNames = [],
    names = [],
    usage = "client",
    expired = false,
    serial,
    enciphermentOnly,
    unknownExtension,
    weakKey,
    weakDigest,
  }: TestSubject): TestCertificate {
    const { publicKey, privateKey } = weakKey
      ? generateKeyPairSync("rsa", { modulusLength: 768 })
      : generateKeyPairSync("ec", { namedCurve: "P-256" });
    const usages = usage === "both" ? [USAGES.client, USAGES.server] : [USAGES[usage]];
    const extensions = [extension("2.5.29.37", sequence(...usages.map(oid)))];
    if (names.length > 0) extensions.push(extension("2.5.29.17", sequence(...names.map(generalName))));
    if (enciphermentOnly) extensions.push(extension("2.5.29.15", bitString(Buffer.of(0x30), 4)));
    if (unknownExtension)
      extensions.push(
        sequence(
          oid("1.2.3.4"),
          element(Tag.BOOLEAN, Buffer.of(0xff)),
          element(Tag.OCTET_STRING, sequence()),
        ),
      );
    const key = privateKey.export({ type: "pkcs8", format: "pem" }) as string;
    return {
      cert:
        this.sign(distinguishedName(commonNames), publicKey, extensions, expired, serial, weakDigest) +
        this.chain,
      key,
    };
  }

  /** Returns the revocation list with these certificates, in PEM. */
  revoke(certificates: readonly { readonly cert: string }[]): string {
    const now = new Date();
    const revoked = certificates.map(({ cert }) => {
      const { serial } = serialAndSubjectOf(new X509Certificate(cert).raw);
      return sequence(element(Tag.INTEGER, serial), time(now));
    });
    const content = sequence(
      integer(Buffer.of(1)),
      ECDSA_WITH_SHA256,
      this.name,
      time(now),
      time(new Date(now.getTime() + DAY_MS)),
      sequence(...revoked),
    );
    const signature = bitString(sign("sha256", content, this.key));
    return pem("X509 CRL", sequence(content, ECDSA_WITH_SHA256, signature));
  }

  private sign(
    subject: Buffer,
    key: KeyObject,
    extensions: readonly Buffer[],
    expired: boolean,
    serial?: string,
    weakDigest = false,
  ): string {
    const algorithm = weakDigest ? ECDSA_WITH_SHA1 : ECDSA_WITH_SHA256;
    const now = Date.now();
    const end = new Date(now + (expired ? -DAY_MS : DAY_MS));
    const content = sequence(
      context(0, integer(Buffer.of(2))),
      serial === undefined ? integer(randomBytes(8)) : element(Tag.INTEGER, Buffer.from(serial, "hex")),
      algorithm,
      this.name,
      sequence(time(new Date(now - 2 * DAY_MS)), time(end)),
      subject,
      key.export({ type: "spki", format: "der" }),
      context(3, sequence(...extensions)),
    );
    const signature = bitString(sign(weakDigest ? "sha1" : "sha256", content, this.key));
    return pem("CERTIFICATE", sequence(content, algorithm, signature));
  }
}

function distinguishedName(commonNames: readonly string[]): Buffer {
  return sequence(
    ...commonNames.map((name) =>
      element(Tag.SET, sequence(oid("2.5.4.3"), element(Tag.UTF8_STRING, Buffer.from(name)))),
    ),
  );
}

function generalName(name: string): Buffer {
  return isIPv4(name)
    ? context(7, Buffer.from(name.split(".").map(Number)), false)
    : context(2, Buffer.from(name), false);
}

function extension(id: string, value: Buffer): Buffer {
  return sequence(oid(id), element(Tag.OCTET_STRING, value));
}
