/**
 * Secures connections: it runs the handshake, and then further checks of the client's certificate.
 * A refused client gets an alert if TLS has a suitable one, and the reason is logged in the
 * original's words.
 */

import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { HERE, type Logger } from "@etcd-ts/base";
import { addressOf, type TlsHandshakes } from "@etcd-ts/grpc";
import { alternativeNames } from "./alternative-names.ts";
import { clientObjection, handshakeText } from "./client-checks.ts";
import { takeObjection } from "./openssl.ts";
import { addressObjection, SYSTEM_NAMES } from "./peer-address.ts";
import { RecordOverhead } from "./record-overhead.ts";
import type { ServerIdentity } from "./server-identity.ts";

export interface TlsAcceptorOptions {
  readonly identity: ServerIdentity;
  /** The protocols that are offered by ALPN. */
  readonly protocols: readonly string[];
  readonly log: Logger;
  /** As in `rejected connection on client endpoint`. */
  readonly endpoint: "client" | "peer";
}

export class TlsAcceptor implements TlsHandshakes {
  private readonly options: TlsAcceptorOptions;
  private readonly overhead = new RecordOverhead((socket) =>
    this.refuse(socket, "tls: too many non-advancing records"),
  );

  constructor(options: TlsAcceptorOptions) {
    this.options = options;
  }

  begin(accepted: Socket, then: (socket: TLSSocket) => void): void {
    const { identity, protocols } = this.options;
    const address = addressOf(accepted);
    const { required, namesAddress } = identity.checks;
    const socket = new TLSSocket(accepted, {
      isServer: true,
      secureContext: identity.context(),
      ALPNProtocols: [...protocols],
      requestCert: required,
      rejectUnauthorized: required,
    });
    const onError = (error: Error): void =>
      this.tell(address, socket, takeObjection() || handshakeText(error));
    socket.once("error", onError);
    socket.once("secure", () => {
      socket.off("error", onError);
      noteVerification(socket);
      this.overhead.watch(socket, accepted);
      const objection = clientObjection(socket, identity.checks);
      if (objection !== undefined) this.refuse(socket, objection);
      else if (namesAddress) this.judgeAddress(socket, then);
      else then(socket);
    });
  }

  onPlainText(socket: Socket): void {
    this.tell(addressOf(socket), socket, "tls: first record does not look like a TLS handshake");
  }

  /** Names are resolved first. Nothing is read from the connection meanwhile. */
  private judgeAddress(socket: TLSSocket, then: (socket: TLSSocket) => void): void {
    const certificate = socket.getPeerCertificate();
    if (certificate?.raw === undefined) return then(socket);
    const onError = () => socket.destroy();
    socket.on("error", onError);
    const remote = (socket.remoteAddress ?? "").replace(/^::ffff:/, "");
    addressObjection(alternativeNames(certificate.raw), remote, SYSTEM_NAMES).then((objection) => {
      socket.off("error", onError);
      if (objection !== undefined) this.refuse(socket, objection, true);
      else if (!socket.destroyed) then(socket);
    });
  }

  private refuse(socket: TLSSocket, reason: string, withNames = !reason.startsWith("tls:")): void {
    const certificate = socket.getPeerCertificate();
    if (certificate?.raw === undefined || !withNames) this.tell(addressOf(socket), socket, reason);
    else {
      const { addresses, names } = alternativeNames(certificate.raw);
      this.tell(addressOf(socket), socket, reason, { "ip-addresses": addresses, "dns-names": names });
    }
    socket.destroy();
  }

  private tell(
    address: string,
    socket: Socket | TLSSocket,
    reason: string,
    names: Record<string, readonly string[]> = {},
  ): void {
    const { log, endpoint } = this.options;
    const message = `rejected connection on ${endpoint} endpoint`;
    const fields = {
      "remote-addr": address,
      "server-name": ("servername" in socket && socket.servername) || "",
      ...names,
      error: reason,
    };
    if (reason === "EOF") log.debug(HERE, message, fields);
    else log.warn(HERE, message, fields);
  }
}

/**
 * Stores OpenSSL's result for the client's certificate. Node's own TLS server gets it in the same
 * way.
 */
function noteVerification(socket: TLSSocket): void {
  const { _handle: handle } = socket as unknown as { readonly _handle: { verifyError(): Error | null } }; // There is no public way to get it.
  const error = handle.verifyError() as NodeJS.ErrnoException | null;
  socket.authorized = !error;
  if (error) socket.authorizationError = error.code as unknown as Error; // Node also stores the code here.
}
