/**
 * The release of etcd-ts that is running. Clients and peers see upstream's version instead, because
 * they select features by it.
 */

import { readFileSync } from "node:fs";

/** The version in `package.json`. */
export const RELEASE = "0.1.0";

/** The build writes this file beside the bundles, so that a new commit needs no new bundles. */
export const COMMIT_FILE = "commit.txt";

let commit: string | undefined;

/**
 * For example `1a2b3c4d`, `1a2b3c4d-modified` or `unknown`. It is read once, because an upgrade can
 * replace the file under a running member.
 */
export function buildCommit(): string {
  try {
    commit ??= readFileSync(new URL(COMMIT_FILE, import.meta.url), "utf8").trim();
  } catch {
    commit = "unknown";
  }
  return commit;
}

/** The release with its commit as build metadata, such as `0.1.0+1a2b3c4d`. */
export function releaseName(): string {
  return `${RELEASE}+${buildCommit()}`;
}

/**
 * The last line of each program's version. It contains neither "etcd" nor "version", because
 * scripts select upstream's lines by these words.
 */
export function releaseLine(): string {
  return `Release: ${releaseName()}\n`;
}
