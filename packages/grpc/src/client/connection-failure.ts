/** Why a connection failed, in the words of other gRPC clients, which people search for. */

import { type DialError, socketErrorText, tlsErrorText } from "@etcd-ts/transport";

export const DIALING = "transport: Error while dialing";

/** For a connection that could not be opened. */
export function failureText({ stage, message, cause }: DialError): string {
  if (stage === "connect") return `${DIALING}: ${message}`;
  const error: NodeJS.ErrnoException = cause;
  const { code = "" } = error;
  // Node gives this the code of a reset.
  const isEnd = /socket disconnected/.test(error.message);
  const reason = isEnd ? "EOF" : (socketErrorText(code) ?? tlsErrorText(error) ?? error.message);
  return `transport: authentication handshake failed: ${reason}`;
}

/** For an open connection that broke off with an error of this code. */
export function lossText(code = ""): string {
  return tlsErrorText({ code }) ?? socketErrorText(code) ?? "EOF";
}
