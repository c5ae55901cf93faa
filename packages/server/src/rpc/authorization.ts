/**
 * Finds out who makes a call, and checks the caller's permissions (`api-semantics.md`). While
 * auth is off, all calls are allowed.
 *
 * Requests take one of two ways. `proposeFor` puts them into the log with the caller's name, and
 * the applier checks most permissions, with the same result on every member. `readFor` checks
 * them when the read barrier is passed. Calls that do neither use `authorize`.
 */

import type { Call, Metadata, Peer, UnaryCall } from "@etcd-ts/grpc";
import {
  describeStatus,
  ERRORS,
  PROXIED_METADATA,
  type RaftCommand,
  raftRequestBodyCodecs,
  type Status,
} from "@etcd-ts/proto";
import { alarmError } from "../apply/request.ts";
import {
  authorizationError,
  checkPermissions,
  type Identity,
  isAuthenticated,
  NOBODY,
  PermissionCheck,
} from "../auth/permission-check.ts";
import { type Need, requiredPermissions } from "../auth/required-permissions.ts";
import type { ServedMember } from "../node/served-member.ts";
import { BarrierRead, type Read, type ReadProgress, type ReadTurn } from "../read/read.ts";
import { reject, UnaryProposal } from "./unary.ts";

/** The parts of a call that identify its caller. */
export interface CalledBy {
  /** The user name. Set here as soon as it is known. */
  caller: string;
  readonly metadata: Metadata;
  readonly peer: Peer;
  /** Whether the call was served, has failed or was cancelled. */
  readonly finished: boolean;
}

/** A call waits for one thing at a time, so it has at most one listener. */
const cancelListeners = new WeakMap<CalledBy, () => void>();

export function whenCancelled(call: CalledBy, listener: () => void): void {
  cancelListeners.set(call, listener);
}

export function notifyCancelled(call: CalledBy): void {
  cancelListeners.get(call)?.();
}

/**
 * Wraps a continuation that waits in a queue. It runs early if the call is cancelled, so that the
 * queue does not retain a request that no longer counts toward its client's memory budget.
 */
function onceOrOnCancel(call: CalledBy, then: (error?: Status) => void): (error?: Status) => void {
  let pending: typeof then | undefined = then;
  const run = (error?: Status) => {
    const continuation = pending;
    pending = undefined;
    continuation?.(error);
  };
  whenCancelled(call, run);
  return run;
}

const BEARER = "Bearer ";

/**
 * The caller, or the error if it is unknown. `after`: the member can only decide after it has
 * applied the entry at this index.
 */
type Lookup = Identity | Status | { readonly after: number };

function lookUp(member: ServedMember, call: CalledBy, sinceMs: number): Lookup {
  const found = lookUpCaller(member, call, sinceMs);
  if (!("user" in found)) return found;
  call.caller = found.user;
  // The token may have been too new for this member when the call began.
  if (isAuthenticated(found)) call.peer.gate?.open();
  return found;
}

/** Whether auth is off, or the caller has a token or certificate that this member knows already. */
export function isAuthenticatedCall(member: ServedMember, peer: Peer, metadata: Metadata): boolean {
  const found = lookUpCaller(member, { peer, metadata }, member.nowMs);
  return !member.auth.enabled || ("user" in found && isAuthenticated(found));
}

type Credentials = Pick<CalledBy, "peer" | "metadata">;

function lookUpCaller(member: ServedMember, call: Credentials, sinceMs: number): Lookup {
  if (!member.auth.enabled) return NOBODY;
  const { auth, logins, status, nowMs } = member;
  const token = tokenOf(call.metadata);
  if (token === undefined) return certifiedIdentity(member, call);
  const found = logins.find(token, status.appliedIndex, auth.revision, nowMs, call.metadata);
  const isOverdue = nowMs >= sinceMs + member.requestTimeoutMs;
  return found === undefined || ("after" in found && isOverdue) ? ERRORS.invalidAuthToken : found;
}

/**
 * `then` may be called in a later turn, because the entry that made the token may still be on its
 * way to this member, or the caller's permissions must be merged first. It is not called if the
 * call ends before. `sinceMs`: when the call arrived.
 */
export function identify(
  member: ServedMember,
  call: CalledBy,
  then: (identity: Identity) => void,
  onRejected: (status: Status) => void,
  sinceMs: number = member.nowMs,
  mayMerge = true,
): void {
  const found = lookUp(member, call, sinceMs);
  const slices = "user" in found && mayMerge ? member.auth.preparationFor(found.user) : undefined;
  if ("user" in found && slices === undefined) return then(found);
  if ("code" in found) return onRejected(found);
  const recheck = () => {
    // After one merge the call waits no more: continual changes of a role would starve it.
    if (!call.finished) identify(member, call, then, onRejected, sinceMs, slices === undefined);
  };
  if ("user" in found) return member.read(new SlicedStep(call, slices!, recheck, onRejected));
  const onWaited = () => {
    if (call.finished) return;
    // Thousands of forged tokens can end their wait at the same moment.
    if ("user" in lookUp(member, call, sinceMs)) recheck();
    else member.read(new SlicedStep(call, [].values(), recheck, onRejected));
  };
  const waits = member.logins.wait(
    found.after,
    sinceMs + member.requestTimeoutMs,
    onceOrOnCancel(call, onWaited),
  );
  if (!waits) onRejected(ERRORS.invalidAuthToken);
}

/** All anonymous connections together get the share of one client. */
const ANONYMOUS_CLIENT = {};

function clientOf({ peer }: CalledBy): object {
  return peer.gate?.isAnonymous ? ANONYMOUS_CLIENT : peer;
}

/** Waits in the queue of long reads, runs a slice whenever it is served, and then continues. */
class SlicedStep implements Read {
  readonly linearizable = false;
  arrivedAtMs = 0;
  private hasWaited = false;

  constructor(
    readonly call: CalledBy,
    private readonly slices: Iterator<void>,
    private readonly onDone: () => void,
    readonly fail: (error: Status) => void,
  ) {}

  get client(): object {
    return clientOf(this.call);
  }

  get gone(): boolean {
    return this.call.finished;
  }

  run(turn: ReadTurn): ReadProgress {
    // A burst of calls would run all slices in the turn of its arrival.
    if (!this.hasWaited) {
      this.hasWaited = true;
      return "more";
    }
    const isDone = turn.time(() => this.slices.next()).done;
    if (isDone) turn.time(this.onDone);
    return isDone ? "done" : "more";
  }

  close(): void {}
}

/** An empty token is an invalid token, not a missing one. */
function tokenOf(metadata: Metadata): string | undefined {
  const token = metadata.get("token") ?? metadata.get("authorization");
  return token?.startsWith(BEARER) ? token.slice(BEARER.length) : token;
}

/**
 * Returns the user named by the certificate's CN, if the operator has enabled this. Calls from the
 * gateway, the gRPC proxy or a plaintext port have no certificate.
 */
function certifiedIdentity({ auth, logins }: ServedMember, { peer, metadata }: Credentials): Identity {
  if (!logins.takesCertificates || metadata.has("grpcgateway-accept") || metadata.has(PROXIED_METADATA))
    return NOBODY;
  const certificate = peer.certificate();
  if (certificate === undefined) return NOBODY;
  // If there are several names, the last one counts.
  const user = [certificate.subject?.CN ?? ""].flat().at(-1)!;
  return { user, authRevision: auth.revision };
}

// ---- writes -------------------------------------------------------------------------------------

/**
 * Proposes a request in the name of its caller. A request that would be denied when it is applied
 * is rejected here, because its entry would take memory and WAL space outside of any quota.
 */
export function proposeFor(member: ServedMember, call: UnaryCall, command: RaftCommand): void {
  const need = requiredPermissions(command.field).beforeProposing;
  if (!member.auth.enabled && need !== "admin") return member.propose(new UnaryProposal(call, command));
  const attempt = (isCurrent: boolean): void =>
    authorize(member, call, need, (identity) => {
      const denied = checkPermissions(member.auth, member.lessor, identity, command);
      if (denied === undefined) member.propose(new UnaryProposal(call, command, identity));
      else if (raftRequestBodyCodecs.get(command.field)!.sizeOf(command.request) > member.maxRequestBytes)
        reject(call, ERRORS.requestTooLarge);
      else if (isCurrent) reject(call, alarmError(member.alarms, command) ?? denied);
      // This member may lag behind the grant that permits the request.
      else {
        const onEnd = onceOrOnCancel(call, (error) => {
          if (error !== undefined) reject(call, error);
          else if (!call.finished) attempt(true);
        });
        member.read(new BarrierRead(onEnd));
      }
    });
  // No member checks this permission at apply, and this one may not have seen its revocation yet.
  if (need === "admin" && !isOpenToAll(member)) afterReadBarrier(member, call, () => attempt(true));
  else attempt(false);
}

/** Continues when everything is applied that was committed at the call's arrival. */
export function afterReadBarrier(member: Pick<ServedMember, "read">, call: Call, then: () => void): void {
  const onEnd = onceOrOnCancel(call, (error) => {
    if (error !== undefined) reject(call, error);
    else if (!call.finished) then();
  });
  member.read(new BarrierRead(onEnd));
}

/**
 * Whether auth is off. If there are other members, auth may have been turned on without this member
 * knowing it yet. It will know after the barrier.
 */
function isOpenToAll({ auth, membership }: ServedMember): boolean {
  return !auth.enabled && membership.cluster.isAlone;
}

// ---- reads --------------------------------------------------------------------------------------

export type PermissionRule = (permissions: PermissionCheck, identity: Identity) => Status | undefined;

/**
 * Returns the read that the member runs, which checks the caller's permissions first. It does so
 * even if auth is off now: `read` may wait, and start again after auth was enabled.
 */
export function readFor(member: ServedMember, call: CalledBy, read: Read, needed: PermissionRule): Read {
  const checked = new CheckedRead(member, call, read, needed);
  member.read(checked);
  return checked;
}

/**
 * A read whose caller is looked up when the barrier is passed. It fails if the permissions change
 * while it runs.
 */
class CheckedRead implements Read {
  readonly linearizable: boolean;
  private identity: Identity | undefined;
  /** As in {@link identify}, a read waits for one merge of its caller's permissions. */
  private merge: Generator<void> | "done" | undefined;

  constructor(
    private readonly member: ServedMember,
    readonly call: CalledBy,
    private readonly read: Read,
    private readonly needed: PermissionRule,
  ) {
    this.linearizable = read.linearizable;
  }

  get arrivedAtMs(): number {
    return this.read.arrivedAtMs;
  }

  set arrivedAtMs(ms: number) {
    this.read.arrivedAtMs = ms;
  }

  get gone(): boolean {
    return this.read.gone;
  }

  get tookLong(): boolean | undefined {
    return this.read.tookLong;
  }

  get client(): object {
    return clientOf(this.call);
  }

  get neededBytes(): number | undefined {
    return this.read.neededBytes;
  }

  /** The read starts again later, when the token may have expired or the permissions changed. */
  setAside(): void {
    if (!this.isPartlySent) this.identity = undefined;
    this.read.setAside?.();
  }

  get isPartlySent(): boolean | undefined {
    return this.read.isPartlySent;
  }

  run(turn: ReadTurn): ReadProgress {
    const { member, call, arrivedAtMs } = this;
    const found = this.identity ?? lookUp(member, call, arrivedAtMs);
    if ("after" in found) {
      const untilMs = arrivedAtMs + member.requestTimeoutMs;
      const resume = onceOrOnCancel(call, () => member.resumeRead(this));
      const isWaiting = member.logins.wait(found.after, untilMs, resume);
      if (isWaiting) return "suspended";
    }
    const { merge } = this;
    if (merge === undefined && "user" in found) {
      this.merge = member.auth.preparationFor(found.user) ?? "done";
      if (this.merge !== "done") return "more";
    } else if (typeof merge === "object") {
      const { done } = turn.time(() => merge.next());
      if (done) this.merge = "done";
      return "more";
    }
    const rejection = this.checkCaller(found);
    if (rejection === undefined) return this.read.run(turn);
    this.read.fail(rejection);
    return "done";
  }

  private checkCaller(found: Lookup): Status | undefined {
    if ("after" in found) return ERRORS.invalidAuthToken;
    return "user" in found ? this.checkPermissions(found) : found;
  }

  private checkPermissions(identity: Identity): Status | undefined {
    const { auth, lessor } = this.member;
    if (!auth.enabled) return undefined;
    this.identity = identity;
    const rejection = this.needed(new PermissionCheck(auth, lessor, identity), identity);
    if (rejection !== undefined || !isAuthenticated(identity)) return rejection;
    return identity.authRevision === auth.revision ? undefined : ERRORS.authOldRevision;
  }

  fail(error: Status): void {
    this.read.fail(error);
  }

  close(): void {
    this.read.close();
  }
}

// ---- all other calls ----------------------------------------------------------------------------

/** Calls `then` if the caller has the required permissions. Otherwise the call fails. */
export function authorize(
  member: ServedMember,
  call: CalledBy & { fail(code: number, text: string): void },
  need: Need,
  then: (identity: Identity) => void,
): void {
  const onRejected = ({ code, message }: Status) => call.fail(code, message);
  identify(
    member,
    call,
    (identity) => {
      const rejection = authorizationError(member.auth, identity, need);
      if (rejection === undefined) then(identity);
      else onRejected(rejection);
    },
    onRejected,
  );
}

/**
 * The same for a change that only an administrator may make. It passes the read barrier first, so
 * that a member that lags cannot be used by somebody who is no administrator any more.
 */
export function authorizeChange(member: ServedMember, call: Call, then: () => void): void {
  if (!member.auth.enabled) then();
  else afterReadBarrier(member, call, () => authorize(member, call, "admin", then));
}

/** The caller, if this member knows it and can check its permissions without any wait. */
export function knownIdentity(member: ServedMember, call: Credentials): Identity | undefined {
  const found = lookUpCaller(member, call, member.nowMs);
  return "user" in found && member.auth.preparationFor(found.user) === undefined ? found : undefined;
}

/** Returns an error unless the caller, who was authorized before, is still an administrator. */
export function adminError(member: ServedMember, call: Credentials): Status | undefined {
  const found = lookUpCaller(member, call, Number.NEGATIVE_INFINITY);
  if ("user" in found) return authorizationError(member.auth, found, "admin");
  return "code" in found ? found : ERRORS.invalidAuthToken;
}

/**
 * Calls `then` when this member knows all permissions as they were at this moment, or later: at
 * once without users. Waits while there is no leader. For watches, which keep the permissions that
 * they begin with.
 */
export function whenPermissionsAreCurrent(
  member: ServedMember,
  call: CalledBy,
  then: () => void,
  onRejected: (status: Status) => void,
): void {
  if (!member.auth.enabled) return then();
  member.read(
    new BarrierRead((error) => {
      if (call.finished) return;
      if (error === undefined) then();
      else if (error === ERRORS.timeout) whenPermissionsAreCurrent(member, call, then, onRejected);
      else onRejected(error);
    }, call),
  );
}

/**
 * The reason as watch responses show it: the text of a gRPC error. Only these errors have a text of
 * their own there.
 */
export function streamReason(status: Status): string {
  const known: readonly Status[] = [ERRORS.invalidAuthToken, ERRORS.authOldRevision, ERRORS.userEmpty];
  return describeStatus(known.includes(status) ? status : ERRORS.permissionDenied);
}
