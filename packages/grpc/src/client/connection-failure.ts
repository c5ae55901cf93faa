/** Why a connection failed, in the words of other gRPC clients, which people search for. */

import { type DialError, socketErrorText, tlsErrorText } from "@etcd-ts/transport";

export const DIALING = "transport: Error while dialing";

/** Describes a connection that could not be opened. */
export function failureText({ stage, message, cause }: DialError): string {
  if (stage === "connect") return `${DIALING}: ${message}`;
  const error: NodeJS.ErrnoException = cause;
  const { code = "" } = error;
  // Node reports a close during the handshake as ECONNRESET, so only the message identifies it.
  const isEnd = /socket disconnected/.test(error.message);
  const reason = isEnd ? "EOF" : (socketErrorText(code) ?? tlsErrorText(error) ?? error.message);
  return `transport: authentication handshake failed: ${reason}`;
}

/** Describes an open connection that broke off with an error of this code. */
export function lossText(code = ""): string {
  return tlsErrorText({ code }) ?? socketErrorText(code) ?? "EOF";
}
