/** Flags that all commands have. */

import type { Flag } from "@etcd-ts/command-line";
import { FORMATS } from "../output/printable.ts";

const SECOND = 1e9;

export const GLOBAL_FLAGS: readonly Flag[] = [
  {
    name: "endpoints",
    kind: "strings",
    initial: ["127.0.0.1:2379"],
    shown: "[127.0.0.1:2379]",
    text: "gRPC endpoints",
  },
  { name: "debug", kind: "bool", initial: false, text: "enable client-side debug logging" },
  {
    name: "write-out",
    short: "w",
    kind: "string",
    initial: "simple",
    shown: '"simple"',
    text: "set the output format (fields, json, protobuf, simple, table)",
    choices: FORMATS,
  },
  { name: "hex", kind: "bool", initial: false, text: "print byte strings as hex encoded strings" },
  {
    name: "dial-timeout",
    kind: "duration",
    initial: 2 * SECOND,
    shown: "2s",
    text: "dial timeout for client connections",
  },
  {
    name: "command-timeout",
    kind: "duration",
    initial: 5 * SECOND,
    shown: "5s",
    text: "timeout for short running command (excluding dial timeout)",
  },
  {
    name: "keepalive-time",
    kind: "duration",
    initial: 2 * SECOND,
    shown: "2s",
    text: "keepalive time for client connections",
  },
  {
    name: "keepalive-timeout",
    kind: "duration",
    initial: 6 * SECOND,
    shown: "6s",
    text: "keepalive timeout for client connections",
  },
  {
    name: "max-request-bytes",
    kind: "int",
    initial: 0,
    text: "client-side request send limit in bytes (if 0, it defaults to 2 MiB)",
  },
  {
    name: "max-recv-bytes",
    kind: "int",
    initial: 0,
    text: "client-side response receive limit in bytes (if 0, it defaults to 2 GiB)",
  },
  {
    name: "insecure-transport",
    kind: "bool",
    initial: true,
    shown: "true",
    text: "disable transport security for client connections",
  },
  {
    name: "insecure-discovery",
    kind: "bool",
    initial: true,
    shown: "true",
    text: "accept insecure SRV records describing cluster endpoints",
  },
  {
    name: "insecure-skip-tls-verify",
    kind: "bool",
    initial: false,
    text: "skip server certificate verification (CAUTION: this option should be enabled only for testing purposes)",
  },
  {
    name: "cert",
    kind: "string",
    initial: "",
    text: "identify secure client using this TLS certificate file",
  },
  { name: "key", kind: "string", initial: "", text: "identify secure client using this TLS key file" },
  {
    name: "cacert",
    kind: "string",
    initial: "",
    text: "verify certificates of TLS-enabled secure servers using this CA bundle",
  },
  {
    name: "auth-jwt-token",
    kind: "string",
    initial: "",
    text: "JWT token used for authentication (if this option is used, --user and --password should not be set)",
  },
  {
    name: "user",
    kind: "string",
    initial: "",
    text: "username[:password] for authentication (prompt if password is not supplied)",
  },
  {
    name: "password",
    kind: "string",
    initial: "",
    text: "password for authentication (if this option is used, --user option shouldn't include password)",
  },
  {
    name: "discovery-srv",
    short: "d",
    kind: "string",
    initial: "",
    text: "domain name to query for SRV records describing cluster endpoints",
  },
  {
    name: "discovery-srv-name",
    kind: "string",
    initial: "",
    text: "service name to query when using DNS discovery",
  },
];
