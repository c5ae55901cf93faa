/** Temporary directories for tests. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** A new directory that is removed when this process exits. */
export function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
  process.once("exit", () => rmSync(directory, { recursive: true, force: true }));
  return directory;
}
