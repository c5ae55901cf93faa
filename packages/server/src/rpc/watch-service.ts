/**
 * The service `etcdserverpb.Watch` (`api-semantics.md`). It decodes requests and passes them to
 * the hub, which serves them. A half-close by the client changes nothing: a stream ends when the
 * call is cancelled, or when there is no leader and the client requires one.
 */

import { keyString } from "@etcd-ts/base";
import { CancelReason, type StreamCall, type StreamListener } from "@etcd-ts/grpc";
import {
  Code,
  ERRORS,
  type Status,
  type WatchCreateRequest,
  type WatchRequest,
  WatchService,
} from "@etcd-ts/proto";
import type { AuditTrail } from "../audit/audit-trail.ts";
import { type Identity, NOBODY, PermissionCheck } from "../auth/permission-check.ts";
import type { ServerMetrics } from "../metrics/server-metrics.ts";
import type { ServedMember } from "../node/served-member.ts";
import type { WatchHub, WatchSpec } from "../watch/watch-hub.ts";
import {
  NO_END,
  ONE_KEY,
  STREAM_HIGH_WATER_BYTES,
  WatchFlag,
  type WatchId,
  type WatchStream,
} from "../watch/watcher.ts";
import { bidiStream, decodeRequest, type MethodRow, monitorLeader } from "./admission.ts";
import { identify, streamReason, whenPermissionsAreCurrent } from "./authorization.ts";

/**
 * Limits on the requests of one stream that wait for authorization. Above them, the client's
 * messages are not read.
 */
const WAITING_MAX = 1024;
const WAITING_BYTES_MAX = 1024 * 1024;
/** The memory of a decoded request, whose message can have two bytes. */
const WAITING_OVERHEAD_BYTES = 400;

const FILTER_NO_PUT = 0;
const FILTER_NO_DELETE = 1;

const { watch } = WatchService.methods;

/** `audit` gets each watch that a client requests. */
export function watchMethods(audit?: AuditTrail): MethodRow[] {
  return [bidiStream(watch, (member, call) => new WatchCall(call, member, audit))];
}

class WatchCall implements StreamListener {
  private readonly hub: WatchHub;
  private readonly stream: WatchStream;
  private readonly metrics: ServerMetrics;
  private readonly forgetLeader: () => void;
  /** Requests that wait until this member knows the caller's permissions. */
  private readonly waiting: WatchRequest[] = [];
  private waitingBytes = 0;
  private isAuthorizing = false;

  constructor(
    private readonly call: StreamCall,
    private readonly member: ServedMember,
    private readonly audit: AuditTrail | undefined,
  ) {
    const { watches } = member;
    this.hub = watches;
    this.metrics = member.metrics;
    call.highWaterBytes = STREAM_HIGH_WATER_BYTES;
    this.stream = watches.openStream(call);
    this.forgetLeader = monitorLeader(member, call, () => this.fail(ERRORS.noLeader));
  }

  onMessage(message: Buffer): void {
    const mustWait = this.member.auth.enabled || this.waiting.length > 0;
    // A waiting request is copied, so that it retains no more memory than is accounted for.
    const request = decodeRequest(this.call, watch, mustWait ? Buffer.from(message) : message);
    if (request !== undefined)
      return mustWait
        ? this.enqueue(request, message.length + WAITING_OVERHEAD_BYTES)
        : this.execute(request, NOBODY);
    this.metrics.countStreamFailure("receive", "watch");
    this.close();
  }

  onHalfClose(): void {}

  onCancel(reason: CancelReason): void {
    if (reason === CancelReason.REJECTED) this.metrics.countStreamFailure("receive", "watch");
    this.close();
  }

  onDrain(): void {
    this.hub.onDrain(this.stream);
  }

  /** The requests of a stream are executed in order. */
  private enqueue(request: WatchRequest, bytes: number): void {
    this.waiting.push(request);
    this.waitingBytes += bytes;
    this.call.hold(bytes);
    if (this.waiting.length >= WAITING_MAX || this.waitingBytes >= WAITING_BYTES_MAX) this.call.pause();
    this.authorizeWaiting();
  }

  /** Requests that arrive meanwhile need a later read barrier, and form the next batch. */
  private authorizeWaiting(): void {
    const { member, call, waiting, waitingBytes } = this;
    const count = waiting.length;
    if (this.isAuthorizing || count === 0) return;
    this.isAuthorizing = true;
    const needsCaller = waiting.some((it) => it.case === "createRequest" && it.value.startRevision >= 0);
    const executeAll = (caller: Identity | Status) => {
      this.waitingBytes -= waitingBytes;
      call.hold(-waitingBytes);
      for (const request of waiting.splice(0, count)) if (!call.finished) this.execute(request, caller);
      this.isAuthorizing = false;
      if (!this.stream.blocked) call.resume();
      this.authorizeWaiting();
    };
    const onKnown = () => (needsCaller ? identify(member, call, executeAll, executeAll) : executeAll(NOBODY));
    whenPermissionsAreCurrent(member, call, onKnown, (error) => this.fail(error));
  }

  /** `caller` is an error if the token is invalid. */
  private execute(request: WatchRequest, caller: Identity | Status): void {
    switch (request.case) {
      case "createRequest":
        return this.create(request.value, caller);
      case "cancelRequest":
        return this.hub.cancel(this.stream, watchIdOf(request.value.watchId));
      case "progressRequest":
        return this.hub.requestProgress(this.stream);
      case undefined:
        return;
    }
  }

  /** Permissions are only checked here. The watch continues if they change later. */
  private create(request: WatchCreateRequest, caller: Identity | Status): void {
    const { member, hub, stream, call, audit } = this;
    const spec = specOf(request);
    if (spec.startRevision < 0) {
      // Upstream reports this before it looks at the caller.
      audit?.onWatch(call, request, ERRORS.compacted.code);
      return hub.reject(stream, ERRORS.compacted.message);
    }
    const denied =
      "user" in caller ? new PermissionCheck(member.auth, member.lessor, caller).watch(spec) : caller;
    audit?.onWatch(call, request, denied?.code ?? Code.OK);
    if (denied === undefined) hub.create(stream, spec);
    else hub.reject(stream, streamReason(denied));
  }

  private fail({ code, message }: Status): void {
    this.call.end(code, message);
    this.close();
  }

  private close(): void {
    this.waiting.length = 0;
    this.forgetLeader();
    this.hub.close(this.stream);
  }
}

function specOf(request: WatchCreateRequest): WatchSpec {
  const { key, end } = watchedRange(request);
  return {
    key,
    end,
    startRevision: request.startRevision,
    id: watchIdOf(request.watchId),
    flags: flagsOf(request),
  };
}

/**
 * Converts a request's range for the watch and for the check of permissions, so that both see the
 * same keys.
 */
export function watchedRange(request: WatchCreateRequest): { readonly key: string; readonly end: string } {
  const end = keyString(request.rangeEnd);
  return {
    key: request.key.length === 0 ? "\0" : keyString(request.key),
    end: end === "" ? ONE_KEY : end === "\0" ? NO_END : end,
  };
}

function flagsOf(request: WatchCreateRequest): number {
  let flags = 0;
  for (const filter of request.filters as readonly number[]) {
    if (filter === FILTER_NO_PUT) flags |= WatchFlag.NO_PUT;
    if (filter === FILTER_NO_DELETE) flags |= WatchFlag.NO_DELETE;
  }
  if (request.prevKv) flags |= WatchFlag.PREV_KV;
  if (request.fragment) flags |= WatchFlag.FRAGMENT;
  if (request.progressNotify) flags |= WatchFlag.PROGRESS;
  return flags;
}

/** Uses a bigint only if a number would not be exact, so that equal ids are equal values. */
function watchIdOf(id: bigint): WatchId {
  const number = Number(id);
  return Number.isSafeInteger(number) ? number : id;
}
