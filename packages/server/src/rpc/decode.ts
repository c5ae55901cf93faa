/**
 * Decodes requests. If that fails, clients get the original's error texts, which differ between
 * unary calls and streams.
 */

import { Code, type StreamCall, type UnaryCall } from "@etcd-ts/grpc";
import { ERRORS, NESTED_TOO_DEEPLY, ProtoError } from "@etcd-ts/proto";

type Decode<T> = (bytes: Uint8Array) => T;

/**
 * Decodes the request of a unary call. Returns undefined if that fails; the call has then been
 * refused.
 */
export function decodeRequest<T>(call: UnaryCall, decode: Decode<T>, bytes: Uint8Array): T | undefined {
  const request = attempt(decode, bytes);
  if (!(request instanceof ProtoError)) return request;
  if (request.message === NESTED_TOO_DEEPLY) {
    // The original can decode deeper requests. It would find more nested levels than a txn may have
    // operations, and answer with this error.
    call.fail(ERRORS.tooManyOps.code, ERRORS.tooManyOps.message);
    return undefined;
  }
  call.fail(Code.Internal, `grpc: error unmarshalling request: ${request.message}`);
  return undefined;
}

/**
 * Decodes a message of a stream. Returns undefined if that fails; the stream has then been ended.
 */
export function decodeMessage<T>(call: StreamCall, decode: Decode<T>, bytes: Uint8Array): T | undefined {
  const message = attempt(decode, bytes);
  if (!(message instanceof ProtoError)) return message;
  call.end(Code.Internal, `grpc: failed to unmarshal the received message: ${message.message}`);
  return undefined;
}

function attempt<T>(decode: Decode<T>, bytes: Uint8Array): T | ProtoError {
  try {
    return decode(bytes);
  } catch (error) {
    if (error instanceof ProtoError) return error;
    throw error;
  }
}
