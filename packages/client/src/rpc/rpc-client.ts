/**
 * Typed calls to a cluster over any transport, with deadlines, failover and logins. Everything
 * else in this package is built on it.
 *
 * A read is retried at the next endpoint. A write is retried only if it certainly was not applied.
 * A stream is restarted only before its first response. A call logs in again at most once,
 * unless concurrent changes of users or roles outdate its identity.
 */

import {
  AuthService,
  Code,
  ERRORS,
  errorByMessage,
  type Method,
  type Status,
  statusOf,
} from "@etcd-ts/proto";
import { backoffMs, childController, noop, nowMs, onAbort, sleep, waitFor } from "../runtime/timers.ts";
import type { AttemptObserver, CallTracer } from "./call-trace.ts";
import type { Channel, ChannelCall } from "./channel.ts";
import { QueuedStream } from "./client-stream.ts";
import { type Credentials, RotatingCredentials } from "./credentials.ts";
import { EndpointPool } from "./endpoint-pool.ts";
import { type LinkListener, MOVED } from "./link.ts";
import { MemberMonitor } from "./member-monitor.ts";
import { CLIENT_CLOSED, isError, type Outcome, RequestError } from "./request-error.ts";
import { completeMessage, type PartialMessage } from "./request-message.ts";
import {
  callKind,
  isLogin,
  isMemberFault,
  isRead,
  isRepeatable,
  isTransient,
  mayHaveApplied,
  needsLeader,
} from "./retry-policy.ts";
import type { Provider } from "./rotating-secret.ts";
import { isConnectionFailure, unreachableStatus } from "./unreachable.ts";

/** Accepted by every method that sends a request. */
export interface RequestOptions {
  /** The limit for one request, including its retries. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
  /** Cancels the call, which rejects with the signal's reason. A write may still be applied. */
  readonly signal?: AbortSignal | undefined;
}

/** The options of a raw call. */
export interface CallOptions extends RequestOptions {
  /** Additional gRPC metadata, with lower-case names. */
  readonly metadata?: Readonly<Record<string, string>> | undefined;
  /** Sends the call to this endpoint only, without failover. */
  readonly endpoint?: string | undefined;
  /**
   * @internal Fails with the first error of a member, except for one that a login resolves. A call
   * that could not be sent still waits for a connection.
   */
  readonly isSingleAttempt?: boolean | undefined;
  /** @internal Called when the client leaves the member, instead of ending the call. */
  readonly onMove?: (() => void) | undefined;
}

/** `onAttempt` is set while the call is traced. */
type TracedOptions = CallOptions & { readonly onAttempt?: AttemptObserver };

/** A failed attempt of a request. The client may still retry the request. */
export interface FailedAttempt {
  readonly endpoint: string;
  /**
   * The gRPC method, such as `/etcdserverpb.KV/Put`. Empty if a `tls` or `credentials` function
   * failed.
   */
  readonly path: string;
  /** Starts at 0. */
  readonly attempt: number;
  readonly error: RequestError;
}

export interface RpcClientOptions {
  readonly endpoints: readonly string[];
  readonly channel: (endpoint: string) => Channel;
  readonly credentials?: Credentials | Provider<Credentials> | undefined;
  readonly tracer?: CallTracer | undefined;
  /** A token issued elsewhere, instead of credentials. */
  readonly token?: string | undefined;
  /** The default timeout of unary calls. Without it, they have none. */
  readonly timeoutMs?: number | undefined;
  /** The limit for a login, independent of the calls that wait for it. */
  readonly loginTimeoutMs?: number | undefined;
  readonly maxRequestBytes?: number | undefined;
  /**
   * Makes a member without a leader reject requests that need one, and retries whatever is safe to
   * retry until the deadline. Default: clientv3's rules, which end after 100 attempts.
   */
  readonly requireLeader?: boolean;
  /**
   * How often a connection with open calls is probed. The other times of the rule scale with it.
   */
  readonly probeIntervalMs?: number | undefined;
  readonly onFailedAttempt?: ((failure: FailedAttempt) => void) | undefined;
  /** Receives what `report` is given. Default: prints a warning. */
  readonly onError?: ((error: unknown) => void) | undefined;
  /** A canceled call rejects with its signal's reason, as `fetch` does, not with a status. */
  readonly rejectsWithAbortReason?: boolean;
}

/** The messages of a call, across its attempts. */
interface Exchange {
  /** Set for streams only. */
  readonly canRestart?: boolean;
  /** Whether the first response completes the call, whatever status follows. */
  readonly endsAtResponse?: boolean;
  onOpen(call: ChannelCall, endpoint: string): void;
  onMessage(message: Uint8Array): void;
}

const REQUEST_BYTES_MAX = 2 * 1024 * 1024;
const LOGIN_TIMEOUT_MS = 30_000;
const PERSIST_TIMEOUT_MS = 10_000;
/**
 * If one of several endpoints takes longer to connect, the call goes to the next. The slow one
 * keeps connecting, and gets the call if it is ready first.
 */
const CONNECT_WAIT_MS = 100;
/** The limit of attempts and the first delay are those of clientv3. */
const ATTEMPTS_MAX = 100;
const RETRY_DELAY_MS = 25;
const RETRY_DELAY_MS_MAX = 250;
/** A retry with less time left would hide the cause, and turn "not applied" into "unknown". */
const ATTEMPT_MS_MIN = 25;
const NO_RESPONSE: Status = {
  code: Code.Internal,
  message: "cardinality violation: received no response message",
};

export class RpcClient {
  readonly pool: EndpointPool;
  readonly monitor: MemberMonitor;
  /** Aborts when the client is closed. */
  readonly closed: AbortSignal;
  /** Aborts when the client begins to close. Calls still work, but nothing that lasts may go on. */
  readonly draining: AbortSignal;
  /** The token that new calls carry. */
  token: string | undefined;
  private readonly closing = new AbortController();
  private readonly drainer = new AbortController();
  private readonly credentials: Credentials | RotatingCredentials | undefined;
  private needsLogin: boolean;
  private login: Promise<void> | undefined;

  constructor(private readonly options: RpcClientOptions) {
    this.closed = this.closing.signal;
    this.pool = new EndpointPool(options.endpoints, options.channel, () => this.monitor.wake());
    this.monitor = new MemberMonitor(this, options.probeIntervalMs);
    this.draining = this.drainer.signal;
    this.token = options.token;
    this.needsLogin = options.credentials !== undefined && options.token === undefined;
    const { credentials, loginTimeoutMs = LOGIN_TIMEOUT_MS } = options;
    this.credentials =
      typeof credentials === "function"
        ? new RotatingCredentials(credentials, loginTimeoutMs, (error) => this.onProviderError(error))
        : credentials;
    // Logging a store or a lock must not print the password or the token.
    for (const name of ["options", "credentials", "token", "pool", "monitor"])
      Object.defineProperty(this, name, { enumerable: false });
  }

  /**
   * Whether a later login can end this rejection. A fixed password that is rejected stays wrong.
   */
  mayOutlast(reason: "authFailed" | "invalidAuthToken"): boolean {
    const { credentials } = this.options;
    if (credentials === undefined || this.needsLogin) return false;
    return reason === "invalidAuthToken" || typeof credentials === "function";
  }

  /** Rejects with a {@link RequestError}, or with a TypeError if the request is malformed. */
  async unary<Request, Response>(
    method: Method<Request, Response>,
    request: NoInfer<PartialMessage<Request> | Partial<Request>>,
    options: CallOptions = {},
  ): Promise<Response> {
    return await this.invoke(method, completeMessage(method.request, request), options);
  }

  /** Like `unary`, for a complete message whose fields the caller has checked. */
  async invoke<Request, Response>(
    method: Method<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<Response> {
    const bytes = this.encode(method, request);
    let response: Uint8Array | undefined;
    // Upstream's gRPC proxy cancels a stream when it is half-closed, and drops pending responses.
    const endsAtResponse = method.kind === "bidi";
    const exchange: Exchange = {
      endsAtResponse,
      onOpen(call) {
        response = undefined;
        call.send(bytes);
        if (!endsAtResponse) call.end();
      },
      onMessage(message) {
        response = message;
      },
    };
    const requireLeader = this.options.requireLeader === true && needsLeader(method, request);
    await this.run(method, exchange, options, options.timeoutMs ?? this.options.timeoutMs, requireLeader);
    if (response === undefined) throw new RequestError(NO_RESPONSE, false);
    try {
      return method.response.decode(response);
    } catch (error) {
      throw new RequestError(statusOf(error), false, "unknown", error);
    }
  }

  /** Repeats an idempotent call until it succeeds, fails permanently, or the signal aborts. */
  async persist<Request, Response>(
    method: Method<Request, Response>,
    request: NoInfer<PartialMessage<Request>>,
    signal?: AbortSignal,
  ): Promise<Response> {
    for (let failures = 0; ; failures++) {
      // Without a timeout, the call would stay at a stalled member. The timeout grows, for the sake
      // of a slow cluster.
      const { timeoutMs: limitMs = Number.POSITIVE_INFINITY } = this.options;
      const timeoutMs = Number.isFinite(limitMs) ? limitMs : PERSIST_TIMEOUT_MS * (failures + 1);
      try {
        return await this.unary(method, request, { signal, timeoutMs });
      } catch (error) {
        if (signal?.aborted || !isTransient(error)) throw error;
      }
      await sleep(backoffMs(failures), signal, this.closed);
    }
  }

  /** Opens a stream to the first member that accepts it. After a failure, open another. */
  stream<Request, Response>(
    method: Method<Request, Response>,
    options: CallOptions = {},
  ): QueuedStream<Request, Response> {
    const controller = childController(options.signal);
    const stream = new QueuedStream<Request, Response>(
      (request) => this.encode(method, completeMessage(method.request, request)),
      method.response,
      () => controller.abort(ERRORS.contextCanceled),
    );
    const end = (error: unknown) => {
      stream.onEnd(error);
      stream.cancel();
    };
    const linked = { ...options, signal: controller.signal };
    this.run(method, stream, linked, options.timeoutMs, false).then(end, end);
    return stream;
  }

  /**
   * Gets a new token if there are credentials and authentication is enabled. Concurrent callers
   * share one login; `options` limit only this caller's wait.
   */
  async logIn({ timeoutMs = Number.POSITIVE_INFINITY, signal }: RequestOptions = {}): Promise<void> {
    this.login ??= this.renewToken().finally(() => {
      this.login = undefined;
    });
    const isLoggedIn = await waitFor(this.login, timeoutMs, signal);
    if (isLoggedIn) return;
    throw new RequestError(signal?.aborted ? ERRORS.contextCanceled : ERRORS.contextDeadlineExceeded, true);
  }

  drain(): void {
    this.drainer.abort(new RequestError(CLIENT_CLOSED, true));
  }

  /** Cancels all calls. Later calls fail. */
  close(): void {
    this.drain();
    this.closing.abort(new RequestError(CLIENT_CLOSED, true));
    this.pool.close();
  }

  /** Reports an error of background work, which has no promise to reject. */
  report(error: unknown): void {
    const { onError = (it) => console.warn("etcd-ts:", it) } = this.options;
    // An exception of the callback must not unwind through that work.
    queueMicrotask(() => onError(error));
  }

  onProviderError(error: RequestError): void {
    this.options.onFailedAttempt?.({ endpoint: this.pool.current, path: "", attempt: 0, error });
  }

  /**
   * Logs in for a call, which waits until its deadline for rotating credentials to become valid.
   */
  private async logInBefore(deadlineMs: number, signal: AbortSignal | undefined): Promise<void> {
    const { credentials } = this;
    for (;;) {
      try {
        return await this.logIn({ signal, timeoutMs: deadlineMs - nowMs() });
      } catch (error) {
        const failure = credentials instanceof RotatingCredentials ? credentials.failure : undefined;
        if (failure === undefined || signal?.aborted || this.closed.aborted) throw error;
        if (deadlineMs - nowMs() < ATTEMPT_MS_MIN) throw failure;
      }
    }
  }

  private async renewToken(): Promise<void> {
    const { credentials } = this;
    if (credentials instanceof RotatingCredentials)
      await credentials.logIn((current) => this.authenticate(current), this.closed);
    else if (credentials !== undefined) await this.authenticate(credentials);
  }

  private async authenticate({ user: name, password }: Credentials): Promise<void> {
    const { loginTimeoutMs: timeoutMs = LOGIN_TIMEOUT_MS } = this.options;
    const request = { name, password };
    try {
      this.token = (await this.unary(AuthService.methods.authenticate, request, { timeoutMs })).token;
    } catch (error) {
      if (!isError(error, "authNotEnabled")) throw error;
      this.token = undefined;
    }
    this.needsLogin = false;
  }

  private encode<Request>(method: Method<Request>, request: Request): Uint8Array {
    const bytes = method.request.encode(request);
    const limit = this.options.maxRequestBytes ?? REQUEST_BYTES_MAX;
    if (bytes.length <= limit) return bytes;
    const message = `trying to send message larger than max (${bytes.length} vs. ${limit})`;
    const error = new RequestError({ code: Code.ResourceExhausted, message }, true);
    this.options.onFailedAttempt?.({ endpoint: this.pool.current, path: method.path, attempt: 0, error });
    throw error;
  }

  /** The retry loop of all calls. */
  private async run(
    method: Method,
    exchange: Exchange,
    options: TracedOptions,
    timeoutMs = Number.POSITIVE_INFINITY,
    requireLeader = false,
  ): Promise<void> {
    if (this.options.tracer?.hasSubscribers && options.onAttempt === undefined)
      return await this.options.tracer.trace(method, exchange.canRestart !== undefined, (onAttempt) =>
        this.run(method, exchange, { ...options, onAttempt }, timeoutMs, requireLeader),
      );
    const { signal } = options;
    const deadlineMs = nowMs() + timeoutMs;
    const isPinned = options.endpoint !== undefined;
    /** The outcome stays unknown once that of any attempt was. */
    let outcome: Outcome = "not-applied";
    const hasCredentials = this.options.credentials !== undefined;
    let unreachable: Map<string, RequestError> | undefined;
    let mayLogIn = true;
    let mustLogIn = this.needsLogin;
    try {
      for (let attempt = 0, pauses = 0, leftMs = timeoutMs; ; leftMs = deadlineMs - nowMs()) {
        if (mustLogIn && !isLogin(method)) {
          await this.logInBefore(deadlineMs, signal);
          mustLogIn = false;
          continue;
        }
        const { token } = this;
        const endpoint = options.endpoint ?? this.pool.current;
        let error = await this.attempt(endpoint, method, exchange, options, leftMs, requireLeader);
        if (error === undefined && requireLeader) this.monitor.outage.onServed();
        if (error === undefined) return;
        if (this.options.requireLeader && isConnectionFailure(error))
          unreachable = (unreachable ?? new Map()).set(endpoint, error);
        const isMidStream = exchange.canRestart === false;
        if ((mayHaveApplied(method, error) || isMidStream) && !isRead(method)) outcome = "unknown";
        if (signal?.aborted || this.closed.aborted) throw error;
        const isLate = nowMs() >= deadlineMs;
        if (isLate) error = asTimeout(error);
        const isMoved = error.message === MOVED.text;
        let mustPause: boolean;
        const isRestartable = callKind(method, exchange.canRestart !== undefined) !== "write";
        if (isMoved && isRestartable && !isLate && !isMidStream) {
          attempt++;
          if (attempt < ATTEMPTS_MAX) continue;
        }
        if (error.isUnsent && !isLate && !isMidStream) {
          if (isPinned) mustPause = true;
          else mustPause = this.pool.skip(endpoint);
        } else {
          if (method.kind === "unary")
            this.options.onFailedAttempt?.({ endpoint, path: method.path, attempt, error });
          if (isMemberFault(error) && !isMoved) this.pool.leave(endpoint);
          if (isLate || isMidStream) throw error;
          attempt++;
          // A token that the caller passes is never replaced, so repeating the call cannot help.
          const isOutdated =
            error.errorName === "authOldRevision" &&
            attempt < ATTEMPTS_MAX &&
            options.metadata?.token === undefined;
          if (error.row?.retry === "reauthenticate" && hasCredentials && (mayLogIn || isOutdated)) {
            mayLogIn &&= isOutdated;
            mustLogIn = token === this.token; // otherwise another call has logged in meanwhile
            continue;
          }
          // Without a token, the member derives the identity anew from the client's certificate.
          const isRenewed = isOutdated && token === undefined;
          const mayRetry =
            !options.isSingleAttempt && this.mayRetry(method, exchange, error, attempt, isPinned);
          if (!isRenewed && !mayRetry) throw error;
          mustPause = attempt % (Math.floor(this.pool.endpoints.length / 2) + 1) === 0;
        }
        const { outage } = this.monitor;
        const awaitsLeader = requireLeader && !isPinned && !error.isUnsent && outage.isOngoing;
        if (awaitsLeader) await outage.waitForEnd(signal, deadlineMs);
        else if (mustPause)
          await sleep(Math.min(this.retryDelayMs(pauses++), deadlineMs - nowMs()), signal, this.closed);
        // A call with a short timeout must still be able to try the next endpoint at once.
        const attemptMsMin =
          awaitsLeader || mustPause ? ATTEMPT_MS_MIN : Math.min(ATTEMPT_MS_MIN, timeoutMs / 10);
        if (this.options.requireLeader && deadlineMs - nowMs() < attemptMsMin) throw asTimeout(error);
      }
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      // A reason that describes another request must not pass for the outcome of this one.
      if (this.options.rejectsWithAbortReason && signal?.aborted && !isStatus(signal.reason))
        throw signal.reason;
      let { status } = error;
      if (this.closed.aborted) status = CLIENT_CLOSED;
      else if (unreachable && isConnectionFailure(error)) status = unreachableStatus(status, unreachable);
      throw new RequestError(status, error.isUnsent, outcome, signal?.reason ?? error.cause);
    }
  }

  /** Resolves with the error of the attempt, or with undefined if it succeeded. */
  private attempt(
    endpoint: string,
    method: Method,
    exchange: Exchange,
    { signal, metadata: extra, endpoint: pinned, onAttempt, onMove }: TracedOptions,
    timeoutMs: number,
    requireLeader: boolean,
  ): Promise<RequestError | undefined> {
    return new Promise((resolve) => {
      if (signal?.aborted || this.closed.aborted)
        return resolve(new RequestError(ERRORS.contextCanceled, true));
      const metadata = extra === undefined ? [] : Object.entries(extra).flat();
      if (this.token !== undefined && extra?.token === undefined && !isLogin(method))
        metadata.push("token", this.token);
      if (requireLeader && extra?.hasleader === undefined) metadata.push("hasleader", "true");
      onAttempt?.(endpoint, metadata);
      let call: ChannelCall | undefined;
      const unsubscribe = signal === undefined ? noop : onAbort(signal, () => call?.stop());
      const restoresCodes = this.options.requireLeader === true;
      const listener: LinkListener = {
        onMove,
        onMessage(message) {
          exchange.onMessage(message);
          if (!exchange.endsAtResponse) return;
          resolve(undefined);
          call?.end(); // a member would count a cancellation as a failed call
        },
        onStatus({ code, text: message }, isUnsent) {
          unsubscribe();
          if (code === Code.OK) return resolve(undefined);
          // Upstream's gRPC proxy replaces the code of a member's error by Unknown.
          const row = restoresCodes && code === Code.Unknown ? errorByMessage(message) : undefined;
          resolve(new RequestError(row?.typed ? row : { code: code as Code, message }, isUnsent));
        },
      };
      const options =
        pinned === undefined && this.pool.endpoints.length > 1
          ? { metadata, timeoutMs, connectWaitMs: CONNECT_WAIT_MS }
          : { metadata, timeoutMs };
      const kind = pinned === undefined ? callKind(method, exchange.canRestart !== undefined) : "pinned";
      call = this.pool.open(endpoint, method.path, listener, options, kind);
      exchange.onOpen(call, endpoint);
    });
  }

  private mayRetry(
    method: Method,
    exchange: Exchange,
    error: RequestError,
    attempts: number,
    isPinned: boolean,
  ): boolean {
    const { requireLeader } = this.options;
    if (!requireLeader && attempts >= ATTEMPTS_MAX) return false;
    if (error.row?.retry === "elsewhere") return !isPinned && this.pool.endpoints.length > 1;
    if (exchange.canRestart !== undefined) return false;
    if (!requireLeader) return error.code === Code.Unavailable && isRepeatable(method);
    return isTransient(error) && (!mayHaveApplied(method, error) || isRepeatable(method) || isLogin(method));
  }

  private retryDelayMs(pauses: number): number {
    if (!this.options.requireLeader) return RETRY_DELAY_MS;
    return backoffMs(pauses, RETRY_DELAY_MS, RETRY_DELAY_MS_MAX);
  }
}

function isStatus(reason: unknown): boolean {
  return reason instanceof RequestError || reason === ERRORS.contextCanceled;
}

/** A call that no server accepted before its deadline has timed out. */
function asTimeout(error: RequestError): RequestError {
  if (!error.isUnsent || error.code !== Code.Unavailable) return error;
  const message = `latest balancer error: ${error.message}`;
  return new RequestError({ code: Code.DeadlineExceeded, message }, true);
}
