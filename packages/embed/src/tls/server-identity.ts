/**
 * The server's certificate, and the authorities that it trusts for clients. The files are checked
 * before every handshake, so that they can be replaced while the server runs. (The original reads
 * the trusted authorities only once.)
 */

import { createSecureContext, type SecureContext } from "node:tls";
import type { Logger } from "@etcd-ts/base";
import type { TlsSettings } from "../config/tls-settings.ts";
import { type ClientChecks, certificateObjection } from "./client-checks.ts";
import { type Judge, judgeWithinHandshake, sendChainAsGiven } from "./openssl.ts";
import { ListenerError, RenewedFiles, readPair, readTrust, type TlsFiles } from "./tls-files.ts";

/**
 * Without `trustedCaFile`, clients are not asked for certificates, unless `clientCertAuth` is set.
 */
export interface IdentityFiles extends TlsFiles {
  readonly clientCertAuth: boolean;
}

export class ServerIdentity {
  readonly checks: ClientChecks;
  private readonly files: IdentityFiles;
  private readonly settings: TlsSettings;
  private readonly judge: Judge;
  private readonly contexts: RenewedFiles<SecureContext>;

  /** Throws a {@link ListenerError} if the files cannot be used. */
  constructor(
    files: IdentityFiles,
    settings: TlsSettings,
    checks: Omit<ClientChecks, "required">,
    log: Logger,
  ) {
    this.files = files;
    this.settings = settings;
    const required = files.clientCertAuth || files.trustedCaFile !== "";
    this.checks = { ...checks, required };
    this.judge = (certificate, distrust) => certificateObjection(certificate, distrust, this.checks);
    if ((files.certFile === "") !== (files.keyFile === "")) {
      const shown = `key: ${files.keyFile}, cert: ${files.certFile}`;
      throw new ListenerError(`KeyFile and CertFile must both be present[${shown}]`);
    }
    this.contexts = new RenewedFiles(files, () => this.readContext(), log);
  }

  /**
   * The context for the next handshake. Sessions of an earlier context cannot be resumed, because
   * their clients may no longer be trusted.
   */
  context(): SecureContext {
    return this.contexts.current();
  }

  private readContext(): SecureContext {
    const { certFile, keyFile, trustedCaFile } = this.files;
    const { cert, key } = readPair(certFile, keyFile);
    const trust = trustedCaFile === "" ? undefined : readTrust(trustedCaFile);
    const context = createSecureContext({
      ...this.settings,
      cert,
      key,
      honorCipherOrder: true,
      sessionIdContext: SESSION_CONTEXT,
      ...(trust === undefined ? {} : { ca: trust }),
    });
    sendChainAsGiven(context);
    if (this.checks.required) judgeWithinHandshake(context, this.judge);
    return context;
  }
}

/** OpenSSL resumes sessions of clients with certificates only if a context has a name. */
const SESSION_CONTEXT = "etcd";
