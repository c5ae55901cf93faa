/**
 * What the proxy knows about a caller. It has no credentials of its own and makes no authorization
 * decision: it forwards the caller's metadata, and the member decides.
 */

import type { Call } from "@etcd-ts/grpc";
import { ProtoError, statusOf } from "@etcd-ts/proto";

const FORWARDED_METADATA = ["token", "authorization", "hasleader", "client-api-version"];

export interface Caller {
  readonly metadata: Readonly<Record<string, string>>;
  /** Equal only if a member cannot distinguish two callers. Only such callers share anything. */
  readonly id: string;
  readonly isAnonymous: boolean;
}

export function callerOf(call: Call): Caller {
  call.metadata.memo ??= readCaller(call);
  return call.metadata.memo as Caller; // Nothing else sets the memo.
}

function readCaller(call: Call): Caller {
  const metadata: Record<string, string> = {};
  for (const name of FORWARDED_METADATA) {
    const value = call.metadata.get(name);
    if (value !== undefined) metadata[name] = value;
  }
  const isAnonymous = metadata.token === undefined && metadata.authorization === undefined;
  return { metadata, id: JSON.stringify(metadata), isAnonymous };
}

/** Ends a call with the status of a member's error, or of an invalid request. */
export function failCall(call: Call, error: unknown, { isStream = false } = {}): void {
  const { code, message } = statusOf(error);
  if (!(error instanceof ProtoError)) call.fail(code, message);
  else if (!isStream) call.fail(code, `grpc: error unmarshalling request: ${message}`);
  else call.fail(code, `grpc: failed to unmarshal the received message: ${message}`);
}
