/**
 * Sends encoded unary calls to the healthy endpoints in turn. Health comes from the proxy's own
 * probes, so a client cannot steer the calls of others with its deadlines or errors.
 *
 * A call waits for a connection until its deadline. Once sent, it is repeated only if it is a read
 * or a learner has rejected it, and at most once for each endpoint: clients have their own retries,
 * which the proxy must not multiply.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { HERE, type Logger } from "@etcd-ts/base";
import {
  type ChannelCall,
  type ChannelListener,
  isMemberFault,
  isRead,
  RequestError,
  type RpcClient,
} from "@etcd-ts/client";
import { Code, ERRORS, HealthService, type Method } from "@etcd-ts/proto";
import type { Caller } from "./caller.ts";

/** Also the timeout of a probe. */
const PROBE_INTERVAL_MS = 1000;
/** A call that waits this long for a connection goes to the next endpoint. It grows each time. */
const CONNECT_WAIT_MS = 100;
const CONNECT_WAIT_MS_MAX = 1000;
/** Timeouts are rounded up, so that successive calls reuse one encoded header block. */
const TIMEOUT_STEP_MS = 20;

export class Balancer {
  readonly pool: RpcClient["pool"];
  /** If this is empty, all endpoints are used: serializable reads need no leader. */
  private healthy: readonly string[] = [];
  private turn = 0;

  constructor(pool: RpcClient["pool"]) {
    this.pool = pool;
  }

  /** The endpoint for a new call, or for a call that has failed at `previous`. */
  next(previous?: string): string {
    const { healthy } = this;
    const hasChoice = healthy.length > 1 || (healthy.length === 1 && healthy[0] !== previous);
    const endpoints = hasChoice ? healthy : this.pool.endpoints;
    if (previous !== undefined) return endpoints[(endpoints.indexOf(previous) + 1) % endpoints.length]!;
    this.turn = (this.turn + 1) % endpoints.length;
    return endpoints[this.turn]!;
  }

  /** Probes with `client`, which owns the pool. `onUnhealthy` is called for each failed probe. */
  async monitor(client: RpcClient, logger: Logger, onUnhealthy: (endpoint: string) => void): Promise<never> {
    const options = { metadata: { hasleader: "true" }, timeoutMs: PROBE_INTERVAL_MS };
    const probe = (endpoint: string) =>
      client.unary(HealthService.methods.check, {}, { ...options, endpoint }).then(
        () => true,
        (error) => !isMemberFault(error),
      );
    for (;;) {
      const { endpoints } = this.pool;
      const results = endpoints.length > 1 ? await Promise.all(endpoints.map(probe)) : [true];
      const healthy = endpoints.filter((it, i) => results[i] && this.pool.endpoints.includes(it));
      if (endpoints.length > 1 && healthy.join() !== this.healthy.join())
        logger.info(HERE, "healthy endpoints changed", { healthy });
      this.healthy = healthy;
      if (healthy.length > 0) for (const it of endpoints) if (!healthy.includes(it)) onUnhealthy(it);
      await sleep(PROBE_INTERVAL_MS);
    }
  }
}

export class BalancedCall implements ChannelListener {
  /** Rejects with a {@link RequestError}. */
  readonly response: Promise<Uint8Array>;
  private readonly balancer: Balancer;
  private readonly method: Method;
  private readonly request: Uint8Array;
  private readonly caller: Caller;
  private readonly deadlineMs: number;
  private resolve!: (response: Uint8Array) => void;
  private reject!: (error: RequestError) => void;
  private endpoint: string | undefined;
  private attempt: ChannelCall | undefined;
  private message: Uint8Array | undefined;
  private attempts = 0;
  private failures = 0;
  private isCanceled = false;

  /** `deadlineMs` is on the clock of `performance.now()`, or Infinity. */
  constructor(balancer: Balancer, method: Method, request: Uint8Array, caller: Caller, deadlineMs: number) {
    this.balancer = balancer;
    this.method = method;
    this.request = request;
    this.caller = caller;
    this.deadlineMs = deadlineMs;
    this.response = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
    this.send();
  }

  cancel(): void {
    this.isCanceled = true;
    this.attempt?.stop();
  }

  onMessage(message: Uint8Array): void {
    this.message = message;
  }

  onStatus({ code, text }: { code: number; text: string }, isUnsent: boolean): void {
    if (code === Code.OK && this.message !== undefined) return this.resolve(this.message);
    const error = new RequestError({ code: (code as Code) || Code.Internal, message: text }, isUnsent);
    // Not from within the callback of a channel, which may be closing its connection.
    if (this.mayRetry(error)) setImmediate(() => this.send());
    else this.reject(error);
  }

  private mayRetry({ code, isUnsent, row }: RequestError): boolean {
    if (isUnsent) return code === Code.Unavailable && performance.now() < this.deadlineMs;
    const isSafe = row?.retry === "elsewhere" || (code === Code.Unavailable && isRead(this.method));
    return isSafe && ++this.failures < this.balancer.pool.endpoints.length;
  }

  private send(): void {
    if (this.isCanceled) return this.reject(new RequestError(ERRORS.contextCanceled, true));
    const { balancer, deadlineMs } = this;
    const leftMs = Number.isFinite(deadlineMs) ? deadlineMs - performance.now() : deadlineMs;
    this.endpoint = balancer.next(this.endpoint);
    this.attempt = balancer.pool.open(this.endpoint, this.method.path, this, {
      metadata: this.caller.fields,
      timeoutMs: Math.ceil(leftMs / TIMEOUT_STEP_MS) * TIMEOUT_STEP_MS,
      connectWaitMs: Math.min(++this.attempts * CONNECT_WAIT_MS, CONNECT_WAIT_MS_MAX),
    });
    this.attempt.send(this.request);
    this.attempt.end();
  }
}
