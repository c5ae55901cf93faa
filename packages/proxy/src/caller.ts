/**
 * What the proxy knows about a caller. It has no credentials of its own and makes no authorization
 * decision: it forwards the caller's metadata, and the member decides.
 */

import type { Call, UnaryCall } from "@etcd-ts/grpc";
import { type Method, PROXIED_METADATA, ProtoError, statusOf } from "@etcd-ts/proto";

const FORWARDED_METADATA = ["token", "authorization", "hasleader", "client-api-version"];

export interface Caller {
  readonly metadata: Readonly<Record<string, string>>;
  /** The same metadata, as alternating names and values. */
  readonly fields: readonly string[];
  /** Equal only if a member cannot distinguish two callers. Only such callers share anything. */
  readonly id: string;
  readonly isAnonymous: boolean;
}

/** Sends an encoded request on behalf of a call, and returns the encoded response. */
export type Forward = (call: UnaryCall, method: Method, request: Uint8Array) => Promise<Uint8Array>;

export function callerOf(call: Call): Caller {
  call.metadata.memo ??= readCaller(call);
  return call.metadata.memo as Caller; // Nothing else sets the memo.
}

function readCaller(call: Call): Caller {
  // Members would otherwise take the proxy's certificate for the caller's.
  const metadata: Record<string, string> = { [PROXIED_METADATA]: "true" };
  for (const name of FORWARDED_METADATA) {
    const value = call.metadata.get(name);
    if (value !== undefined) metadata[name] = value;
  }
  const isAnonymous = metadata.token === undefined && metadata.authorization === undefined;
  return { metadata, fields: Object.entries(metadata).flat(), id: JSON.stringify(metadata), isAnonymous };
}

/** Ends a call with the status of a member's error, or of an invalid request. */
export function failCall(call: Call, error: unknown, { isStream = false } = {}): void {
  const { code, message } = statusOf(error);
  if (!(error instanceof ProtoError)) call.fail(code, message);
  else if (!isStream) call.fail(code, `grpc: error unmarshalling request: ${message}`);
  else call.fail(code, `grpc: failed to unmarshal the received message: ${message}`);
}
