/**
 * The read-only mode. It lists what is allowed, so that a new method is rejected until it is added.
 * A txn can write, and a snapshot contains the password hashes, so neither is listed.
 */

import { type Handler, JSON_TYPE } from "@etcd-ts/http";
import {
  AuthService,
  ClusterService,
  Code,
  KVService,
  LeaseService,
  MaintenanceService,
  UsageService,
  WatchService,
} from "@etcd-ts/proto";
import { PAGES } from "./relay.ts";

const READS = [
  KVService.methods.range,
  WatchService.methods.watch,
  LeaseService.methods.leaseLeases,
  LeaseService.methods.leaseTimeToLive,
  ClusterService.methods.memberList,
  MaintenanceService.methods.status,
  UsageService.methods.clients,
  UsageService.methods.prefixes,
  AuthService.methods.authenticate,
  AuthService.methods.authStatus,
  AuthService.methods.userGet,
  AuthService.methods.userList,
  AuthService.methods.roleGet,
  AuthService.methods.roleList,
];
const ALLOWED = new Set(["/session", ...PAGES.keys(), ...READS.flatMap(({ gatewayPaths }) => gatewayPaths)]);
/** This is not a denied permission, at which the page would ask for another login. */
const REJECTION = JSON.stringify({ code: Code.FailedPrecondition, message: "the console is read-only" });

/** Passes only reads to `api`, which gets paths such as `/v3/kv/range`. */
export function readOnly(api: Handler): Handler {
  return (exchange, url) =>
    ALLOWED.has(url.path) ? api(exchange, url) : exchange.respond(403, [JSON_TYPE], REJECTION);
}
