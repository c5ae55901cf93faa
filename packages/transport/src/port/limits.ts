/** Limits of a port on connections that have not authenticated yet. */

import { ANONYMOUS_MEMORY, type Limit } from "@etcd-ts/base";

export const ACCEPTED_AT_ONCE: Limit = {
  name: "connections accepted in a turn",
  value: 8,
  unit: "connections",
  reason: "A burst of connections would delay existing clients.",
  whenFull: "the others wait for the next turn",
};

export const HANDSHAKE_TIME: Limit = {
  name: "time for a TLS handshake",
  value: 10_000,
  unit: "ms",
  reason: "Incomplete handshakes hold resources.",
  whenFull: "the connection is closed",
};

export const HANDSHAKE_BYTES: Limit = {
  name: "a client's messages in a TLS handshake, including its certificates",
  value: 12 * 1024,
  unit: "bytes",
  reason: "OpenSSL verifies every signature of a chain in one step, even if the chain is not trusted.",
  whenFull: "the connection is closed, and the reason is logged",
  flag: "--max-tls-handshake-bytes",
};

export const ANONYMOUS_TIME: Limit = {
  name: "CPU time per turn for anonymous connections",
  value: 10,
  unit: "ms",
  reason: "Hundreds of handshakes or requests at once would delay heartbeats and other clients.",
  whenFull: "the rest waits for later turns, in which ports and addresses take turns",
};

export const ANONYMOUS_CONNECTIONS: Limit = {
  name: "anonymous connections",
  value: 8192,
  unit: "connections",
  reason: "Input can arrive on all of them at once. Each takes two file descriptors.",
  whenFull: "the oldest of the address that has the most are closed; also when descriptors run out",
};

export const PORT_LIMITS: readonly Limit[] = [
  ACCEPTED_AT_ONCE,
  HANDSHAKE_TIME,
  HANDSHAKE_BYTES,
  ANONYMOUS_TIME,
  ANONYMOUS_CONNECTIONS,
  ANONYMOUS_MEMORY,
];
