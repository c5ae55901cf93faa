/**
 * Sends encoded unary calls to the healthy endpoints, round-robin. Health comes from the
 * probes of the client's `MemberMonitor`, so a client cannot steer the calls of others with its
 * deadlines or errors.
 *
 * A call waits for a connection until its deadline. Once sent, it is repeated only if it is a read
 * or a learner has rejected it, and at most once for each endpoint: clients have their own retries,
 * which the proxy must not multiply. A read or a renewal also starts again when the monitor moves
 * it.
 */

import { HERE, type Logger } from "@etcd-ts/base";
import {
  type ChannelCall,
  type ChannelListener,
  callKind,
  isMemberFault,
  isRead,
  MOVED,
  RequestError,
  type RpcClient,
} from "@etcd-ts/client";
import { Code, ERRORS, type Method } from "@etcd-ts/proto";
import type { Caller } from "./caller.ts";

/** A call that waits this long for a connection goes to the next endpoint. It grows each time. */
const CONNECT_WAIT_MS = 100;
const CONNECT_WAIT_MS_MAX = 1000;
/** Timeouts are rounded up, so that successive calls reuse one encoded header block. */
const TIMEOUT_STEP_MS = 20;

export class Balancer {
  /** If this is empty, all endpoints are used: serializable reads need no leader. */
  private healthy: readonly string[] = [];
  /** The endpoints that `healthy` is a subset of. */
  private known: readonly string[] = [];
  private cursor = 0;

  constructor(readonly pool: RpcClient["pool"]) {}

  /** The endpoint for a new call, or for a call that has failed at `previous`. */
  next(previous?: string): string {
    if (this.known !== this.pool.endpoints) {
      this.known = this.pool.endpoints;
      this.healthy = this.healthy.filter((it) => this.known.includes(it));
    }
    const { healthy } = this;
    const hasChoice = healthy.length > 1 || (healthy.length === 1 && healthy[0] !== previous);
    const endpoints = hasChoice ? healthy : this.pool.endpoints;
    if (previous !== undefined) return endpoints[(endpoints.indexOf(previous) + 1) % endpoints.length]!;
    this.cursor = (this.cursor + 1) % endpoints.length;
    return endpoints[this.cursor]!;
  }

  /** `client` owns the pool. `onUnhealthy` is called when an endpoint fails while others serve. */
  monitor(client: RpcClient, logger: Logger, onUnhealthy: (endpoint: string) => void): void {
    client.monitor.probeAll((healthy) => {
      if (healthy.join() === this.healthy.join()) return;
      logger.info(HERE, "healthy endpoints changed", { healthy });
      this.healthy = healthy;
      if (healthy.length > 0)
        for (const it of this.pool.endpoints) if (!healthy.includes(it)) onUnhealthy(it);
    });
  }
}

export class BalancedCall implements ChannelListener {
  /** Rejects with a {@link RequestError}. */
  readonly response: Promise<Uint8Array>;
  private resolve!: (response: Uint8Array) => void;
  private reject!: (error: RequestError) => void;
  private endpoint: string | undefined;
  private attempt: ChannelCall | undefined;
  private message: Uint8Array | undefined;
  private attempts = 0;
  private failures = 0;
  private isCanceled = false;

  /** `deadlineMs` is on the clock of `performance.now()`, or Infinity. */
  constructor(
    private readonly balancer: Balancer,
    private readonly method: Method,
    private readonly request: Uint8Array,
    private readonly caller: Caller,
    private readonly deadlineMs: number,
  ) {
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
    if (isMemberFault(error) && !isUnsent && text !== MOVED.text) this.balancer.pool.suspect(this.endpoint!);
    // The retry is deferred, since this runs in the callback of a channel that may be closing its
    // connection.
    if (this.mayRetry(error)) setImmediate(() => this.send());
    else this.reject(error);
  }

  private mayRetry({ code, isUnsent, message, row }: RequestError): boolean {
    if (isUnsent || (message === MOVED.text && callKind(this.method, false) === "read"))
      return code === Code.Unavailable && performance.now() < this.deadlineMs;
    const isSafe = row?.retry === "elsewhere" || (code === Code.Unavailable && isRead(this.method));
    return isSafe && ++this.failures < this.balancer.pool.endpoints.length;
  }

  private send(): void {
    if (this.isCanceled) return this.reject(new RequestError(ERRORS.contextCanceled, true));
    const { balancer, deadlineMs } = this;
    const leftMs = Number.isFinite(deadlineMs) ? deadlineMs - performance.now() : deadlineMs;
    this.endpoint = balancer.next(this.endpoint);
    const options = {
      metadata: this.caller.fields,
      timeoutMs: Math.ceil(leftMs / TIMEOUT_STEP_MS) * TIMEOUT_STEP_MS,
      connectWaitMs: Math.min(++this.attempts * CONNECT_WAIT_MS, CONNECT_WAIT_MS_MAX),
    };
    const { method } = this;
    this.attempt = balancer.pool.open(this.endpoint, method.path, this, options, callKind(method, false));
    this.attempt.send(this.request);
    this.attempt.end();
  }
}
