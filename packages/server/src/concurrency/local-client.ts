/**
 * The client through which the Lock and Election services call KV, Lease and Watch. Its requests
 * pass admission like any other, with the credentials and the memory budget of the outer call. They
 * use a router of their own, which keeps them out of the gRPC metrics and the audit log.
 */

import { asBuffer } from "@etcd-ts/base";
import {
  type Call,
  type CallOrigin,
  LocalMetadata,
  LocalStreamCall,
  LocalUnaryCall,
  Router,
  type StreamSink,
} from "@etcd-ts/grpc";
import {
  createWatchCreateRequest,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  decodeWatchResponse,
  ERRORS,
  encodeWatchRequest,
  errorByMessage,
  KVService,
  type LeaseGrantResponse,
  LeaseService,
  type Method,
  PROXIED_METADATA,
  type RangeRequest,
  type RangeResponse,
  type Status,
  type TxnRequest,
  type TxnResponse,
  unknownStatus,
  type WatchCreateRequest,
  type WatchResponse,
  WatchService,
} from "@etcd-ts/proto";
import type { ServedMember } from "../node/served-member.ts";
import { addMethods } from "../rpc/admission.ts";
import { KV_METHODS } from "../rpc/kv-service.ts";
import { LEASE_METHODS } from "../rpc/lease-service.ts";
import { watchMethods } from "../rpc/watch-service.ts";
import type { Operation, Outcome } from "./procedure.ts";

/** The metadata that determines the caller's identity. */
const CREDENTIALS = ["token", "authorization", "grpcgateway-accept", PROXIED_METADATA];

/** The router for all `LocalClient`s of a member. */
export function internalRouter(member: ServedMember): Router {
  const router = new Router();
  addMethods(router, [...KV_METHODS, ...LEASE_METHODS, ...watchMethods()], { member, isInternal: true });
  return router;
}

export class LocalClient {
  private readonly origin: CallOrigin;

  constructor(
    private readonly router: Router,
    outer: Pick<Call, "metadata" | "peer" | "caller" | "hold" | "detached">,
  ) {
    const { metadata, peer } = outer;
    const fields = CREDENTIALS.flatMap((name) => (metadata.has(name) ? [name, metadata.get(name)!] : []));
    this.origin = {
      metadata: new LocalMetadata(fields),
      peer,
      hold: (bytes) => outer.hold(bytes),
      isDetached: () => outer.detached === true,
      set caller(user: string) {
        outer.caller = user;
      },
    };
  }

  range(request: RangeRequest): Operation<RangeResponse> {
    return unaryOperation(this.router, this.origin, KVService.methods.range, request);
  }

  txn(request: TxnRequest): Operation<TxnResponse> {
    return unaryOperation(this.router, this.origin, KVService.methods.txn, request);
  }

  deleteRange(request: DeleteRangeRequest): Operation<DeleteRangeResponse> {
    return unaryOperation(this.router, this.origin, KVService.methods.deleteRange, request);
  }

  /** Grants a lease with an ID that the member chooses. */
  grantLease(ttlSeconds: number): Operation<LeaseGrantResponse> {
    return unaryOperation(this.router, this.origin, LeaseService.methods.leaseGrant, {
      id: 0n,
      ttl: ttlSeconds,
    });
  }

  /**
   * Starts a txn that cleans up after the outer call, and ignores its result. If it is lost, it is
   * not repeated: the client may have called again since.
   */
  cleanUp(request: TxnRequest): void {
    const { metadata, peer, hold } = this.origin;
    const origin = { metadata, peer, hold: hold!, isCleanup: true };
    unaryOperation(this.router, origin, KVService.methods.txn, request)(() => {});
  }

  /** Opens a watch. The caller must close it. */
  watch(request: Partial<WatchCreateRequest>): WatchReader {
    // Without `hold`, which could cancel the procedure while it is running.
    const { metadata, peer } = this.origin;
    return new WatchReader(this.router, { metadata, peer }, request);
  }
}

/** A typed in-process call. Known errors are reported as the rows of `ERRORS`. */
export function unaryOperation<Request, Response>(
  router: Router,
  origin: CallOrigin,
  method: Method<Request, Response>,
  request: Request,
): Operation<Response> {
  return (settle) => {
    const call = new LocalUnaryCall(router, method.path, origin, ({ error, message }) => {
      if (error === undefined) settle({ ok: true, value: method.response.decode(Buffer.concat(message)) });
      else settle({ ok: false, error: errorByMessage(error.message) ?? error });
    });
    call.start(asBuffer(method.request.encode(request)));
    return () => call.cancel();
  };
}

/**
 * Reads the responses of one in-process watch, one at a time. While a response is unread the stream
 * is full, so a slow reader is treated like any slow client and nothing more is buffered.
 */
export class WatchReader implements StreamSink {
  private readonly call: LocalStreamCall;
  private readonly unread: Outcome<WatchResponse>[] = [];
  private waiter: ((outcome: Outcome<WatchResponse>) => void) | undefined;

  constructor(router: Router, origin: CallOrigin, request: Partial<WatchCreateRequest>) {
    this.call = new LocalStreamCall(router, WatchService.methods.watch.path, origin, this);
    this.call.start();
    this.call.highWaterBytes = 0;
    const value = createWatchCreateRequest(request);
    this.call.deliver(asBuffer(encodeWatchRequest({ case: "createRequest", value })));
  }

  /** Returns the next response with events. Fails when the watch is cancelled. */
  next(): Operation<WatchResponse> {
    return (settle) => {
      const outcome = this.unread.shift();
      if (outcome === undefined) this.waiter = settle;
      else settle(outcome);
      this.call.onDrain();
      return () => {
        this.waiter = undefined;
      };
    };
  }

  close(): void {
    this.call.cancel();
  }

  /** With a high-water mark of zero, only the difference between none and some matters. */
  get queuedBytes(): number {
    return this.unread.length;
  }

  onMessage(message: Buffer): void {
    const response = decodeWatchResponse(message);
    if (response.canceled) this.deliver({ ok: false, error: cancellationOf(response) });
    else if (!response.created) this.deliver({ ok: true, value: response });
  }

  onEndOfCall(error: Status): void {
    this.deliver({ ok: false, error });
  }

  onReady(): void {}

  private deliver(outcome: Outcome<WatchResponse>): void {
    const { waiter } = this;
    this.waiter = undefined;
    if (waiter === undefined) this.unread.push(outcome);
    else waiter(outcome);
  }
}

function cancellationOf({ compactRevision, cancelReason }: WatchResponse): Status {
  if (compactRevision > 0) return ERRORS.compacted;
  return errorByMessage(cancelReason.replace(/^rpc error: .*? desc = /, "")) ?? unknownStatus(cancelReason);
}
