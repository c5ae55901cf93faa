/**
 * The only error that decoders throw. The texts are those that release 3.7 adds after `grpc: error
 * unmarshalling request: `, so they are part of the wire format.
 */
export class ProtoError extends Error {
  override readonly name = "ProtoError";
}

export const INVALID_WIRE_FORMAT = "proto: cannot parse invalid wire-format data";
/** Only transactions can nest this deeply. Services have a response of their own for that. */
export const NESTED_TOO_DEEPLY = "proto: exceeded maximum recursion depth";
export const INVALID_UTF8 = "string field contains invalid UTF-8";

export function failInvalid(): never {
  throw new ProtoError(INVALID_WIRE_FORMAT);
}

/** Upstream has no such error. */
export function failTooManyFields(): never {
  throw new ProtoError("proto: too many fields");
}
