/**
 * Secures incoming connections. After the handshake, and before any request is read, it checks the
 * client's certificate: chain, allowed names, revocation, address.
 *
 * As in upstream, a client that fails one of the first two checks receives an alert, and the other
 * two only close the connection.
 */

import { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { type PeerCertificate, TLSSocket } from "node:tls";
import { HERE, hostOf, type LogFields, type Logger, remoteAddressOf, systemReason } from "@etcd-ts/base";
import { Alert, alertSender } from "./alert.ts";
import { isIssuedByAnchor, SELF_SIGNED, verifyErrorOf } from "./direct-issuer.ts";
import {
  EXPIRED,
  NO_CERTIFICATE,
  NOT_TLS,
  tlsErrorText,
  UNKNOWN_AUTHORITY,
  UNVERIFIED,
} from "./error-text.ts";
import type { ServerContext, ServerIdentity } from "./identity.ts";
import { alternativeNames, checkAllowedNames } from "./names.ts";
import { checkPeerAddress, SYSTEM_NAMES } from "./peer-address.ts";
import { RecordOverhead, type Wire } from "./record-overhead.ts";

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
  private readonly recentRejections = new Set<string>();
  private recentSinceMs = 0;
  private readonly overhead = new RecordOverhead((socket) => {
    this.logRejection(remoteAddressOf(socket), socket, { error: "tls: too many non-advancing records" });
    socket.destroy();
  });

  constructor(private readonly options: TlsAcceptorOptions) {}

  /**
   * Calls `onSecure` if the client is accepted, and closes the socket otherwise. `onHandshake` is
   * called earlier, when the client has done its part; DNS lookups may follow. `wire` counts the
   * encrypted input.
   */
  begin(
    accepted: Socket,
    onSecure: (socket: TLSSocket) => void,
    onHandshake?: () => void,
    wire: Wire = accepted,
  ): TLSSocket {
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
    const sendAlert = required ? alertSender(socket, accepted, "server") : undefined;
    socket.once("secure", () => {
      onHandshake?.();
      // Outside a `tls.Server`, Node reports a corrupt record only by this event.
      socket.on("_tlsError", () => socket.destroy());
      this.overhead.watch(socket, wire);
      if (!required) return finish();
      const onFailure = (error: unknown) => reject({ error: systemReason(error) });
      try {
        const certificate = socket.getPeerCertificate();
        if (certificate?.raw === undefined) return reject({ error: NO_CERTIFICATE });
        const error =
          checkClientChain(socket, certificate.raw, context.anchors) ??
          checkAllowedNames(certificate, identity.checks);
        if (error === undefined)
          this.checkRevocationAndAddress(socket, certificate, context).then(finish, onFailure);
        else {
          sendAlert?.(alertFor(error));
          reject({ error });
        }
      } catch (error) {
        onFailure(error);
      }
    });
    return socket;
  }

  /** Logs that a client did not begin with a TLS handshake. */
  onPlainText(socket: Socket): void {
    this.logRejection(remoteAddressOf(socket), socket, { error: NOT_TLS });
  }

  private async checkRevocationAndAddress(
    socket: TLSSocket,
    certificate: PeerCertificate,
    { anchors }: ServerContext,
  ): Promise<Rejection | undefined> {
    const { checks } = this.options.identity;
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
    const key = `${hostOf(address)} ${rejection.error}`;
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
 * Returns upstream's error text, or undefined if the chain of `leaf` (DER) is trusted. OpenSSL
 * verifies it, with the exceptions in `direct-issuer.ts`. Its result is read directly, since only
 * `tls.Server` copies OpenSSL's result to `socket.authorized`, and that class ignores
 * `allowPartialTrustChain`. On a runtime without `ssl.verifyError` this throws.
 */
function checkClientChain(
  socket: TLSSocket,
  leaf: Buffer,
  anchors: readonly X509Certificate[],
): string | undefined {
  const error = verifyErrorOf(socket);
  if (error === undefined) return undefined;
  const mayBeValid = error.code === "INVALID_PURPOSE" || error.code === SELF_SIGNED;
  if (mayBeValid && isIssuedByAnchor(new X509Certificate(leaf), anchors, "client")) return undefined;
  return tlsErrorText(error) ?? `${UNVERIFIED} x509: ${error.message}`;
}

function alertFor(error: string): Alert {
  if (error === UNKNOWN_AUTHORITY) return Alert.UNKNOWN_CA;
  return error === EXPIRED ? Alert.CERTIFICATE_EXPIRED : Alert.BAD_CERTIFICATE;
}
