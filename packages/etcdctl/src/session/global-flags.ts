/** Flags that all commands have. */

import { SECOND } from "@etcd-ts/base";
import { tableFlags, type ValuesOf } from "@etcd-ts/command-line";
import { FORMATS } from "../output/printable.ts";

export const GLOBAL_FLAGS = {
  endpoints: ["strings", ["127.0.0.1:2379"], "gRPC endpoints"],
  debug: ["bool", false, "enable client-side debug logging"],
  "write-out": [
    "string",
    "simple",
    "set the output format (fields, json, protobuf, simple, table)",
    { short: "w", choices: FORMATS },
  ],
  hex: ["bool", false, "print byte strings as hex encoded strings"],
  "dial-timeout": ["duration", 2 * SECOND, "dial timeout for client connections"],
  "command-timeout": ["duration", 5 * SECOND, "timeout for short running command (excluding dial timeout)"],
  "keepalive-time": ["duration", 2 * SECOND, "keepalive time for client connections"],
  "keepalive-timeout": ["duration", 6 * SECOND, "keepalive timeout for client connections"],
  "max-request-bytes": ["int", 0, "client-side request send limit in bytes (if 0, it defaults to 2 MiB)"],
  "max-recv-bytes": ["int", 0, "client-side response receive limit in bytes (if 0, it defaults to 2 GiB)"],
  "insecure-transport": ["bool", true, "disable transport security for client connections"],
  "insecure-discovery": ["bool", true, "accept insecure SRV records describing cluster endpoints"],
  "insecure-skip-tls-verify": [
    "bool",
    false,
    "skip server certificate verification (CAUTION: this option should be enabled only for testing purposes)",
  ],
  cert: ["string", "", "identify secure client using this TLS certificate file"],
  key: ["string", "", "identify secure client using this TLS key file"],
  cacert: ["string", "", "verify certificates of TLS-enabled secure servers using this CA bundle"],
  "auth-jwt-token": [
    "string",
    "",
    "JWT token used for authentication (if this option is used, --user and --password should not be set)",
  ],
  user: ["string", "", "username[:password] for authentication (prompt if password is not supplied)"],
  password: [
    "string",
    "",
    "password for authentication (if this option is used, --user option shouldn't include password)",
  ],
  "discovery-srv": [
    "string",
    "",
    "domain name to query for SRV records describing cluster endpoints",
    { short: "d" },
  ],
  "discovery-srv-name": ["string", "", "service name to query when using DNS discovery"],
} as const;

export type GlobalFlags = ValuesOf<typeof GLOBAL_FLAGS>;

export const GLOBAL_FLAG_LIST = tableFlags(GLOBAL_FLAGS);
