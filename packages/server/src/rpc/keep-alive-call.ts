/**
 * LeaseKeepAlive (`api-semantics.md`): a stream of renewals. Only the leader can renew a lease,
 * so other members ask it.
 */

import { CancelReason, type StreamCall, type StreamListener } from "@etcd-ts/grpc";
import {
  ERRORS,
  LeaseService,
  type Status,
  sizeOfBigVarint,
  sizeOfVarint,
  writeBigVarint,
  writeVarint,
} from "@etcd-ts/proto";
import { PermissionCheck } from "../auth/permission-check.ts";
import type { LeaderTask } from "../leader/leader-forwarder.ts";
import type { PeerRequest, PeerResponse } from "../leader/peer-calls.ts";
import type { Lease } from "../lease/lease.ts";
import type { ServedMember } from "../node/served-member.ts";
import { decodeRequest, monitorLeader } from "./admission.ts";
import { identify, knownIdentity } from "./authorization.ts";
import { finishRenewal, type RenewalResult, tryRenewal } from "./lease-renewal.ts";

/**
 * Limit of the requests of one stream that wait behind a pending one. Above it, the client's
 * messages are not read.
 */
const WAITING_MAX = 1024;
/** No budget counts these requests, and thousands of streams can wait for a forged token. */
const ANONYMOUS_WAITING_MAX = 16;

/**
 * A keep-alive stream, which serves every request in order. Leases are renewed at the end of the
 * turn: a deadline must be computed from the exact time, and a turn can begin long after the last
 * one.
 */
export class KeepAliveCall implements StreamListener {
  private readonly response: KeepAliveResponse;
  private readonly forgetLeader: () => void;
  /** Requests that are not served yet. */
  private readonly waiting: bigint[] = [];
  /** For each request without a response, in order: the lease that it keeps from expiring. */
  private readonly held: (Lease | undefined)[] = [];
  private isScheduled = false;
  /** Whether the first request waits for the log, or for the leader. */
  private busy = false;
  private halfClosed = false;
  /** Whether the client does not read its responses. */
  private full = false;

  constructor(
    private readonly member: ServedMember,
    private readonly call: StreamCall,
  ) {
    this.response = new KeepAliveResponse(member);
    this.forgetLeader = monitorLeader(member, call, () => this.fail(ERRORS.noLeader));
  }

  onMessage(message: Buffer): void {
    const request = decodeRequest(this.call, LeaseService.methods.leaseKeepAlive, message);
    if (request === undefined) return this.onMalformed();
    this.waiting.push(request.id);
    this.held.push(this.hold(request.id));
    if (this.waiting.length >= this.waitingMax) this.call.pause();
    if (!this.busy) this.scheduleRenewals();
  }

  /** A client can make its own requests wait, so only one that may renew a lease can hold it. */
  private hold(id: bigint): Lease | undefined {
    const { auth, lessor, expiryClock } = this.member;
    if (auth.enabled) {
      const identity = knownIdentity(this.member, this.call);
      if (identity === undefined || new PermissionCheck(auth, lessor, identity).endOfLease(id) !== undefined)
        return undefined;
    }
    return lessor.hold(id, expiryClock.timeMs);
  }

  private onMalformed(): void {
    this.member.metrics.countStreamFailure("receive", "lease-keepalive");
    this.release();
  }

  onHalfClose(): void {
    this.halfClosed = true;
    this.scheduleRenewals();
  }

  onCancel(reason: CancelReason): void {
    if (reason === CancelReason.REJECTED)
      this.member.metrics.countStreamFailure("receive", "lease-keepalive");
    this.release();
  }

  private release(): void {
    this.waiting.length = 0;
    for (const lease of this.held.splice(0)) this.member.lessor.release(lease);
    this.forgetLeader();
  }

  onDrain(): void {
    this.full = false;
    this.readOn();
  }

  private get waitingMax(): number {
    return this.call.peer.gate?.isAnonymous ? ANONYMOUS_WAITING_MAX : WAITING_MAX;
  }

  private readOn(): void {
    if (!this.full && this.waiting.length < this.waitingMax) this.call.resume();
  }

  private scheduleRenewals(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.member.atTurnEnd(this.renewAll);
  }

  private readonly renewAll = (): void => {
    this.isScheduled = false;
    const { waiting } = this;
    let handled = 0;
    while (handled < waiting.length && !this.busy && !this.call.finished) this.renewFor(waiting[handled++]!);
    waiting.splice(0, handled);
    this.readOn();
    if (this.halfClosed && !this.busy && waiting.length === 0) this.end();
  };

  /** Checks the caller at each renewal, because a login can end while the stream is open. */
  private renewFor(id: bigint): void {
    const { member, call } = this;
    if (!member.auth.enabled) return this.renew(id);
    this.busy = true;
    let isKnownAtOnce = true;
    identify(
      member,
      call,
      (identity) => {
        // The caller's token was made by an entry that came only now.
        if (!isKnownAtOnce) return this.retry(id, undefined);
        this.busy = false;
        const rejection = new PermissionCheck(member.auth, member.lessor, identity).endOfLease(id);
        if (rejection === undefined) this.renew(id);
        else this.fail(rejection);
      },
      (status) => this.fail(status),
    );
    isKnownAtOnce = false;
  }

  private renew(id: bigint): void {
    const renewal = tryRenewal(this.member, id);
    if (typeof renewal === "number") {
      this.member.metrics.leasesRenewed++;
      return this.respond(id, renewal);
    }
    this.busy = true;
    if (renewal === "not-primary") this.member.forwarder.send(new Renewal(this, this.call, id));
    else finishRenewal(this.member, id, renewal, (outcome) => this.onOutcome(id, outcome));
  }

  /** The outcome of a renewal that had to wait for something. */
  private onOutcome(id: bigint, outcome: RenewalResult): void {
    if (this.call.finished) return;
    const { error } = outcome;
    if (error === undefined) this.onRenewed(id, outcome.ttlSeconds);
    else if (error === ERRORS.leaseNotFound) this.onRenewed(id, 0);
    else this.retry(id, error === ERRORS.notPrimaryLessor ? undefined : error);
  }

  /**
   * Called when the leader has renewed the lease of the first request. 0: the lease does not exist.
   */
  onRenewed(id: bigint, ttlSeconds: number): void {
    this.busy = false;
    this.respond(id, ttlSeconds);
    this.scheduleRenewals();
  }

  /**
   * Called when the first request need not wait any more. Tries it again, and then the ones behind
   * it.
   */
  retry(id: bigint, error: Status | undefined): void {
    if (this.call.finished) return;
    if (error !== undefined) return this.fail(error);
    this.busy = false;
    this.waiting.unshift(id);
    this.scheduleRenewals();
  }

  private respond(id: bigint, ttlSeconds: number): void {
    const { response, call } = this;
    this.member.lessor.release(this.held.shift());
    const hasRoom = call.sendInto(response.of(id, ttlSeconds), writeResponse, response);
    if (hasRoom) return;
    this.full = true;
    call.pause();
  }

  private fail(error: Status): void {
    this.release();
    this.call.end(error.code, error.message);
  }

  private end(): void {
    this.forgetLeader();
    this.call.end();
  }
}

/** A renewal by another member, the leader. */
class Renewal implements LeaderTask {
  readonly request: PeerRequest;

  constructor(
    private readonly stream: KeepAliveCall,
    private readonly call: StreamCall,
    private readonly id: bigint,
  ) {
    this.request = { kind: "renew-lease", lease: id };
  }

  get gone(): boolean {
    return this.call.finished;
  }

  runLocally(): void {
    this.stream.retry(this.id, undefined);
  }

  onResponse(response: PeerResponse): boolean {
    const isUnknown = response.kind === "rejected" && response.error === ERRORS.leaseNotFound;
    if (isUnknown) this.stream.onRenewed(this.id, 0);
    else if (response.kind === "lease-renewed") this.stream.onRenewed(this.id, response.ttlSeconds);
    else return false;
    return true;
  }

  fail(error: Status): void {
    this.stream.retry(this.id, error);
  }
}

const TAG_ID = 0x10;
const TAG_TTL = 0x18;

/**
 * An outgoing `LeaseKeepAliveResponse` (1 header · 2 ID · 3 TTL). Each stream reuses one object.
 */
class KeepAliveResponse {
  private id = 0n;
  private ttlSeconds = 0;

  constructor(private readonly member: ServedMember) {}

  /** Sets the fields and returns the encoded size. */
  of(id: bigint, ttlSeconds: number): number {
    this.id = id;
    this.ttlSeconds = ttlSeconds;
    const ofId = id === 0n ? 0 : 1 + sizeOfBigVarint(id);
    const ofTtl = ttlSeconds === 0 ? 0 : 1 + sizeOfVarint(ttlSeconds);
    const { store } = this.member;
    return store.headerSize(store.currentRevision) + ofId + ofTtl;
  }

  writeTo(target: Buffer, position: number): number {
    const { store } = this.member;
    position = store.writeHeader(target, position, store.currentRevision);
    if (this.id !== 0n) {
      target[position++] = TAG_ID;
      position = writeBigVarint(target, position, this.id);
    }
    if (this.ttlSeconds !== 0) {
      target[position++] = TAG_TTL;
      position = writeVarint(target, position, this.ttlSeconds);
    }
    return position;
  }
}

function writeResponse(response: KeepAliveResponse, target: Buffer, position: number): number {
  return response.writeTo(target, position);
}
