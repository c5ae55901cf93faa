/**
 * The client's side of a handshake. Node's own verification always stays on, so nothing here can
 * let a connection through: it only follows up on a rejection.
 */

import { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { type ConnectionOptions, checkServerIdentity, connect, type TLSSocket } from "node:tls";
import { Alert, alertSender } from "./alert.ts";
import { isIssuedByAnchor, SELF_SIGNED, verifyErrorOf } from "./direct-issuer.ts";

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;

/**
 * Like `tls.connect` on an open socket, but a rejected server receives an alert. If its certificate
 * only appears to be self-signed, `onPinned` gets options for a second connection that trust it
 * alone.
 */
export function beginHandshake(
  wire: Socket,
  options: ConnectionOptions,
  onPinned: (options: ConnectionOptions) => void,
): TLSSocket {
  if (options.rejectUnauthorized === false) return connect({ ...options, socket: wire });
  const socket = connect({
    ...options,
    socket: wire,
    checkServerIdentity(host, certificate) {
      const error = (options.checkServerIdentity ?? checkServerIdentity)(host, certificate);
      if (error) sendAlert(Alert.BAD_CERTIFICATE);
      return error;
    },
  });
  const sendAlert = alertSender(socket, wire, "client");
  // Node's listener destroys the socket.
  return socket.prependOnceListener("secure", () => {
    try {
      const error = verifyErrorOf(socket);
      if (error === undefined) return;
      const pinned =
        error.code === SELF_SIGNED ? maybePin(socket.getPeerCertificate().raw, options) : undefined;
      if (pinned === undefined) sendAlert(Alert.BAD_CERTIFICATE);
      else onPinned(pinned);
    } catch {
      // A malformed certificate, or a runtime other than Node. The runtime's verdict stands.
    }
  });
}

function maybePin(certificate: Buffer, options: ConnectionOptions): ConnectionOptions | undefined {
  const leaf = new X509Certificate(certificate);
  const trusted = [options.ca ?? []]
    .flat()
    .map((pem) => Buffer.from(pem))
    .join("\n");
  const anchors = (trusted.match(CERTIFICATE) ?? []).map((pem) => new X509Certificate(pem));
  if (!isIssuedByAnchor(leaf, anchors, "server")) return undefined;
  const { secureContext: _, checkServerIdentity: checkName = checkServerIdentity, ...rest } = options;
  return {
    ...rest,
    ca: leaf.toString(),
    // As a trust anchor it could otherwise issue certificates for any name.
    checkServerIdentity: (host, presented) =>
      presented.raw.equals(certificate)
        ? checkName(host, presented)
        : new Error("tls: the server's certificate changed between two connections"),
  };
}
