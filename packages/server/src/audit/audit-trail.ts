/**
 * The lines of the audit log (`--audit-log-file`): one for each call when it ends, and one for each
 * watch when it is created or rejected, since the call of a watch can last for months.
 *
 *     {"time":…,"user":"ann","remote":"192.0.2.7:4711","method":"/etcdserverpb.KV/Put",
 *      "writes":[{"key":"a"}],"code":"OK"}
 *
 * `user` is the authenticated user. It is empty if auth is off or the caller is unknown. A line
 * never contains values, passwords or tokens.
 *
 * A line describes the decoded request that admission passed on, never a second parse of its bytes.
 *
 * Not responsible for: where the lines are written to.
 */

import type { CallSpan, CallTracer, Peer, TracedCall } from "@etcd-ts/grpc";
import { Code, codeName, type Method, type Status, type WatchCreateRequest } from "@etcd-ts/proto";
import { requestText } from "../log/request-text.ts";
import { readsText, touchedKeys } from "./touched-keys.ts";

/** Each field is truncated by itself, so that a long one cannot hide another. */
const FIELD_LENGTH_SHOWN = 1024;

/** What admission has reported about a call. It is kept in the call's `data`. */
interface AuditedRequest {
  readonly method: Method;
  readonly request: unknown;
  readonly isAuthEnabled: boolean;
  failure: Code | undefined;
}

export class AuditTrail implements CallTracer {
  /** `timeText` returns the current time. */
  constructor(
    private readonly write: (line: string) => void,
    private readonly timeText: () => string,
  ) {}

  begin(call: TracedCall): CallSpan {
    return { end: (code) => this.onEnd(call, code) };
  }

  /** Called when the request of a call is decoded. */
  onRequest(call: TracedCall, method: Method, request: unknown, isAuthEnabled: boolean): void {
    call.data = { method, request, isAuthEnabled, failure: undefined } satisfies AuditedRequest;
  }

  /** Records an error whose code the client will not see. Must follow `onRequest`. */
  onFailure(call: TracedCall, { code }: Status): void {
    const audited = call.data as AuditedRequest | undefined;
    if (audited !== undefined) audited.failure = code;
  }

  private onEnd(call: TracedCall, code: Code): void {
    const audited = call.data as AuditedRequest | undefined;
    call.data = undefined;
    if (audited === undefined) return this.log(call, "", code);
    const { method, request, failure = code } = audited;
    // A request that was canceled or timed out may still be executed, so its line is complete.
    const isUnidentified = audited.isAuthEnabled && call.caller === "" && code !== Code.OK;
    const mayAbridge = isUnidentified || code === Code.PermissionDenied || code === Code.InvalidArgument;
    this.log(call, touchedKeys(method.path, request, mayAbridge) ?? subjectText(audited), failure);
  }

  /**
   * `code` says whether the caller may watch these keys. Later errors of the watch are not logged.
   */
  onWatch(call: TracedCall, { key, rangeEnd }: WatchCreateRequest, code: number): void {
    this.log(call, readsText(key, rangeEnd), code);
  }

  /** `subject`: JSON fields, each after a comma. */
  private log({ caller, peer, path }: TracedCall, subject: string, code: number): void {
    const user = caller === "" ? '""' : JSON.stringify(caller);
    const method = `"method":"${path}"${subject},"code":"${codeName(code)}"`;
    this.write(`{"time":"${this.timeText()}","user":${user},${peerText(peer)},${method}}\n`);
  }
}

/** The object that the request names: a user, a role, a lease or a member. */
function subjectText({ method: { request: codec }, request }: AuditedRequest): string {
  const shown = codec.encode(truncated(request));
  const size = codec.sizeOf(request);
  const text = requestText(codec.typeName, shown);
  const note = size === shown.length ? "" : `,"request_bytes":${size}`;
  return text === "" ? "" : `,"request":${JSON.stringify(text)}${note}`;
}

/** A copy of a message whose strings and byte fields are cut to the length that is shown. */
function truncated(value: unknown): unknown {
  if (typeof value === "string" || value instanceof Uint8Array) return value.slice(0, FIELD_LENGTH_SHOWN);
  if (Array.isArray(value)) return value.map(truncated);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, truncated(field)]));
}

/** Computed once for each connection. */
function peerText(peer: Peer): string {
  peer.memo ??= describePeer(peer);
  return peer.memo as string; // Only this function sets it.
}

function describePeer(peer: Peer): string {
  const name = peer.commonName ?? "";
  const certificate = name === "" ? "" : `,"certificate":${JSON.stringify(name)}`;
  return `"remote":${JSON.stringify(peer.address)}${certificate}`;
}
