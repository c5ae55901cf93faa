/** The limits of the relay. They are apart from it, because it is loaded on demand. */

import type { Limit } from "@etcd-ts/base";

export const PAGES_IN_FLIGHT: Limit = {
  name: "relayed requests for `/metrics` and `/livez`",
  value: 32,
  unit: "requests",
  reason: "they need no login, and each one holds a connection to another member",
  whenFull: "further ones get the status 429",
};
export const FURTHER_REQUESTS_BYTES: Limit = {
  name: "requests on a watch stream of `etcdctl console`, after the first",
  value: 64 * 1024,
  unit: "bytes",
  reason: "they are not subject to flow control",
  whenFull: "the stream fails",
};
