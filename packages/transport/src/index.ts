/**
 * Connections: `dial/` opens them, `port/` accepts them, and `tls/` has the TLS policy of both. The
 * client library bundles `dial/` and `tls/client.ts`, so these use only Node's built-in modules.
 */

export { Backoff } from "./dial/backoff.ts";
export { ConnectionPool } from "./dial/connection-pool.ts";
export { type Address, DialError, type DialOptions, dial, socketErrorText } from "./dial/dial.ts";
export {
  joinHostPort,
  lookupClientSrv,
  lookupHost,
  lookupSrv,
  resolveAddress,
  type SrvRecord,
} from "./dial/dns.ts";
export { FailoverUrls } from "./dial/failover-urls.ts";
export { type HttpProxy, proxyFor, proxyHeaders } from "./dial/proxy.ts";
export { PREFACE } from "./port/http2-preface.ts";
export type { InputGate } from "./port/input-gate.ts";
export { ListeningSocket } from "./port/listening-socket.ts";
export { boundUrl, openSocket } from "./port/open-socket.ts";
export {
  ConnectionCount,
  type ConnectionHandler,
  type PortHandlers,
  PortListener,
  type PortOptions,
  protocolOf,
} from "./port/port-listener.ts";
export { takeChunksEarly } from "./port/take-chunks-early.ts";
export { TlsAcceptor } from "./tls/acceptor.ts";
export { clientTlsOptions } from "./tls/client.ts";
export { tlsErrorText } from "./tls/error-text.ts";
export { ListenerError } from "./tls/files.ts";
export { ClientIdentity, ServerIdentity } from "./tls/identity.ts";
export { commonName } from "./tls/names.ts";
export { checkKeyPair, parseCertificates } from "./tls/pem.ts";
export { RevocationFile } from "./tls/revocation.ts";
export { type CertificatePaths, ensureSelfSigned } from "./tls/self-signed.ts";
export { checkHttp2Suites, tlsSettings } from "./tls/settings.ts";
