/**
 * Lease IDs are 64-bit integers in the protocol, and hexadecimal text in the API and in etcdctl.
 */

import { check, isObject, type Rule } from "../runtime/arguments.ts";

/** A granted lease. Pass it as the `lease` of a put. */
export interface Lease {
  /** 16 hexadecimal digits, as etcdctl prints them. */
  readonly leaseId: string;
  /** The granted TTL. The server raises a TTL that is below its minimum. */
  readonly ttlSeconds: number;
}

export const LEASE_ID: Rule = [
  "a hexadecimal lease ID",
  (v) => typeof v === "string" && /^-?([0-7]?[0-9a-f]{1,15}|(?<=-)80{15})$/i.test(v),
];

/** A lock is rejected, because as a lease it would look like a guard without being one. */
export const LEASE: Rule = [
  "a lease, a session or a hexadecimal lease ID (for a lock, use the option guard)",
  (v) => LEASE_ID[1](isObject(v) && "ttlSeconds" in v ? v.leaseId : v),
];

export function formatLeaseId(id: bigint): string {
  return id < 0n ? `-${(-id).toString(16).padStart(15, "0")}` : id.toString(16).padStart(16, "0");
}

/** Throws a TypeError for anything but a lease or its ID. */
export function parseLeaseId(lease: Lease | string): bigint {
  check("the lease", lease, LEASE);
  const text = typeof lease === "string" ? lease : lease.leaseId;
  return text.startsWith("-") ? -BigInt(`0x${text.slice(1)}`) : BigInt(`0x${text}`);
}
