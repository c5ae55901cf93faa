/** The files from TLS flags. They are read again when they have changed. */

import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { HERE, type Logger } from "@etcd-ts/base";
import { systemReason } from "@etcd-ts/logging";
import { fileStamp } from "./file-stamp.ts";

/** Empty paths mean that there is no such file. */
export interface TlsFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly trustedCaFile: string;
}

/** A listener cannot be opened. The message has the original's words. */
export class ListenerError extends Error {}

/**
 * Creates a value from the files, and creates it again when a file has changed. If the new files
 * cannot be used, the last value stays, and the reason is logged. This happens when an operator
 * replaces certificate and key one after the other.
 */
export class RenewedFiles<T> {
  private readonly files: TlsFiles;
  private readonly make: () => T;
  private readonly log: Logger;
  private made: T;
  /** Identifies the files that were read last. */
  private stamp: string;

  /** `make` reads the files, and throws a {@link ListenerError} if they cannot be used. */
  constructor(files: TlsFiles, make: () => T, log: Logger) {
    this.files = files;
    this.make = make;
    this.log = log;
    this.stamp = this.stampNow();
    this.made = make();
  }

  current(): T {
    const stamp = this.stampNow();
    if (stamp === this.stamp) return this.made;
    this.stamp = stamp;
    const { certFile, keyFile, trustedCaFile } = this.files;
    const shown = { cert: certFile, key: keyFile, "trusted-ca": trustedCaFile };
    try {
      this.made = this.make();
      this.log.info(HERE, "TLS files have changed and were read again", shown);
    } catch (error) {
      if (!(error instanceof ListenerError)) throw error;
      const reason = "TLS files have changed and cannot be used; what they were before stays in use";
      this.log.error(HERE, reason, { ...shown, error: error.message });
    }
    return this.made;
  }

  private stampNow(): string {
    const { certFile, keyFile, trustedCaFile } = this.files;
    return [certFile, keyFile, trustedCaFile].map(fileStamp).join(" ");
  }
}

function read(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new ListenerError(`open ${path}: ${systemReason(error)}`);
  }
}

/**
 * A file without certificates would refuse every client. It can be empty while it is being written.
 */
export function readTrust(path: string): Buffer {
  const bytes = read(path);
  const certificates = bytes
    .toString("latin1")
    .match(/-----BEGIN CERTIFICATE-----[^-]*(?:-----END CERTIFICATE-----)?/g);
  if (certificates === null) throw new ListenerError(`${path} holds no certificate`);
  for (const certificate of certificates) {
    try {
      new X509Certificate(certificate);
    } catch {
      throw new ListenerError(`${path} holds a certificate that cannot be read`);
    }
  }
  return bytes;
}

export function readPair(certFile: string, keyFile: string): { cert: Buffer; key: Buffer } {
  const cert = read(certFile);
  const key = read(keyFile);
  assertPair(cert, key);
  return { cert, key };
}

function assertPair(cert: Buffer, key: Buffer): void {
  if (!/-----BEGIN CERTIFICATE-----/.test(cert.toString("latin1")))
    throw new ListenerError("tls: failed to find any PEM data in certificate input");
  if (!/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(key.toString("latin1")))
    throw new ListenerError("tls: failed to find any PEM data in key input");
  let isPair: boolean;
  try {
    isPair = new X509Certificate(cert).checkPrivateKey(createPrivateKey(key));
  } catch {
    throw new ListenerError("tls: failed to parse private key");
  }
  if (!isPair) throw new ListenerError("tls: private key does not match public key");
}
