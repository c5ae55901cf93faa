/** Why a connection failed, in the words of other gRPC clients, which people search for. */

import { tlsErrorText } from "@etcd-ts/tls/client";

export const DIALING = "transport: Error while dialing";

/** By Node's code. */
const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: "connection refused",
  ECONNRESET: "connection reset by peer",
  ENOENT: "no such file or directory",
  EHOSTUNREACH: "no route to host",
};

interface ConnectError extends NodeJS.ErrnoException {
  readonly address?: string;
  readonly port?: number;
  readonly hostname?: string;
}

/** For a connection that could not be opened. */
export function failureText(thrown: Error, isTls: boolean): string {
  // Of a name with several addresses, the first one counts.
  const error: ConnectError = thrown instanceof AggregateError ? thrown.errors[0] : thrown;
  const { address, port, path, code = "" } = error;
  if (error.syscall === "connect") {
    const target =
      port === undefined
        ? `unix ${address ?? path}`
        : `tcp ${address?.includes(":") ? `[${address}]` : address}:${port}`;
    return `${DIALING}: dial ${target}: connect: ${REASONS[code] ?? error.message}`;
  }
  if (error.syscall === "getaddrinfo") return `${DIALING}: dial tcp: lookup ${error.hostname}: no such host`;
  // Node gives this the code of a reset.
  const isEnd = /socket disconnected/.test(error.message);
  const reason = isEnd ? "EOF" : (REASONS[code] ?? tlsErrorText(error) ?? error.message);
  return isTls ? `transport: authentication handshake failed: ${reason}` : `transport: ${reason}`;
}

/** For an open connection that broke off with an error of this code. */
export function lossText(code = ""): string {
  return tlsErrorText({ code }) ?? REASONS[code] ?? "EOF";
}
