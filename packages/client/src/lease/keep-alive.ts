/**
 * Renews one lease, and decides when it must be considered lost.
 *
 * The deadline counts from when the last acknowledged renewal was *sent*. The server counts from
 * some later moment, so the client gives the lease up first, even if no packet arrives any more.
 * Each renewal is a call of its own, with its own timeout, endpoint and token.
 */

import { type LeaseKeepAliveResponse, LeaseService } from "@etcd-ts/proto";
import type { RpcClient } from "../rpc/rpc-client.ts";
import { backoffMs, childController, noop, nowMs, onAbort, sleep, startTimer } from "../runtime/timers.ts";

/** A session, lock or leadership was lost. This is the `reason` of its signal. */
export class LeaseLostError extends Error {
  override readonly name = "LeaseLostError";
  /** The ID of the lease. */
  readonly lease: bigint;

  constructor(lease: bigint, detail: string, cause?: unknown) {
    super(`lease ${lease.toString(16)} ${detail}`, cause === undefined ? undefined : { cause });
    this.lease = lease;
  }
}

export interface KeepAliveOptions {
  /** How long the lease certainly lasts from now. If unknown: the limit for the first renewal. */
  readonly remainingMs: number;
  readonly renewAtOnce?: boolean;
  readonly onRenewal?: (response: LeaseKeepAliveResponse) => void;
}

/** The rest is a margin for late timers and for clocks that run at different rates. */
const TRUSTED_FRACTION = 0.95;
const RENEWAL_TIMEOUT_MS_MAX = 10_000;

export class KeepAlive {
  readonly id: bigint;
  private readonly controller: AbortController;
  private deadlineMs = 0;
  private cancelTimer = noop;
  private lastError: unknown;

  constructor(client: RpcClient, id: bigint, options: KeepAliveOptions) {
    this.id = id;
    this.controller = childController(client.closed);
    this.extend(nowMs(), options.remainingMs);
    onAbort(this.controller.signal, () => this.cancelTimer());
    void this.renewUntilStopped(client, options);
  }

  /** Reading it checks the deadline, because no timer fires while the event loop is blocked. */
  get signal(): AbortSignal {
    if (!this.controller.signal.aborted && nowMs() >= this.deadlineMs) this.expire();
    return this.controller.signal;
  }

  /** Stops renewing and aborts the signal. */
  stop(reason?: unknown): void {
    this.controller.abort(reason);
  }

  private async renewUntilStopped(client: RpcClient, options: KeepAliveOptions): Promise<void> {
    const { signal } = this.controller;
    const { id } = this;
    let intervalMs = options.remainingMs / 3;
    if (!options.renewAtOnce) await sleep(intervalMs, signal);
    for (let failures = 0; !this.signal.aborted; ) {
      const sentMs = nowMs();
      try {
        const call = { signal, timeoutMs: Math.min(intervalMs, RENEWAL_TIMEOUT_MS_MAX) };
        const response = await client.invoke(LeaseService.methods.leaseKeepAlive, { id }, call);
        if (response.ttl <= 0) this.stop(new LeaseLostError(id, "has expired or was revoked"));
        if (signal.aborted) return;
        this.extend(sentMs, response.ttl * 1000);
        options.onRenewal?.(response);
        intervalMs = (response.ttl * 1000) / 3;
        failures = 0;
        await sleep(sentMs + intervalMs - nowMs(), signal);
      } catch (error) {
        this.lastError = error;
        await sleep(backoffMs(failures++), signal);
      }
    }
  }

  private extend(fromMs: number, ttlMs: number): void {
    this.deadlineMs = fromMs + ttlMs * TRUSTED_FRACTION;
    this.lastError = undefined;
    this.cancelTimer();
    this.cancelTimer = startTimer(this.deadlineMs - nowMs(), () => this.expire());
  }

  private expire(): void {
    this.stop(new LeaseLostError(this.id, "could not be renewed in time", this.lastError));
  }
}

/** Starts renewing a lease whose grant was requested at `sentMs` on the monotonic clock. */
export async function keepGranted(
  client: RpcClient,
  { id, ttl }: { readonly id: bigint; readonly ttl: number },
  sentMs: number,
  options: { readonly signal?: AbortSignal | undefined } = {},
): Promise<KeepAlive> {
  let fromMs = sentMs;
  // A grant that had to wait for a connection or a leader proves too little remaining time.
  if (nowMs() - sentMs > (ttl * 1000) / 3) {
    fromMs = nowMs();
    const renewal = await client.invoke(LeaseService.methods.leaseKeepAlive, { id }, options);
    if (renewal.ttl <= 0) throw new LeaseLostError(id, "expired before its first renewal");
  }
  return new KeepAlive(client, id, { remainingMs: fromMs + ttl * 1000 - nowMs() });
}
