/**
 * Versions and cipher suites of TLS: the names in flags (Go's) and the names for Node (OpenSSL's).
 * The suites of TLS 1.3 cannot be chosen, like in upstream.
 */

import type { TlsOptions } from "node:tls";
import { err, ok, type ParseResult } from "@etcd-ts/base";

const VERSIONS = { "TLS1.2": "TLSv1.2", "TLS1.3": "TLSv1.3" } as const;

/**
 * All suites that can be chosen, in the order of preference. The order in a flag does not matter.
 */
const SUITES: Readonly<Record<string, string>> = {
  TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: "ECDHE-ECDSA-AES128-GCM-SHA256",
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: "ECDHE-RSA-AES128-GCM-SHA256",
  TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384: "ECDHE-ECDSA-AES256-GCM-SHA384",
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384: "ECDHE-RSA-AES256-GCM-SHA384",
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305: "ECDHE-ECDSA-CHACHA20-POLY1305",
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256: "ECDHE-ECDSA-CHACHA20-POLY1305",
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305: "ECDHE-RSA-CHACHA20-POLY1305",
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256: "ECDHE-RSA-CHACHA20-POLY1305",
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA: "ECDHE-ECDSA-AES128-SHA",
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA: "ECDHE-RSA-AES128-SHA",
  TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA: "ECDHE-ECDSA-AES256-SHA",
  TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA: "ECDHE-RSA-AES256-SHA",
  TLS_RSA_WITH_AES_128_GCM_SHA256: "AES128-GCM-SHA256",
  TLS_RSA_WITH_AES_256_GCM_SHA384: "AES256-GCM-SHA384",
  TLS_RSA_WITH_AES_128_CBC_SHA: "AES128-SHA",
  TLS_RSA_WITH_AES_256_CBC_SHA: "AES256-SHA",
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256: "ECDHE-ECDSA-AES128-SHA256",
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256: "ECDHE-RSA-AES128-SHA256",
  TLS_RSA_WITH_AES_128_CBC_SHA256: "AES128-SHA256",
};

/** The default: suites with forward secrecy, except for the CBC suites with SHA-256. */
const DEFAULT_SUITES = Object.keys(SUITES).filter((name) =>
  /^TLS_ECDHE_.*(?:GCM_SHA\d+|1305|CBC_SHA)$/.test(name),
);

/**
 * The suites of TLS 1.3, in order. They cannot be chosen: flags can contain them, but without
 * effect.
 */
const SUITES_OF_1_3 = ["TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"];

/** Upstream still accepts these names. OpenSSL no longer has the suites, so no client gets one. */
const OBSOLETE_SUITE = /^TLS_(?:(?:ECDHE_)?RSA_WITH_(?:3DES_EDE_CBC|RC4_128)|ECDHE_ECDSA_WITH_RC4_128)_SHA$/;

/** Key exchanges. The ones that are safe against quantum computers need OpenSSL 3.5. */
const GROUPS = ["X25519", "P-256", "P-384", "P-521"];
const POST_QUANTUM_GROUPS = ["X25519MLKEM768", "SecP256r1MLKEM768", "SecP384r1MLKEM1024"];

/** Prefers ChaCha20 if the client has it first, because such clients have no fast AES. */
const PRIORITIZE_CHACHA = 0x200000;

export type TlsSettings = Pick<
  TlsOptions,
  "minVersion" | "maxVersion" | "ciphers" | "ecdhCurve" | "secureOptions"
>;

interface TlsFlags {
  readonly tlsMinVersion: string;
  readonly tlsMaxVersion: string;
  readonly cipherSuites: readonly string[];
}

/** Translates flags into options of a secure context. Fails for an unknown cipher suite. */
export function tlsSettings({
  tlsMinVersion,
  tlsMaxVersion,
  cipherSuites,
}: TlsFlags): ParseResult<TlsSettings> {
  const unknown = cipherSuites.find(
    (name) => !Object.hasOwn(SUITES, name) && !OBSOLETE_SUITE.test(name) && !SUITES_OF_1_3.includes(name),
  );
  if (unknown !== undefined) return err(`unexpected TLS cipher suite ${JSON.stringify(unknown)}`);
  return ok({
    minVersion: tlsMinVersion === "TLS1.3" ? VERSIONS["TLS1.3"] : VERSIONS["TLS1.2"],
    maxVersion: tlsMaxVersion === "TLS1.2" ? VERSIONS["TLS1.2"] : VERSIONS["TLS1.3"],
    ciphers: [...SUITES_OF_1_3, ...suitesOf1_2(cipherSuites)].join(":"),
    ecdhCurve: [
      ...(hasPostQuantumGroups(process.versions.openssl) ? POST_QUANTUM_GROUPS : []),
      ...GROUPS,
    ].join(":"),
    secureOptions: PRIORITIZE_CHACHA,
  });
}

function suitesOf1_2(chosen: readonly string[]): readonly string[] {
  const names = chosen.length > 0 ? chosen : DEFAULT_SUITES;
  return [
    ...new Set(
      Object.keys(SUITES)
        .filter((name) => names.includes(name))
        .map((name) => SUITES[name]!),
    ),
  ];
}

/** Go's HTTP/2 requires one of these suites, and does not start otherwise. */
export function checkHttp2Suites(cipherSuites: readonly string[]): string | undefined {
  const needed = ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"];
  if (cipherSuites.length === 0 || cipherSuites.some((name) => needed.includes(name))) return undefined;
  const missing = "http2: TLSConfig.CipherSuites is missing an HTTP/2-required AES_128_GCM_SHA256 cipher";
  return `${missing} (need at least one of ${needed.join(" or ")})`;
}

function hasPostQuantumGroups(openSslVersion: string): boolean {
  const [major = 0, minor = 0] = openSslVersion.split(".").map(Number);
  return major > 3 || (major === 3 && minor >= 5);
}
