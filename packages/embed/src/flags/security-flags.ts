/** Flags for TLS, allowed origins and hosts, and authentication. */
import { type FileSetting, flag } from "./flag.ts";
import { BOOL, ORIGINS, STRING, STRINGS, STRINGS_IN_ONE, UINT } from "./kind.ts";

const CLIENT = "client-transport-security";
const PEER = "peer-transport-security";
const NONE: readonly string[] = [];

export const SECURITY_FLAGS = {
  "cert-file": flag(STRING, "", "TLS certificate presented to clients.", { file: `${CLIENT}.cert-file` }),
  "key-file": flag(STRING, "", "Private key of --cert-file.", { file: `${CLIENT}.key-file` }),
  "client-cert-auth": flag(BOOL, false, "Require a client certificate signed by a trusted CA.", {
    file: `${CLIENT}.client-cert-auth`,
  }),
  "client-cert-file": flag(STRING, "", "Certificate for this member's own requests to its gateway.", {
    file: `${CLIENT}.client-cert-file`,
    noEffect: "the gateway calls the server without a connection",
  }),
  "client-key-file": flag(STRING, "", "Private key of --client-cert-file.", {
    file: `${CLIENT}.client-key-file`,
    noEffect: "the gateway calls the server without a connection",
  }),
  "client-crl-file": flag(STRING, "", "Certificate revocation list for clients.", {
    file: null,
  }),
  "client-cert-allowed-hostname": flag(STRINGS, NONE, "Allowed host names in client certificates.", {
    file: `${CLIENT}.allowed-hostname`,
  }),
  "trusted-ca-file": flag(STRING, "", "CA bundle for verifying client certificates.", {
    file: `${CLIENT}.trusted-ca-file`,
  }),
  "auto-tls": flag(BOOL, false, "Generate a self-signed certificate for clients.", {
    file: `${CLIENT}.auto-tls`,
  }),
  "peer-cert-file": flag(STRING, "", "TLS certificate presented to peers.", { file: `${PEER}.cert-file` }),
  "peer-key-file": flag(STRING, "", "Private key of --peer-cert-file.", { file: `${PEER}.key-file` }),
  "peer-client-cert-auth": flag(BOOL, false, "Require a peer certificate signed by a trusted CA.", {
    file: `${PEER}.client-cert-auth`,
  }),
  "peer-client-cert-file": flag(STRING, "", "Certificate for requests to peers.", {
    file: `${PEER}.client-cert-file`,
  }),
  "peer-client-key-file": flag(STRING, "", "Private key of --peer-client-cert-file.", {
    file: `${PEER}.client-key-file`,
  }),
  "peer-trusted-ca-file": flag(STRING, "", "CA bundle for verifying peer certificates.", {
    file: `${PEER}.trusted-ca-file`,
  }),
  "peer-cert-allowed-cn": flag(STRINGS, NONE, "Allowed common names in peer certificates.", {
    file: `${PEER}.allowed-cn`,
  }),
  "peer-cert-allowed-hostname": flag(STRINGS, NONE, "Allowed host names in peer certificates.", {
    file: `${PEER}.allowed-hostname`,
  }),
  "peer-auto-tls": flag(BOOL, false, "Generate a self-signed certificate for peers.", {
    file: `${PEER}.auto-tls`,
  }),
  "self-signed-cert-validity": flag(UINT, 1, "Years for which self-signed certificates are valid."),
  "peer-crl-file": flag(STRING, "", "Certificate revocation list for peers.", { file: null }),
  "cipher-suites": flag(STRINGS, NONE, "Cipher suites of TLS 1.2 to offer."),
  cors: flag(ORIGINS, ["*"], "Allowed CORS origins."),
  "host-whitelist": flag(STRINGS_IN_ONE, ["*"], "Allowed Host headers of HTTP requests without TLS."),
  "tls-min-version": flag(STRING, "TLS1.2", "Minimum TLS version: TLS1.2 or TLS1.3."),
  "tls-max-version": flag(STRING, "", "Maximum TLS version: TLS1.2 or TLS1.3."),
} as const;

export const AUTH_FLAGS = {
  "auth-token": flag(STRING, "simple", "Auth token type: simple, or jwt with its options."),
  "bcrypt-cost": flag(UINT, 10, "Bcrypt cost of password hashes, 4 to 31."),
  "auth-token-ttl": flag(UINT, 300, "TTL of simple tokens, in seconds."),
} as const;

/** Settings in the file for which there is no flag. */
export const FILE_SETTINGS = {
  "client-cert-allowed-cn": { kind: STRINGS, initial: NONE, file: `${CLIENT}.allowed-cn` },
  "client-skip-client-san-verification": {
    kind: BOOL,
    initial: false,
    file: `${CLIENT}.skip-client-san-verification`,
  },
} as const satisfies Readonly<Record<string, FileSetting<boolean> | FileSetting<readonly string[]>>>;
