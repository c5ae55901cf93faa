/** Records the commit of a build. The record has no time in it, so a build is reproducible. */

import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, realpathSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { COMMIT_FILE } from "@etcd-ts/base";

/** Git's own abbreviation depends on the size of the clone. */
const COMMIT_DIGITS = 8;

/** Writes nothing if the record in `directory` is current. */
export function recordCommit(checkout: string, directory: string): void {
  const [path, text] = [join(directory, COMMIT_FILE), `${commitOf(checkout)}\n`];
  if (existsSync(path) && readFileSync(path, "utf8") === text) return;
  writeFileSync(`${path}.${process.pid}`, text);
  renameSync(`${path}.${process.pid}`, path);
}

/** As in `git describe --dirty`, untracked files are not a modification. */
export function commitOf(checkout: string): string {
  // Git would otherwise describe a repository that contains the unpacked sources.
  if (!existsSync(join(checkout, ".git"))) return "unknown";
  // Whoever builds a checkout runs its code, and so trusts its owner.
  const options = ["--no-optional-locks", "-c", `safe.directory=${realpathSync(checkout)}`];
  const git = (...args: string[]) =>
    spawnSync("git", [...options, ...args], { cwd: checkout, encoding: "utf8" });
  const [head, changes] = [git("rev-parse", "HEAD"), git("status", "--porcelain", "--untracked-files=no")];
  if (head.status !== 0 || changes.status !== 0) return "unknown";
  return head.stdout.slice(0, COMMIT_DIGITS) + (changes.stdout === "" ? "" : "-modified");
}
