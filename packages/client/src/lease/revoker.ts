/**
 * Revokes the leases that a client no longer needs. A revocation that fails is repeated in the
 * background until the client closes. The TTL is no limit for that: a new leader restarts it, so an
 * abandoned lock would block its successor for a whole TTL after an outage of any length.
 */

import { LeaseService } from "@etcd-ts/proto";
import { isRecoverable } from "../rpc/recovery.ts";
import { isError, RequestError } from "../rpc/request-error.ts";
import type { RpcClient } from "../rpc/rpc-client.ts";
import { backoffMs, sleep } from "../runtime/timers.ts";
import { formatLeaseId } from "./lease-id.ts";

const TIMEOUT_MS = 5000;
/** Leases that do not fit into the backlog are left to expire. */
const BACKLOG_MAX = 10_000;

export class Revoker {
  private readonly firstAttempts = new Set<Promise<boolean>>();
  /**
   * These are revoked one at a time, so that a recovering cluster gets one request from each
   * client.
   */
  private readonly backlog = new Set<bigint>();

  constructor(private readonly client: RpcClient) {}

  /** Resolves after the first attempt: with true if the lease had certainly ended before. */
  revoke(id: bigint): Promise<boolean> {
    const attempt = this.send(id)
      .then((error) => {
        if (this.mustRepeat(error)) this.postpone(id);
        return error?.reason === "leaseNotFound" && error.outcome === "not-applied";
      })
      .finally(() => this.firstAttempts.delete(attempt));
    this.firstAttempts.add(attempt);
    return attempt;
  }

  /** Waits for the first attempts that are in flight. */
  async settle(): Promise<void> {
    await Promise.all(this.firstAttempts);
  }

  private postpone(id: bigint): void {
    const { backlog } = this;
    const isIdle = backlog.size === 0;
    if (backlog.size < BACKLOG_MAX) backlog.add(id);
    if (isIdle) void this.drain();
  }

  private async drain(): Promise<void> {
    for (const id of this.backlog) {
      for (let failures = 0; this.mustRepeat(await this.send(id)); failures++)
        await sleep(backoffMs(failures), this.client.closed);
      this.backlog.delete(id);
    }
  }

  private send(id: bigint): Promise<RequestError | undefined> {
    const { client } = this;
    return client.invoke(LeaseService.methods.leaseRevoke, { id }, { timeoutMs: TIMEOUT_MS }).then(
      () => undefined,
      (error: unknown) => {
        if (!(error instanceof RequestError)) return undefined;
        const isOver = isError(error, "leaseNotFound") || client.closed.aborted;
        if (!isOver && !isRecoverable(client, error))
          client.report(
            new Error(`lease ${formatLeaseId(id)} is left to expire: ${error.message}`, { cause: error }),
          );
        return error;
      },
    );
  }

  private mustRepeat(error: unknown): boolean {
    return !isError(error, "leaseNotFound") && isRecoverable(this.client, error);
  }
}
