/** Reads the files that TLS flags name, and reloads them when they change. */

import { readFileSync, statSync } from "node:fs";
import { HERE, type Logger, systemReason } from "@etcd-ts/base";
import { checkKeyPair, parseCertificates } from "./pem.ts";

/** An empty path means that the flag is not set. */
export interface TlsFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly trustedCaFile: string;
}

/** The validated contents of {@link TlsFiles}, in PEM. */
export interface Credentials {
  readonly cert?: Buffer;
  readonly key?: Buffer;
  readonly ca?: Buffer;
}

/** A listener cannot be opened. The message is upstream's. */
export class ListenerError extends Error {}

/**
 * A value that is built from TLS files and rebuilt when they change. While the files are invalid,
 * as they are halfway through a rotation, the previous value stays in use.
 */
export class Reloading<T> {
  private value: T;
  private loadedVersion: string;
  /** Logged once, but retried on every use: the cause may be a temporary lack of descriptors. */
  private failedVersion = "";

  /** Throws a {@link ListenerError} if the files are invalid. */
  constructor(
    private readonly files: TlsFiles,
    private readonly build: (credentials: Credentials) => T,
    private readonly logger: Logger,
  ) {
    this.loadedVersion = this.version();
    try {
      this.value = build(readCredentials(files));
    } catch (cause) {
      throw new ListenerError(systemReason(cause), { cause });
    }
  }

  /** Never throws. */
  current(): T {
    const version = this.version();
    if (version === this.loadedVersion) return this.value;
    const { certFile, keyFile, trustedCaFile } = this.files;
    const fields = { cert: certFile, key: keyFile, "trusted-ca": trustedCaFile };
    try {
      this.value = this.build(readCredentials(this.files));
      this.loadedVersion = version;
      this.logger.info(HERE, "TLS files have changed and were read again", fields);
    } catch (error) {
      const message = "TLS files have changed and cannot be used; keeping the previous ones";
      if (version !== this.failedVersion)
        this.logger.error(HERE, message, { ...fields, error: systemReason(error) });
      this.failedVersion = version;
    }
    return this.value;
  }

  private version(): string {
    const { certFile, keyFile, trustedCaFile } = this.files;
    return [certFile, keyFile, trustedCaFile]
      .filter((path) => path !== "")
      .map(fileVersion)
      .join(" ");
  }
}

/** A string that changes when the file does. */
export function fileVersion(path: string): string {
  try {
    const { ino, mtimeMs, ctimeMs, size } = statSync(path);
    return `${ino}-${mtimeMs}-${ctimeMs}-${size}`;
  } catch {
    return "unreadable";
  }
}

function readCredentials({ certFile, keyFile, trustedCaFile }: TlsFiles): Credentials {
  if ((certFile === "") !== (keyFile === ""))
    throw new Error(`KeyFile and CertFile must both be present[key: ${keyFile}, cert: ${certFile}]`);
  const pair = certFile === "" ? undefined : { cert: readPem(certFile), key: readPem(keyFile) };
  if (pair !== undefined) checkKeyPair(pair.cert, pair.key);
  if (trustedCaFile === "") return { ...pair };
  const ca = readPem(trustedCaFile);
  if (parseCertificates(ca).length === 0) throw new Error(`${trustedCaFile} holds no certificate`);
  return { ...pair, ca };
}

function readPem(path: string): Buffer {
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    throw new Error(`open ${path}: ${systemReason(error)}`);
  }
  const lastBlock = bytes.lastIndexOf("-----BEGIN");
  if (lastBlock >= 0 && !/-----END [^-]+-----/.test(bytes.toString("latin1", lastBlock)))
    throw new Error(`${path} ends within a PEM block`);
  return bytes;
}
