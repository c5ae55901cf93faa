/**
 * Renews one lease, and decides when it must be considered lost.
 *
 * The deadline counts from when the last acknowledged renewal was *sent*. The server counts from
 * some later moment, so the client gives the lease up first, even if no packet arrives any more.
 * Each renewal is a call of its own, with its own timeout, endpoint and token.
 *
 * Upstream's leader acknowledges a renewal alone, even if it has been deposed. So a renewal counts
 * only if its term is at least that of a quorum probe, and from no later than the probe's start.
 * Any later leader was elected after that moment, and restarts the TTL. Terms are compared because
 * a proxy can send the two requests to different members.
 */

import { ERRORS, type LeaseKeepAliveResponse, LeaseService } from "@etcd-ts/proto";
import { probeQuorum } from "../rpc/quorum-probe.ts";
import { RequestError } from "../rpc/request-error.ts";
import type { RequestOptions, RpcClient } from "../rpc/rpc-client.ts";
import { brand } from "../runtime/brand.ts";
import {
  backoffMs,
  childController,
  noop,
  nowMs,
  onAbort,
  sleep,
  startTimer,
  waitFor,
} from "../runtime/timers.ts";
import { formatLeaseId } from "./lease-id.ts";

/** A session, lock or leadership was lost. This is the `reason` of its signal. */
export class LeaseLostError extends Error {
  static {
    brand(LeaseLostError, "LeaseLostError");
  }

  override readonly name = "LeaseLostError";
  /** The ID of the lease. */
  readonly leaseId: string;

  constructor(leaseId: string, detail: string, cause?: unknown) {
    super(`lease ${leaseId} ${detail}`, cause === undefined ? undefined : { cause });
    this.leaseId = leaseId;
  }
}

interface Renewal {
  readonly response: LeaseKeepAliveResponse;
  /** The lease lasts for the response's TTL from this moment on the monotonic clock. */
  readonly fromMs: number;
}

/**
 * The client relies on this fraction of the TTL. The rest is a margin for late timers and for
 * clocks that run at different rates.
 */
const TRUSTED_FRACTION = 0.95;
/**
 * Timers stand still during a suspend, so one timer for the deadline would be late by its length.
 */
const DEADLINE_CHECK_MS = 250;
const RENEWAL_TIMEOUT_MS_MAX = 10_000;
/**
 * The maximum age of a shared quorum probe. Sharing an older one saves requests, but shortens the
 * time that a renewal proves.
 */
const PROBE_AGE_TTL_FRACTION = 0.1;

export class KeepAlive {
  readonly id: bigint;
  private readonly controller: AbortController;
  private deadlineMs = 0;
  private cancelTimer = noop;
  private lastError: unknown;

  /** `remainingMs`: how long the lease certainly lasts from now. */
  constructor(client: RpcClient, id: bigint, remainingMs: number) {
    this.id = id;
    this.controller = childController(client.closed);
    this.extend(nowMs(), remainingMs);
    onAbort(this.controller.signal, () => this.cancelTimer());
    void this.renewUntilStopped(client, remainingMs);
  }

  /** Reading it checks the deadline, because no timer fires while the event loop is blocked. */
  get signal(): AbortSignal {
    if (!this.controller.signal.aborted && nowMs() >= this.deadlineMs)
      this.lose("could not be renewed in time", this.lastError);
    return this.controller.signal;
  }

  /** Stops renewing and aborts the signal. */
  stop(reason?: unknown): void {
    this.controller.abort(reason);
  }

  /** Stops with a {@link LeaseLostError}. `detail` completes the sentence "lease ID ...". */
  lose(detail: string, cause?: unknown): void {
    this.stop(new LeaseLostError(formatLeaseId(this.id), detail, cause));
  }

  private async renewUntilStopped(client: RpcClient, remainingMs: number): Promise<void> {
    const { signal } = this.controller;
    const { id } = this;
    let intervalMs = remainingMs / 3;
    await sleep(intervalMs, signal);
    for (let failures = 0, sentMs = 0; !this.signal.aborted; ) {
      // Upstream's proxy can pass the late response to a failed renewal on to the next one.
      if (failures === 0) sentMs = nowMs();
      try {
        const call = { signal, timeoutMs: Math.min(intervalMs, RENEWAL_TIMEOUT_MS_MAX) };
        const { response, fromMs } = await renew(client, id, intervalMs * 3, call);
        if (response.ttl <= 0) this.lose("has expired or was revoked");
        if (signal.aborted) return;
        this.extend(Math.min(sentMs, fromMs), response.ttl * 1000);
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
    this.checkDeadlineLater();
  }

  private checkDeadlineLater(): void {
    this.cancelTimer = startTimer(Math.min(this.deadlineMs - nowMs(), DEADLINE_CHECK_MS), () => {
      if (!this.signal.aborted) this.checkDeadlineLater();
    });
  }
}

/** Starts renewing a lease whose grant was requested at `sentMs` of {@link nowMs}. */
export async function keepGranted(
  client: RpcClient,
  { id, ttl }: { readonly id: bigint; readonly ttl: number },
  sentMs: number,
  options: RequestOptions = {},
): Promise<KeepAlive> {
  let fromMs = sentMs;
  // A grant that had to wait for a connection or a leader proves too little remaining time.
  if (nowMs() - sentMs > (ttl * 1000) / 3) {
    const renewal = await renew(client, id, ttl * 1000, options);
    if (renewal.response.ttl <= 0)
      throw new LeaseLostError(formatLeaseId(id), "expired before its first renewal");
    fromMs = renewal.fromMs;
  }
  return new KeepAlive(client, id, fromMs + ttl * 1000 - nowMs());
}

async function renew(
  client: RpcClient,
  id: bigint,
  ttlMs: number,
  options: RequestOptions,
): Promise<Renewal> {
  const sentMs = nowMs();
  const { timeoutMs = RENEWAL_TIMEOUT_MS_MAX, signal } = options;
  const probe = probeQuorum(client, { ageMsMax: ttlMs * PROBE_AGE_TTL_FRACTION, timeoutMs });
  const response = await client.invoke(LeaseService.methods.leaseKeepAlive, { id }, options);
  if (response.ttl <= 0) return { response, fromMs: sentMs };
  await waitFor(probe, Number.POSITIVE_INFINITY, signal);
  signal?.throwIfAborted();
  const { startMs, header } = await probe;
  if (response.header !== undefined && response.header.raftTerm >= header.raftTerm)
    return { response, fromMs: Math.min(sentMs, startMs) };
  throw new RequestError(ERRORS.leaderChanged, false);
}
