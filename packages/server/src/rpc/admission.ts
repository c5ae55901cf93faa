/**
 * The one way for a client's request into a member, whichever transport carries it. Each method is
 * a row of a table, and `admit` evaluates the row in the order in which upstream reports errors
 * (`api-semantics.md`):
 *
 *     size screen > decoding > audit > learner > API version > leader > quota > validation >
 *     identity > permission > handler
 *
 * A request that the screen finds large needs a known caller before it is decoded, and is decoded,
 * checked and handled in separate turns.
 *
 * Permissions on keys depend on a position in the log. They are checked at that position, by the
 * functions of `authorization.ts`.
 */

import { isUtf8 } from "node:buffer";
import type {
  Call,
  Metadata,
  Router,
  ServerStreamListener,
  StreamCall,
  StreamListener,
  UnaryCall,
} from "@etcd-ts/grpc";
import {
  Code,
  decodeClientRequest,
  ERRORS,
  type Method,
  NESTED_TOO_DEEPLY,
  ProtoError,
  type RaftBodies,
  type RaftCommand,
  type RaftField,
  type Status,
} from "@etcd-ts/proto";
import type { AuditTrail } from "../audit/audit-trail.ts";
import type { RequestCounter } from "../metrics/server-metrics.ts";
import type { ServedMember } from "../node/served-member.ts";
import { DeferredStep } from "../read/deferred-step.ts";
import {
  authorize,
  authorizeChange,
  isAuthenticatedCall,
  notifyCancelled,
  proposeFor,
} from "./authorization.ts";
import { txnOpsInTotalMax } from "./request-size.ts";
import { reject } from "./unary.ts";

/**
 * Who may call a method while auth is enabled.
 *
 * - `anyone`, `user`, `admin`: checked against this member's state before the handler runs.
 * - `current-admin`: checked after the read barrier, so that a lagging member cannot be misused.
 * - `per-request`: depends on the request. The handler must use `authorization.ts`.
 */
type Access = "anyone" | "user" | "admin" | "current-admin" | "per-request";

interface Rules<Request> {
  readonly access: Access;
  /** The call lasts until the client ends it, so a graceful stop does not wait for it. */
  readonly openEnded?: boolean;
  /** Rejects a request that would take too long to decode. Can end the call by holding memory. */
  screen?(bytes: Uint8Array, member: ServedMember, call: Call): Status | "large" | undefined;
  /** Whether a learner serves the request. Default: no. */
  onLearner?(request: Request): boolean;
  /** Bytes that the request may add to the database, for the quota. */
  cost?(request: Request): number;
  validate?(request: Request, member: ServedMember): Status | undefined;
}

interface Handled<Request, C extends Call, Listener> extends Rules<Request> {
  /** Runs an admitted request. */
  handle(member: ServedMember, call: C, request: Request): Listener;
}

/** A row of the method table. The functions that build rows check the types that it erases. */
export interface MethodRow extends Handled<unknown, Call, unknown> {
  readonly method: Method;
}

export function unary<Request>(method: Method<Request>, row: Handled<Request, UnaryCall, void>): MethodRow {
  return { method, ...row };
}

/** A unary method whose request is proposed as it is, in `field` of the log entry. */
export function replicated<F extends RaftField>(
  method: Method<RaftBodies[F]>,
  field: F,
  rules: Partial<Rules<RaftBodies[F]>> = {},
): MethodRow {
  return unary(method, {
    access: "per-request",
    ...rules,
    // The signature pairs the field with its request; the compiler cannot carry that into a union.
    handle: (member, call, request) => proposeFor(member, call, { field, request } as RaftCommand),
  });
}

export function serverStream<Request>(
  method: Method<Request>,
  row: Handled<Request, StreamCall, ServerStreamListener | undefined>,
): MethodRow {
  return { method, ...row };
}

/** The stream is admitted once. Its listener decodes and authorizes each request. */
export function bidiStream(
  method: Method,
  handle: (member: ServedMember, call: StreamCall) => StreamListener,
): MethodRow {
  return { method, access: "per-request", openEnded: true, handle };
}

export interface AdmissionContext {
  readonly member: ServedMember;
  /** Must also be a tracer of the router, which reports the end of each call to it. */
  readonly audit?: AuditTrail | undefined;
  /** The calls are made on behalf of an admitted call, so they are not counted again. */
  readonly isInternal?: boolean;
}

/** Adds the methods to the router, each behind `admit`. */
export function addMethods(router: Router, rows: readonly MethodRow[], context: AdmissionContext): void {
  for (const row of rows) {
    const { path, kind } = row.method;
    if (row.openEnded) router.markOpenEnded(path);
    if (kind === "unary")
      router.addUnary(path, (call, bytes) => admit(context, row, call, bytes, row.handle), notifyCancelled);
    else if (kind === "bidi") router.addStream(path, (call) => admitStream(context, row, call, NO_REQUEST));
    else router.addServerStream(path, (call, bytes) => admitStream(context, row, call, bytes));
  }
}

const NO_REQUEST = Buffer.alloc(0);

function admit(
  context: AdmissionContext,
  row: MethodRow,
  call: Call,
  bytes: Buffer,
  handle: MethodRow["handle"],
): void {
  const { member } = context;
  const screened = row.screen?.(bytes, member, call);
  if (call.finished) return;
  if (screened === "large") return admitLarge(context, row, call, bytes, handle);
  if (screened !== undefined) return reject(call, screened);
  const request = decodeFor(member, row, call, bytes);
  if (request === undefined) return;
  const isAdmitted = passesChecks(context, row, call, request);
  if (isAdmitted) dispatch(member, row, call, request, handle);
}

function admitLarge(
  context: AdmissionContext,
  row: MethodRow,
  call: Call,
  bytes: Buffer,
  handle: MethodRow["handle"],
): void {
  const { member } = context;
  const later = (step: () => void) => member.read(new DeferredStep(call, step));
  const decode = () => {
    const request = decodeFor(member, row, call, bytes);
    if (request !== undefined) later(() => check(request));
  };
  const check = (request: unknown) => {
    const isAdmitted = passesChecks(context, row, call, request);
    if (isAdmitted) later(() => dispatch(member, row, call, request, handle));
  };
  authorize(member, call, "user", () => later(decode));
}

function decodeFor({ options }: ServedMember, row: MethodRow, call: Call, bytes: Buffer): unknown {
  // A request that lives long must not keep the connection's whole input chunk in memory.
  const own = row.openEnded ? Buffer.from(bytes) : bytes;
  return decodeRequest(call, row.method, own, txnOpsInTotalMax(options.maxTxnOps));
}

/** If it returns false, the call has failed or will fail. */
function passesChecks(context: AdmissionContext, row: MethodRow, call: Call, request: unknown): boolean {
  const { member } = context;
  context.audit?.onRequest(call, row.method, request, member.auth.enabled);
  let error: Status | undefined;
  if (member.isLearner && !row.onLearner?.(request)) error = ERRORS.notSupportedForLearner;
  else if (!context.isInternal) error = checkMetadata(member, call.metadata, row.method);
  if (error === undefined && row.cost !== undefined && !member.hasQuotaFor(row.cost(request))) {
    rejectOverQuota(member, call);
    return false;
  }
  error ??= row.validate?.(request, member);
  if (error !== undefined) reject(call, error);
  return error === undefined;
}

/** The alarm stops the writes of all clients, so an anonymous caller does not raise it. */
function rejectOverQuota(member: ServedMember, call: Call): void {
  if (!isAuthenticatedCall(member, call.peer, call.metadata)) return reject(call, ERRORS.noSpace);
  member.raiseNoSpace(() => reject(call, ERRORS.noSpace));
}

function dispatch(
  member: ServedMember,
  { access }: MethodRow,
  call: Call,
  request: unknown,
  handle: MethodRow["handle"],
): void {
  if (access === "anyone" || access === "per-request") return void handle(member, call, request);
  // A closure here would make every call allocate its context, puts and gets included.
  const run = handle.bind(undefined, member, call, request);
  if (access === "current-admin") authorizeChange(member, call, run);
  else authorize(member, call, access, run);
}

/** The transport needs a listener at once, but the handler may run later, or never. */
function admitStream(
  context: AdmissionContext,
  row: MethodRow,
  call: StreamCall,
  bytes: Buffer,
): StreamListener {
  let listener: Partial<StreamListener> | undefined;
  const handle: MethodRow["handle"] = (...parameters) => {
    listener = row.handle(...parameters) as typeof listener; // Checked when the row was built.
  };
  // The transport accounts only for the requests of unary calls. This can end the call.
  if (bytes.length > 0) call.hold(bytes.length);
  if (!call.finished) admit(context, row, call, bytes, handle);
  return {
    onMessage: (message) => listener?.onMessage?.(message),
    onHalfClose: () => listener?.onHalfClose?.(),
    onDrain: () => listener?.onDrain?.(),
    onCancel(reason) {
      notifyCancelled(call);
      listener?.onCancel?.(reason);
    },
  };
}

/**
 * Returns undefined if the request is malformed or has too many fields. The call has then failed,
 * in the first case with upstream's text.
 */
export function decodeRequest<Request>(
  call: Call,
  method: Method<Request>,
  bytes: Uint8Array,
  txnOpsMax?: number,
): Request | undefined {
  try {
    return decodeClientRequest(method, bytes, txnOpsMax);
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
    const { message } = error;
    if (method.kind !== "unary")
      call.fail(Code.Internal, `grpc: failed to unmarshal the received message: ${message}`);
    // Upstream decodes deeper requests, and then finds more levels than a txn may have operations.
    else if (message === NESTED_TOO_DEEPLY) reject(call, ERRORS.tooManyOps);
    else call.fail(Code.Internal, `grpc: error unmarshalling request: ${message}`);
    return undefined;
  }
}

/** Shared by the calls of a connection that have equal metadata. */
interface ParsedMetadata {
  readonly requiresLeader: boolean;
  /** Counts the calls with this API version. Undefined if the version is invalid. */
  readonly counter: RequestCounter | undefined;
}

function parseMetadata(member: ServedMember, metadata: Metadata): ParsedMetadata {
  if (metadata.memo === undefined) {
    const version = metadata.get("client-api-version") ?? "unknown";
    metadata.memo = {
      requiresLeader: metadata.get("hasleader") === "true",
      counter: isUtf8(Buffer.from(version, "latin1")) ? member.metrics.requestCounter(version) : undefined,
    } satisfies ParsedMetadata;
  }
  return metadata.memo as ParsedMetadata; // Only this function sets it.
}

function checkMetadata(member: ServedMember, metadata: Metadata, { kind }: Method): Status | undefined {
  const { counter, requiresLeader } = parseMetadata(member, metadata);
  if (counter === undefined) return ERRORS.invalidClientApiVersion;
  if (kind === "unary") counter.unary++;
  else counter.stream++;
  return requiresLeader && !member.hasLeader ? ERRORS.noLeader : undefined;
}

/**
 * Calls `onLost` when the member has lost its leader, if the stream's client requires one. Returns
 * a function that unsubscribes.
 */
export function monitorLeader(member: ServedMember, call: Call, onLost: () => void): () => void {
  return parseMetadata(member, call.metadata).requiresLeader ? member.leaderMonitor.add(onLost) : () => {};
}
