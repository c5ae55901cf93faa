/**
 * Handles a server whose certificate chain OpenSSL rejects. Node's own verification always stays
 * on, so nothing here can let a connection through.
 */

import { X509Certificate } from "node:crypto";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { isIssuedByAnchor, SELF_SIGNED, verifyErrorOf } from "./direct-issuer.ts";

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;

/**
 * If the certificate only appears to be self-signed, returns options for a second connection that
 * trust it alone. Call this within the `secure` event, before Node's listener.
 */
export function maybePinServer(socket: TLSSocket, options: ConnectionOptions): ConnectionOptions | undefined {
  try {
    if (verifyErrorOf(socket)?.code !== SELF_SIGNED) return undefined;
    const leaf = new X509Certificate(socket.getPeerCertificate().raw);
    const trusted = [options.ca ?? []].flat().map((pem) => Buffer.from(pem)).join("\n");
    const anchors = (trusted.match(CERTIFICATE) ?? []).map((pem) => new X509Certificate(pem));
    if (!isIssuedByAnchor(leaf, anchors, "server")) return undefined;
    const { secureContext: _, ...rest } = options;
    return { ...rest, ca: leaf.toString() };
  } catch {
    return undefined; // A malformed certificate, or another runtime: the rejection stands.
  }
}
