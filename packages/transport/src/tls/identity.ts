/**
 * A member's certificate and trust anchors, as a server and as a client of its peers. The files are
 * checked before every handshake, so they can be rotated while the member runs.
 */

import { constants, type X509Certificate } from "node:crypto";
import { type ConnectionOptions, createSecureContext, type SecureContext } from "node:tls";
import type { Logger } from "@etcd-ts/base";
import { clientTlsOptions } from "./client.ts";
import { type Credentials, ListenerError, Reloading, type TlsFiles } from "./files.ts";
import type { AllowedNames } from "./names.ts";
import { parseCertificates } from "./pem.ts";
import type { RevocationFile } from "./revocation.ts";
import type { TlsSettings } from "./settings.ts";
import { contextOptions, systemRoots } from "./trust.ts";

/** What a listener demands of client certificates. */
export interface ClientChecks extends AllowedNames {
  /** Whether clients must present a trusted certificate. If not, no other check applies. */
  readonly required: boolean;
  readonly revoked: RevocationFile | undefined;
  /** Whether a certificate that has alternative names must match the client's address. */
  readonly verifyAddress: boolean;
}

export interface ServerContext {
  readonly secureContext: SecureContext;
  readonly anchors: readonly X509Certificate[];
}

export class ServerIdentity {
  readonly checks: ClientChecks;
  private readonly contexts: Reloading<ServerContext>;

  /** Throws a {@link ListenerError} if the files are invalid. */
  constructor(
    files: TlsFiles & { readonly clientCertAuth: boolean },
    settings: TlsSettings,
    checks: Omit<ClientChecks, "required">,
    logger: Logger,
  ) {
    if (files.certFile === "" && files.keyFile === "")
      throw new ListenerError("KeyFile and CertFile are not presented");
    const required = files.clientCertAuth || files.trustedCaFile !== "";
    this.checks = { ...checks, required };
    this.contexts = new Reloading(
      files,
      (credentials) => serverContext(credentials, settings, required),
      logger,
    );
  }

  /** The context for the next handshake. */
  context(): ServerContext {
    return this.contexts.current();
  }
}

function serverContext(
  credentials: Credentials,
  settings: TlsSettings,
  verifiesClients: boolean,
): ServerContext {
  const ca = credentials.ca ?? Buffer.from(verifiesClients ? systemRoots().join("\n") : "");
  // A resumed session has no chain to check for expiry or revocation, so none is resumed.
  const secureOptions = (settings.secureOptions ?? 0) | (verifiesClients ? constants.SSL_OP_NO_TICKET : 0);
  const options = {
    ...settings,
    ...credentials,
    ca,
    secureOptions,
    honorCipherOrder: true,
    sessionIdContext: "etcd",
  };
  return { secureContext: createSecureContext(contextOptions(options)), anchors: parseCertificates(ca) };
}

/** What a member demands of the peers that it dials. */
interface ServerChecks extends AllowedNames {
  /** False accepts every certificate. For clusters with generated certificates. */
  readonly verify: boolean;
}

export class ClientIdentity {
  private readonly load: () => Reloading<ConnectionOptions>;
  private loaded: Reloading<ConnectionOptions> | undefined;

  /** Throws a {@link ListenerError} if the files are invalid. */
  constructor(files: TlsFiles, settings: TlsSettings, checks: ServerChecks, logger: Logger) {
    const build = (credentials: Credentials) =>
      clientTlsOptions({ ...settings, ...credentials, rejectUnauthorized: checks.verify }, checks);
    this.load = () => new Reloading(files, build, logger);
    // A member without TLS should not spend its start on loading the system's roots.
    if (files.certFile !== "" || files.trustedCaFile !== "") this.loaded = this.load();
  }

  /** Options for `tls.connect`: the same object until a file changes. */
  options(): ConnectionOptions {
    this.loaded ??= this.load();
    return this.loaded.current();
  }
}
