/**
 * The revoked certificates from a flag's file. The file is read again when it has changed, so that
 * a certificate can be revoked while the server runs. While the file cannot be read, all
 * certificates are refused, because any of them could be revoked.
 */

import { readFileSync } from "node:fs";
import { DerError } from "./der.ts";
import { fileStamp } from "./file-stamp.ts";
import { revokedSerials, serialText } from "./revocation-list.ts";

export class RevocationFile {
  private readonly path: string;
  private stamp = "";
  /** The serial numbers, or the reason why there is no list. */
  private revoked: ReadonlySet<string> | string = "";

  constructor(path: string) {
    this.path = path;
  }

  /**
   * The reason if a certificate with this serial number is refused. Undefined if it is not revoked.
   */
  objection(serialNumber: string): string | undefined {
    const stamp = fileStamp(this.path);
    if (stamp !== this.stamp) {
      this.revoked = this.read();
      this.stamp = stamp;
    }
    const serial = serialText(serialNumber);
    if (typeof this.revoked === "string") return `transport: ${this.revoked}`;
    return this.revoked.has(serial) ? `transport: certificate serial ${serial} revoked` : undefined;
  }

  private read(): ReadonlySet<string> | string {
    try {
      return revokedSerials(readFileSync(this.path));
    } catch (error) {
      if (error instanceof DerError || (error as NodeJS.ErrnoException).code !== undefined)
        return (error as Error).message;
      throw error;
    }
  }
}
