/**
 * How simulated clients reach a member: through its router, over the in-process transport. They run
 * the same admission and handlers as clients on a socket. A call to a member that is down, or that
 * crashes, never ends.
 */

import { asBuffer } from "@etcd-ts/base";
import {
  type CallOrigin,
  LocalMetadata,
  LocalStreamCall,
  localPeer,
  type Peer,
  type Router,
} from "@etcd-ts/grpc";
import { AuthService, ERRORS, LeaseService, type Method, type Status } from "@etcd-ts/proto";
import { type Member, type Outcome, unaryOperation } from "@etcd-ts/server";
import type { Scheduler } from "../scheduler.ts";
import type { LeaseHistory, Operation } from "./history.ts";
import { type OperationResult, PASSWORD, requestOf } from "./requests.ts";

/** A single member, or the member of a cluster to which a client is connected. */
export interface Endpoint {
  /** Undefined while it is down. */
  readonly member: Member | undefined;
  /** Runs `step` in the member's process. A turn follows. */
  dispatch(step: (member: Member, router: Router) => void): void;
  /** Called after a timeout. The client connects to another member. */
  giveUp?(): void;
}

/** A client with root's certificate, which needs no login. */
export function asRoot(): CallOrigin {
  return withCertificate("root");
}

export function withCertificate(user: string): CallOrigin {
  // The member reads only the common name.
  const certificate = () => ({ subject: { CN: user } }) as ReturnType<Peer["certificate"]>;
  return { metadata: new LocalMetadata([]), peer: { ...localPeer(), certificate } };
}

/** `onResult` gets either a result or an error, in the middle of a step of the member. */
export function send(
  endpoint: Endpoint,
  operation: Operation,
  onResult: (result: OperationResult | undefined, error?: Status) => void,
  origin: CallOrigin = asRoot(),
): void {
  const { method, request, decode } = requestOf(operation);
  call(endpoint, origin, method, request, (outcome) =>
    outcome.ok ? onResult(decode(outcome.value)) : onResult(undefined, outcome.error),
  );
}

export function call<Request, Response>(
  endpoint: Endpoint,
  origin: CallOrigin,
  method: Method<Request, Response>,
  request: Request,
  settle: (outcome: Outcome<Response>) => void,
): void {
  endpoint.dispatch((_, router) => unaryOperation(router, origin, method, request)(settle));
}

/** Renews a lease once, on a keep-alive stream of its own, and records the response. */
export function renew(timeline: LeaseHistory, endpoint: Endpoint, scheduler: Scheduler): void {
  const { path, request, response } = LeaseService.methods.leaseKeepAlive;
  const sentAtMs = scheduler.nowMs;
  endpoint.dispatch((_, router) => {
    const stream = new LocalStreamCall(router, path, asRoot(), {
      queuedBytes: 0,
      onMessage(message) {
        if (response.decode(message).ttl > 0) timeline.renewedAtMs.push(sentAtMs);
        else timeline.lostAtMs ??= scheduler.nowMs;
      },
      onEndOfCall() {},
      onReady() {},
    });
    stream.start();
    stream.deliver(asBuffer(request.encode({ id: timeline.id })));
    stream.halfClose();
  });
}

/** The credentials of a user who logs in with a password once auth is enabled. */
export class LoggedInClient {
  private token: string | undefined;

  constructor(
    private readonly user: string,
    private readonly endpoint: Endpoint,
  ) {}

  /** Whether it can send requests: it has a token or needs none. */
  get isReady(): boolean {
    return this.token !== undefined || this.endpoint.member?.auth.enabled !== true;
  }

  get origin(): CallOrigin {
    const fields = this.token === undefined ? [] : ["token", this.token];
    return { metadata: new LocalMetadata(fields), peer: localPeer() };
  }

  /** Calls `then` after the response, also after an error. */
  logIn(then: () => void): void {
    const request = { name: this.user, password: PASSWORD };
    call(this.endpoint, this.origin, AuthService.methods.authenticate, request, (outcome) => {
      this.token = outcome.ok ? outcome.value.token : undefined;
      then();
    });
  }

  /** A restarted member does not know earlier tokens. */
  onError(error: Status): void {
    if (error === ERRORS.invalidAuthToken || error === ERRORS.userEmpty) this.token = undefined;
  }
}
