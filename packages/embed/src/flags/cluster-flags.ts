/** Flags for finding and joining the cluster. */
import { SECOND } from "@etcd-ts/base";
import { flag } from "./flag.ts";
import { BOOL, choice, DURATION, type Kind, STRING, URLS } from "./kind.ts";
import { DEFAULT_CLIENT_URLS, DEFAULT_NAME, DEFAULT_PEER_URLS } from "./member-flags.ts";

const V2_DEPRECATION: Kind<string> = {
  ...choice(
    ["write-only", "write-only-skip-check", "write-only-drop-data", "gone"],
    (text) => `invalid value ${JSON.stringify(text)}`,
  ),
  fileType: "config.V2DeprecationEnum",
};

/** A list that keeps its order and its duplicates. */
const ENDPOINTS: Kind<readonly string[]> = {
  parse: (text) => ({ ok: true, value: text === "" ? [] : text.split(",") }),
  fileType: "[]string",
};

const CLIENT = "discovery-config.client";

export const CLUSTER_FLAGS = {
  "initial-advertise-peer-urls": flag(
    URLS,
    DEFAULT_PEER_URLS,
    "Peer URLs that other members use to reach this one.",
  ),
  "initial-cluster": flag(STRING, "", "Initial members, as NAME=URL,NAME=URL.", {
    shown: `${DEFAULT_NAME}=${DEFAULT_PEER_URLS[0]!.text}`,
  }),
  "initial-cluster-state": flag(
    choice(["new", "existing"]),
    "new",
    "Whether to bootstrap a cluster (new) or join one (existing).",
  ),
  "initial-cluster-token": flag(
    STRING,
    "etcd-cluster",
    "Token from which a new cluster's ID and member IDs are derived.",
  ),
  "advertise-client-urls": flag(URLS, DEFAULT_CLIENT_URLS, "URLs that clients use to reach this member."),
  "discovery-token": flag(STRING, "", "Discovery: token of the cluster.", {
    since: "3.6",
    file: "discovery-config.token",
  }),
  "discovery-endpoints": flag(ENDPOINTS, [], "Discovery: endpoints of the discovery service.", {
    since: "3.6",
    file: `${CLIENT}.endpoints`,
  }),
  "discovery-dial-timeout": flag(DURATION, 2 * SECOND, "Discovery: dial timeout.", {
    since: "3.6",
    file: `${CLIENT}.dial-timeout`,
  }),
  "discovery-request-timeout": flag(DURATION, 5 * SECOND, "Discovery: request timeout.", {
    since: "3.6",
    file: `${CLIENT}.request-timeout`,
  }),
  "discovery-keepalive-time": flag(DURATION, 2 * SECOND, "Discovery: keepalive interval.", {
    since: "3.6",
    file: `${CLIENT}.keepalive-time`,
  }),
  "discovery-keepalive-timeout": flag(DURATION, 6 * SECOND, "Discovery: keepalive timeout.", {
    since: "3.6",
    file: `${CLIENT}.keepalive-timeout`,
  }),
  "discovery-insecure-transport": flag(BOOL, true, "Discovery: connect without TLS.", {
    since: "3.6",
    file: `${CLIENT}.secure.insecure-transport`,
  }),
  "discovery-insecure-skip-tls-verify": flag(
    BOOL,
    false,
    "Discovery: do not verify the server's certificate.",
    {
      since: "3.6",
      file: `${CLIENT}.secure.insecure-skip-tls-verify`,
    },
  ),
  "discovery-cert": flag(STRING, "", "Discovery: TLS client certificate.", {
    since: "3.6",
    file: `${CLIENT}.secure.cert`,
  }),
  "discovery-key": flag(STRING, "", "Discovery: TLS client key.", {
    since: "3.6",
    file: `${CLIENT}.secure.key`,
  }),
  "discovery-cacert": flag(STRING, "", "Discovery: CA bundle for verifying the server.", {
    since: "3.6",
    file: `${CLIENT}.secure.cacert`,
  }),
  "discovery-user": flag(STRING, "", "Discovery: user.", {
    since: "3.6",
    file: `${CLIENT}.auth.username`,
  }),
  "discovery-password": flag(STRING, "", "Discovery: password.", {
    since: "3.6",
    file: `${CLIENT}.auth.password`,
  }),
  "discovery-fallback": flag(choice(["exit", "proxy"]), "exit", "What to do when discovery fails: exit.", {
    file: null,
  }),
  "discovery-srv": flag(STRING, "", "Domain whose SRV records name the members."),
  "discovery-srv-name": flag(STRING, "", "Suffix of the service name in the SRV records."),
  "strict-reconfig-check": flag(BOOL, true, "Reject membership changes that would lose quorum."),
  "pre-vote": flag(BOOL, true, "Run Raft's pre-vote phase before an election."),
  "auto-compaction-retention": flag(
    STRING,
    "0",
    "Auto-compaction retention: a duration (a bare number: hours) or revisions.",
  ),
  "auto-compaction-mode": flag(STRING, "periodic", "Auto-compaction mode: periodic or revision."),
  "v2-deprecation": flag(
    V2_DEPRECATION,
    "write-only",
    "write-only-skip-check drops v2 data of 3.4 or 3.5; other values refuse it.",
    {
      warning:
        "--v2-deprecation is deprecated and scheduled for removal in v3.8. The default value is enforced, ignoring user input.",
    },
  ),
} as const;
