/**
 * Handles everything that is thrown while a client's request is decoded, run or answered. The gRPC
 * engine's listener logs it with its stack. Only that client gets an error.
 */

import { Code, type GrpcServerOptions } from "@etcd-ts/grpc";
import type { Status } from "@etcd-ts/proto";

/** Without a listener, errors are thrown again. */
export type FaultListener = Pick<GrpcServerOptions, "onUnexpected">;

const INTERNAL_ERROR: Status = { code: Code.Internal, message: "internal error" };

/** Returns the status for the client. What was thrown is only logged. */
export function statusOfFault({ onUnexpected }: FaultListener, error: unknown): Status {
  if (onUnexpected === undefined) throw error;
  onUnexpected(error);
  return INTERNAL_ERROR;
}
