/** A put with a TTL: a new lease, and the key attached to it. */

import { KVService, type PutRequest, type PutResponse } from "@etcd-ts/proto";
import { RequestError } from "../rpc/request-error.ts";
import type { RequestOptions, RpcClient } from "../rpc/rpc-client.ts";
import { timeBudget } from "../rpc/time-budget.ts";
import type { SessionRegistry } from "./session.ts";

export async function putExpiring(
  client: RpcClient,
  sessions: SessionRegistry,
  request: PutRequest,
  ttlSeconds: number,
  options: RequestOptions,
): Promise<PutResponse> {
  const budget = timeBudget(options);
  const { id } = await sessions.grant(ttlSeconds, budget()).catch((error: unknown) => {
    // Whatever became of the lease, the key was not written.
    throw error instanceof RequestError
      ? new RequestError(error.status, error.isUnsent, "not-applied")
      : error;
  });
  let isSent = false;
  try {
    const remaining = budget();
    isSent = true;
    return await client.invoke(KVService.methods.put, { ...request, lease: id }, remaining);
  } catch (error) {
    // If the put may have been applied, a revocation would delete the key early. The lease expires.
    if (!isSent || (error instanceof RequestError && error.outcome === "not-applied"))
      void sessions.revoker.revoke(id);
    throw error;
  }
}
