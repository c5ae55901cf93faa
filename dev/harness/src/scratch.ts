/** Temporary directories for tests. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const directories: string[] = [];

/** A new directory that is removed when this process exits. */
export function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
  if (directories.push(directory) === 1)
    process.once("exit", () => {
      for (const each of directories) rmSync(each, { recursive: true, force: true });
    });
  return directory;
}
