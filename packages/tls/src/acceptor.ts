/**
 * Secures incoming connections. After the handshake, and before any request is read, it checks the
 * client's certificate: chain, allowed names, revocation, address.
 *
 * Node cannot fail a handshake because of a certificate's content. A rejected client therefore sees
 * a closed connection, not an alert, and the reason is in this member's log.
 */

import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { HERE, type LogFields, type Logger, remoteAddressOf, systemReason } from "@etcd-ts/base";
import { NO_CERTIFICATE, NOT_TLS, tlsErrorText, UNVERIFIED } from "./error-text.ts";
import type { ServerContext, ServerIdentity } from "./identity.ts";
import { alternativeNames, checkAllowedNames } from "./names.ts";
import { checkPeerAddress, SYSTEM_NAMES } from "./peer-address.ts";
import { RecordOverhead } from "./record-overhead.ts";

export interface TlsAcceptorOptions {
  readonly identity: ServerIdentity;
  /** The protocols that are offered by ALPN. */
  readonly protocols: readonly string[];
  readonly logger: Logger;
  /** As in `rejected connection on client endpoint`. */
  readonly endpoint: "client" | "peer";
}

interface Rejection extends LogFields {
  readonly error: string;
}

/** Within this time, a repeated rejection of one host is logged at debug level. */
const REPEAT_INTERVAL_MS = 5000;
const RECENT_REJECTIONS_MAX = 1000;

export class TlsAcceptor {
  private readonly options: TlsAcceptorOptions;
  private readonly recentRejections = new Set<string>();
  private recentSinceMs = 0;
  private readonly overhead = new RecordOverhead((socket) => {
    this.logRejection(remoteAddressOf(socket), socket, { error: "tls: too many non-advancing records" });
    socket.destroy();
  });

  constructor(options: TlsAcceptorOptions) {
    this.options = options;
  }

  /** Calls `onSecure` if the client is accepted, and closes the socket otherwise. */
  begin(accepted: Socket, onSecure: (socket: TLSSocket) => void): void {
    const { identity, protocols } = this.options;
    const address = remoteAddressOf(accepted);
    const context = identity.context();
    const { required } = identity.checks;
    const socket = new TLSSocket(accepted, {
      isServer: true,
      secureContext: context.secureContext,
      ALPNProtocols: [...protocols],
      requestCert: required,
      rejectUnauthorized: required,
    });
    const reject = (rejection: Rejection): void => {
      this.logRejection(address, socket, rejection);
      socket.destroy();
    };
    const onError = (error: NodeJS.ErrnoException): void =>
      reject({ error: error.code === "ECONNRESET" ? "EOF" : (tlsErrorText(error) ?? error.message) });
    const finish = (rejection?: Rejection): void => {
      if (rejection !== undefined) reject(rejection);
      if (socket.destroyed) return;
      socket.authorized = required;
      onSecure(socket.off("error", onError));
    };
    socket.on("error", onError);
    socket.once("secure", () => {
      this.overhead.watch(socket, accepted);
      if (!required) return finish();
      this.verify(socket, context).then(finish, (error) => reject({ error: systemReason(error) }));
    });
  }

  /** Logs that a client did not begin with a TLS handshake. */
  onPlainText(socket: Socket): void {
    this.logRejection(remoteAddressOf(socket), socket, { error: NOT_TLS });
  }

  private async verify(socket: TLSSocket, { anchors }: ServerContext): Promise<Rejection | undefined> {
    const { checks } = this.options.identity;
    const certificate = socket.getPeerCertificate();
    if (certificate?.raw === undefined) return { error: NO_CERTIFICATE };
    const untrusted = checkChain(socket) ?? checkAllowedNames(certificate, checks);
    if (untrusted !== undefined) return { error: untrusted };
    const names = alternativeNames(certificate.raw);
    let error = checks.revoked?.checkChain(socket.getPeerCertificate(true), anchors);
    if (checks.verifyAddress)
      error ??= await checkPeerAddress(names, socket.remoteAddress ?? "", SYSTEM_NAMES);
    return error === undefined
      ? undefined
      : { "ip-addresses": names.addresses, "dns-names": names.names, error };
  }

  private logRejection(address: string, socket: Socket | TLSSocket, rejection: Rejection): void {
    const { logger, endpoint } = this.options;
    const message = `rejected connection on ${endpoint} endpoint`;
    const serverName = ("servername" in socket && socket.servername) || "";
    const fields = { "remote-addr": address, "server-name": serverName, ...rejection };
    const key = `${address.replace(/:\d+$/, "")} ${rejection.error}`;
    if (rejection.error === "EOF" || this.isRepeat(key)) logger.debug(HERE, message, fields);
    else logger.warn(HERE, message, fields);
  }

  private isRepeat(key: string): boolean {
    const nowMs = performance.now();
    const recent = this.recentRejections;
    if (nowMs - this.recentSinceMs > REPEAT_INTERVAL_MS || recent.size >= RECENT_REJECTIONS_MAX) {
      recent.clear();
      this.recentSinceMs = nowMs;
    }
    if (recent.has(key)) return true;
    recent.add(key);
    return false;
  }
}

/**
 * OpenSSL's result for the client's chain. Only `tls.Server` copies it to `socket.authorized`, and
 * that class ignores `allowPartialTrustChain`. On a runtime without `ssl.verifyError` this throws,
 * which rejects the client.
 */
function checkChain(socket: TLSSocket): string | undefined {
  const { ssl } = socket as unknown as { ssl: { verifyError(): Error | null | undefined } }; // Not in Node's types.
  const error = ssl.verifyError();
  return error ? (tlsErrorText(error) ?? `${UNVERIFIED} x509: ${error.message}`) : undefined;
}
