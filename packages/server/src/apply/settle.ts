/**
 * Completes proposals, each once and only on the member whose client waits for it, and translates
 * the errors of the store into statuses.
 */

import type { EncodedMessage, StoreError } from "@etcd-ts/mvcc";
import { Code, ERRORS, type Status } from "@etcd-ts/proto";
import type { Proposal } from "../proposal/proposal.ts";
import type { Responses } from "./responses.ts";

export function settle(proposal: Proposal | undefined, bytes: Uint8Array): void {
  if (proposal === undefined || proposal.settled) return;
  proposal.settled = true;
  proposal.succeed(encodedBytes(bytes));
}

export function settleWithHeader(
  context: { readonly responses: Responses },
  proposal: Proposal | undefined,
): void {
  if (proposal === undefined || proposal.settled) return;
  proposal.settled = true;
  proposal.succeed(context.responses.header());
}

export function settleWithError(proposal: Proposal | undefined, error: Status): void {
  if (proposal === undefined || proposal.settled) return;
  proposal.settled = true;
  proposal.fail(error);
}

function encodedBytes(bytes: Uint8Array): EncodedMessage {
  return {
    size: bytes.length,
    writeTo(target, position) {
      target.set(bytes, position);
      return position + bytes.length;
    },
  };
}

const STATUS: Readonly<Record<StoreError, Status>> = {
  ErrGRPCCompacted: ERRORS.compacted,
  ErrGRPCFutureRev: ERRORS.futureRev,
  ErrGRPCKeyNotFound: ERRORS.keyNotFound,
  ErrGRPCLeaseNotFound: ERRORS.leaseNotFound,
};

export function statusOfStoreError(error: StoreError): Status {
  return STATUS[error];
}

/** Upstream's error for a response that is longer than a message may be. */
export function tooLargeToSend(size: number, bytesMax: number): Status {
  const message = `grpc: trying to send message larger than max (${size} vs. ${bytesMax})`;
  return { code: Code.ResourceExhausted, message };
}
