/** Leases that the caller manages. For automatic renewal, see `session.ts`. */

import { strictUtf8String } from "@etcd-ts/base";
import { ERRORS, LeaseService } from "@etcd-ts/proto";
import { RequestError } from "../rpc/request-error.ts";
import type { RequestOptions, RpcClient } from "../rpc/rpc-client.ts";
import { BOOLEAN, check, checkOptions, POSITIVE, REQUEST_RULES } from "../runtime/arguments.ts";
import { formatLeaseId, LEASE_ID, type Lease, parseLeaseId } from "./lease-id.ts";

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
  async grant(
    ttlSeconds: number,
    options: RequestOptions & { readonly leaseId?: string } = {},
  ): Promise<Lease> {
    checkOptions(options, { ...REQUEST_RULES, leaseId: LEASE_ID });
    const request = {
      ttl: check("ttlSeconds", ttlSeconds, POSITIVE),
      id: parseLeaseId(options.leaseId ?? "0"),
    };
    const { id, ttl } = await this.client.unary(leaseGrant, request, options);
    return { leaseId: formatLeaseId(id), ttlSeconds: ttl };
  }

  /** Restarts the TTL once. Rejects with the reason `"leaseNotFound"` if the lease has ended. */
  async renew(lease: Lease | string, options: RequestOptions = {}): Promise<Lease> {
    checkOptions(options, REQUEST_RULES);
    const id = parseLeaseId(lease);
    const { ttl } = await this.client.invoke(leaseKeepAlive, { id }, options);
    if (ttl <= 0) throw new RequestError(ERRORS.leaseNotFound, false);
    return { leaseId: formatLeaseId(id), ttlSeconds: ttl };
  }

  /**
   * Ends a lease and deletes its keys. Rejects with the reason `"leaseNotFound"` if it has ended.
   */
  async revoke(lease: Lease | string, options: RequestOptions = {}): Promise<void> {
    await this.client.invoke(leaseRevoke, { id: parseLeaseId(lease) }, checkOptions(options, REQUEST_RULES));
  }

  /** Returns undefined if the lease does not exist. */
  async get(
    lease: Lease | string,
    options: RequestOptions & { readonly keys?: boolean } = {},
  ): Promise<LeaseInfo | undefined> {
    checkOptions(options, { ...REQUEST_RULES, keys: BOOLEAN });
    const id = parseLeaseId(lease);
    const request = { id, keys: options.keys };
    const { ttl, grantedTtl, keys } = await this.client.unary(leaseTimeToLive, request, options);
    if (grantedTtl === 0) return undefined;
    const names = keys.map((key) => strictUtf8String(key) ?? new Uint8Array(key));
    return {
      leaseId: formatLeaseId(id),
      ttlSeconds: grantedTtl,
      remainingSeconds: Math.max(ttl, 0),
      keys: names,
    };
  }

  /** The IDs of all leases. */
  async list(options: RequestOptions = {}): Promise<string[]> {
    const { leases } = await this.client.invoke(leaseLeases, {}, checkOptions(options, REQUEST_RULES));
    return leases.map(({ id }) => formatLeaseId(id));
  }
}
