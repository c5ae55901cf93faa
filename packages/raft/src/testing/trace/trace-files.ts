/**
 * Where trace files are on this machine. This is edge code: it reads the file system and the
 * environment.
 */

import { readdirSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

/** The checkout's root. */
const ROOT = resolve(fileURLToPath(new URL("../../../../../", import.meta.url)));

/** Our own traces. */
export const OWN_TRACES = join(ROOT, "packages/raft/testdata");

/** The `testdata` directory of etcd-io/raft, if ETCD_RAFT_TRACES names it. */
export function referenceTraces(): string | undefined {
  return process.env.ETCD_RAFT_TRACES || undefined;
}

/** `path` itself, or the `.txt` files below it, sorted by name. */
export function traceFilesAt(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path];
  const entries = readdirSync(path, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
  return entries.flatMap((entry) => {
    if (entry.isDirectory()) return traceFilesAt(join(path, entry.name));
    return entry.name.endsWith(".txt") ? [join(path, entry.name)] : [];
  });
}
