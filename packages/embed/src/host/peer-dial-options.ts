/** How this member connects to others, from its flags. */

import { isIP } from "node:net";
import { type Logger, splitHostPort } from "@etcd-ts/base";
import type { PeerDialOptions } from "@etcd-ts/peer";
import type { Config } from "../config/config.ts";
import { peerClientIdentity } from "../config/tls-identities.ts";

/** Throws a `ListenerError` if the files for TLS cannot be used. */
export function peerDialOptions(config: Config, log: Logger): PeerDialOptions {
  const identity = peerClientIdentity(config, log);
  // SRV records can be forged. Without a private CA, the peers they name must prove the domain.
  const isFromSrv = config.discoverySrv !== "" && config.initialCluster !== "";
  const domain = isFromSrv &&
    config.peerTrustedCaFile === "" && { servername: config.discoverySrv, host: config.discoverySrv };
  return {
    tlsOptions: () => ({ ...identity.options(), ...domain }),
    localAddress: localAddressOf(config),
    dialTimeoutMs: 1000 + config.electionTimeout,
  };
}

/**
 * With the feature gate SetMemberLocalAddr: the first advertised address that is not a loopback
 * address.
 */
function localAddressOf({ featureGates, initialAdvertisePeerUrls }: Config): string | undefined {
  if (!featureGates.isOn("SetMemberLocalAddr")) return undefined;
  const hosts = initialAdvertisePeerUrls.map(({ host }) => splitHostPort(host)?.host ?? "");
  return hosts.find((host) => isIP(host) !== 0 && !/^(127\.|::1$)/.test(host));
}
