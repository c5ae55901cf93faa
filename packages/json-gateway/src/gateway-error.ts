/** The form of errors in the gateway, and the HTTP status of each gRPC code. */

import { escapeForHtml } from "@etcd-ts/base";
import { Code, type GrpcServerOptions } from "@etcd-ts/grpc";
import { type Exchange, type HeaderFields, JSON_TYPE } from "@etcd-ts/http";
import type { Status } from "@etcd-ts/proto";

const HTTP_STATUS: Readonly<Record<Code, number>> = {
  [Code.OK]: 200,
  [Code.Canceled]: 499,
  [Code.Unknown]: 500,
  [Code.InvalidArgument]: 400,
  [Code.DeadlineExceeded]: 504,
  [Code.NotFound]: 404,
  [Code.AlreadyExists]: 409,
  [Code.PermissionDenied]: 403,
  [Code.ResourceExhausted]: 429,
  [Code.FailedPrecondition]: 400,
  [Code.Aborted]: 409,
  [Code.OutOfRange]: 400,
  [Code.Unimplemented]: 501,
  [Code.Internal]: 500,
  [Code.Unavailable]: 503,
  [Code.DataLoss]: 500,
  [Code.Unauthenticated]: 401,
};

export const NOT_FOUND: Status = { code: Code.NotFound, message: "Not Found" };
export const METHOD_NOT_ALLOWED: Status = { code: Code.Unimplemented, message: "Method Not Allowed" };

export function badRequest(message: string): Status {
  return { code: Code.InvalidArgument, message };
}

export function httpStatusOf(code: number): number {
  return HTTP_STATUS[code as Code] ?? 500;
}

/** For example `{"code":3,"message":"..."}`. */
export function errorJson({ code, message }: Status): string {
  return message === "" ? `{"code":${code}}` : `{"code":${code},"message":${JSON.stringify(message)}}`;
}

export function errorLine(status: Status): string {
  return `{"error":${escapeForHtml(errorJson(status))}}`;
}

export function respondWithStatus(exchange: Exchange, status: Status): void {
  exchange.respond(httpStatusOf(status.code), errorHeaders(status), errorJson(status));
}

function errorHeaders(status: Status): HeaderFields {
  if (status.code !== Code.Unauthenticated) return [JSON_TYPE];
  return [JSON_TYPE, ["WWW-Authenticate", status.message]];
}

// Handles everything that is thrown while a request is decoded or executed, or its response is
// written. The gRPC engine's listener logs it with its stack. Only that client gets an error.

/** Without a listener, errors are thrown again. */
export type FaultListener = Pick<GrpcServerOptions, "onUnexpected">;

const INTERNAL_ERROR: Status = { code: Code.Internal, message: "internal error" };

/** Returns the status for the client. What was thrown is only logged. */
export function internalErrorStatus({ onUnexpected }: FaultListener, error: unknown): Status {
  if (onUnexpected === undefined) throw error;
  onUnexpected(error);
  return INTERNAL_ERROR;
}
