/**
 * The TLS policy of outgoing connections. This module is bundled into the client library, so it
 * and its imports use only Node's built-in modules.
 */

import { type ConnectionOptions, createSecureContext, type PeerCertificate } from "node:tls";
import { type AllowedNames, checkAllowedNames, checkServerName } from "./names.ts";
import { contextOptions } from "./trust.ts";

/**
 * Completes options for `tls.connect` with upstream's rules: every certificate in `ca` is a trust
 * anchor, the default `ca` is the system's, and the host must be a subject alternative name.
 * Only `rejectUnauthorized: false` disables verification; no environment variable does.
 *
 * The result holds a secure context, which is expensive: reuse it for all connections. Throws if
 * the certificate or the key is invalid.
 */
export function clientTlsOptions(given: ConnectionOptions, allowed?: AllowedNames): ConnectionOptions {
  const checkServerIdentity = (host: string, certificate: PeerCertificate): Error | undefined => {
    try {
      const reason =
        checkServerName(certificate, host) ?? (allowed && checkAllowedNames(certificate, allowed));
      return reason === undefined ? undefined : new Error(reason);
    } catch (cause) {
      return new Error("tls: failed to parse certificate from server", { cause });
    }
  };
  const options = given.secureContext === undefined ? contextOptions(given) : given;
  return {
    ...options, // Other runtimes read the certificates here, not from the context.
    secureContext: given.secureContext ?? createSecureContext(options),
    rejectUnauthorized: given.rejectUnauthorized !== false,
    checkServerIdentity: given.checkServerIdentity ?? checkServerIdentity,
  };
}
