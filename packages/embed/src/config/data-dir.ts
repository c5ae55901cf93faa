/**
 * Checks the data directory before anything in it is opened: whether it belongs to a member,
 * whether it contains unexpected files, and whether other users can read it. Changes nothing.
 */

import { readdirSync, statSync } from "node:fs";
import { HERE, type Logger, systemReason } from "@etcd-ts/base";

const MODE_WANTED = 0o700;

export type DirKind = "member" | "empty";

/** Returns undefined if the server cannot start with it. The reason is logged. */
export function identifyDataDir(dir: string, log: Logger): DirKind | undefined {
  let names: readonly string[];
  try {
    names = readdirSync(dir);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return "empty"; // Errors of node:fs have a code.
    log.fatal(HERE, "failed to list data directory", {
      dir,
      error: listingReason(dir, error),
    });
    return undefined;
  }
  for (const filename of names.filter((name) => name !== "member" && name !== "proxy")) {
    log.warn(HERE, "found invalid file under data directory", {
      filename,
      "data-dir": dir,
    });
  }
  if (names.includes("member") && names.includes("proxy")) {
    log.fatal(HERE, "invalid datadir; both member and proxy directories exist");
    return undefined;
  }
  return names.includes("member") ? "member" : "empty";
}

/**
 * Upstream opens the path and then lists it. If the path is a file, listing fails; if it is
 * below a file, opening does.
 */
function listingReason(dir: string, error: unknown): string {
  const isFile = isFileAt(dir);
  return `${isFile ? "readdirent" : "open"} ${dir}: ${systemReason(error)}`;
}

function isFileAt(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false; // The path is below a file.
  }
}

/** Warns if other users can access the directory. */
export function checkPermission(dir: string, log: Logger): void {
  const mode = statSync(dir, { throwIfNoEntry: false })?.mode;
  if (mode === undefined || (mode & 0o777) === MODE_WANTED) return;
  log.warn(HERE, "check file permission", {
    error: `directory ${JSON.stringify(dir)} exist, but the permission is "d${showMode(mode)}". The recommended permission is "-${showMode(MODE_WANTED)}" to prevent possible unprivileged access to the data`,
  });
}

/** Returns a text like "rwxr-x---". */
function showMode(mode: number): string {
  return [...Array(9).keys()].map((i) => (mode & (0o400 >> i) ? "rwx"[i % 3] : "-")).join("");
}
