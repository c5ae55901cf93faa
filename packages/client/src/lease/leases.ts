/** Leases that the caller manages. For automatic renewal, see `session.ts`. */

import { strictUtf8String } from "@etcd-ts/base";
import { ERRORS, LeaseService } from "@etcd-ts/proto";
import { RequestError } from "../rpc/request-error.ts";
import type { RequestOptions, RpcClient } from "../rpc/rpc-client.ts";
import { BOOLEAN, check, checkOptions, ID, LEASE, POSITIVE, REQUEST_RULES } from "../runtime/arguments.ts";

/** A granted lease. Pass it as the `lease` of a put. */
export interface Lease {
  readonly id: bigint;
  /** The granted TTL. The server raises a TTL that is below its minimum. */
  readonly ttlSeconds: number;
}

/** A lease ID, or anything that has one: a lease, a session, a lock or an entry. */
export type LeaseReference = bigint | { readonly id: bigint } | { readonly lease: bigint };

/** @internal */
export function leaseId(lease: LeaseReference): bigint {
  check("the lease", lease, LEASE);
  if (typeof lease === "bigint") return lease;
  return "id" in lease ? lease.id : lease.lease;
}

/** The state of a lease. */
export interface LeaseInfo extends Lease {
  readonly remainingSeconds: number;
  /** The full attached keys, if requested. A key is a Uint8Array only if it is not UTF-8. */
  readonly keys: readonly (string | Uint8Array)[];
}

const { leaseGrant, leaseKeepAlive, leaseRevoke, leaseTimeToLive, leaseLeases } = LeaseService.methods;

/** Leases without automatic renewal: `etcd.leases`. They outlive the client. */
export class Leases {
  private readonly client: RpcClient;

  /** @internal */
  constructor(client: RpcClient) {
    this.client = client;
  }

  /** Creates a lease. By default the server chooses its ID. */
  async grant(ttlSeconds: number, options: RequestOptions & { readonly id?: bigint } = {}): Promise<Lease> {
    checkOptions(options, { ...REQUEST_RULES, id: ID });
    const request = { ttl: check("ttlSeconds", ttlSeconds, POSITIVE), id: options.id };
    const { id, ttl } = await this.client.unary(leaseGrant, request, options);
    return { id, ttlSeconds: ttl };
  }

  /** Restarts the TTL once. Rejects with the reason `"leaseNotFound"` if the lease has ended. */
  async renew(lease: LeaseReference, options: RequestOptions = {}): Promise<Lease> {
    checkOptions(options, REQUEST_RULES);
    const id = leaseId(lease);
    const { ttl } = await this.client.invoke(leaseKeepAlive, { id }, options);
    if (ttl <= 0) throw new RequestError(ERRORS.leaseNotFound, false);
    return { id, ttlSeconds: ttl };
  }

  /**
   * Ends a lease and deletes its keys. Rejects with the reason `"leaseNotFound"` if it has ended.
   */
  async revoke(lease: LeaseReference, options: RequestOptions = {}): Promise<void> {
    await this.client.invoke(leaseRevoke, { id: leaseId(lease) }, checkOptions(options, REQUEST_RULES));
  }

  /** Returns undefined if the lease does not exist. */
  async get(
    lease: LeaseReference,
    options: RequestOptions & { readonly keys?: boolean } = {},
  ): Promise<LeaseInfo | undefined> {
    checkOptions(options, { ...REQUEST_RULES, keys: BOOLEAN });
    const id = leaseId(lease);
    const request = { id, keys: options.keys };
    const { ttl, grantedTtl, keys } = await this.client.unary(leaseTimeToLive, request, options);
    if (grantedTtl === 0) return undefined;
    const names = keys.map((key) => strictUtf8String(key) ?? new Uint8Array(key));
    return { id, ttlSeconds: grantedTtl, remainingSeconds: Math.max(ttl, 0), keys: names };
  }

  /** The IDs of all leases. */
  async list(options: RequestOptions = {}): Promise<bigint[]> {
    const { leases } = await this.client.invoke(leaseLeases, {}, checkOptions(options, REQUEST_RULES));
    return leases.map(({ id }) => id);
  }
}
