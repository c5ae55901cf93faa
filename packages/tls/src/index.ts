/**
 * The TLS policy of listeners, peer connections and clients. Start at `TlsAcceptor` for incoming
 * connections. Clients import `@etcd-ts/tls/client`, which needs only Node's built-in modules.
 */

export { TlsAcceptor } from "./acceptor.ts";
export { ListenerError } from "./files.ts";
export { ClientIdentity, ServerIdentity } from "./identity.ts";
export { TLS_OVERHEAD } from "./record-overhead.ts";
export { RevocationFile } from "./revocation.ts";
export { type CertificatePaths, ensureSelfSigned } from "./self-signed.ts";
export { checkHttp2Suites, tlsSettings } from "./settings.ts";
