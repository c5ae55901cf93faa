/**
 * Outgoing connections, for members and clients alike. Start at `dial`. The client library bundles
 * this package, so it uses no native code and no third-party package.
 */

export { Backoff } from "./backoff.ts";
export { ConnectionPool } from "./connection-pool.ts";
export { type Address, DialError, type DialOptions, dial, socketErrorText } from "./dial.ts";
export {
  joinHostPort,
  lookupClientSrv,
  lookupHost,
  lookupSrv,
  resolveAddress,
  type SrvRecord,
} from "./dns.ts";
export { FailoverUrls } from "./failover-urls.ts";
export { type HttpProxy, proxyFor, proxyHeaders } from "./proxy.ts";
