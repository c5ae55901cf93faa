/** The certificate and the trusted authorities for connections from this member to others. */

import type { Logger } from "@etcd-ts/base";
import type { PeerTlsOptions } from "@etcd-ts/peer";
import type { Config } from "../config/config.ts";
import { RenewedFiles, readPair, readTrust, type TlsFiles } from "./tls-files.ts";

export class PeerClientIdentity {
  private readonly made: RenewedFiles<PeerTlsOptions>;

  /** Throws a {@link ListenerError} if the files cannot be used. */
  constructor(config: Config, log: Logger) {
    const files = filesOf(config);
    const { certFile, keyFile, trustedCaFile } = files;
    this.made = new RenewedFiles(
      files,
      () => ({
        ...(trustedCaFile === "" ? {} : { ca: readTrust(trustedCaFile) }),
        ...(certFile === "" || keyFile === "" ? {} : readPair(certFile, keyFile)),
        rejectUnauthorized: !(config.peerAutoTls && config.peerCertFile === "" && config.peerKeyFile === ""),
      }),
      log,
    );
  }

  /** Options for the next connection. */
  options(): PeerTlsOptions {
    return this.made.current();
  }
}

/** The certificate for requests to peers: its own one, or else the one for the peer port. */
function filesOf(config: Config): TlsFiles {
  return {
    certFile: config.peerClientCertFile || config.peerCertFile,
    keyFile: config.peerClientKeyFile || config.peerKeyFile,
    trustedCaFile: config.peerTrustedCaFile,
  };
}
