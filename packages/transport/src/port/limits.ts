/** Limits of a port on connections whose protocol is not known yet. */

import type { Limit } from "@etcd-ts/base";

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

export const PORT_LIMITS: readonly Limit[] = [ACCEPTED_AT_ONCE, HANDSHAKE_TIME];
