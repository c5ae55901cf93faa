/** A directory of keys and certificates that a test replaces while programs use them. */
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export class CertificateDirectory {
  private readonly directory = mkdtempSync(join(tmpdir(), "etcd-e2e-"));

  pathOf(name: string): string {
    return join(this.directory, name);
  }

  /** Replaces the file in one step, so that no program reads half of it. Returns its path. */
  write(name: string, text: string | Uint8Array): string {
    const path = this.pathOf(name);
    writeFileSync(`${path}.new`, text);
    renameSync(`${path}.new`, path);
    return path;
  }

  remove(): void {
    rmSync(this.directory, { recursive: true });
  }
}
