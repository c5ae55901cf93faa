/**
 * Locates the programs under test. Ours are in bin/. `npm run upstream` installs upstream's into
 * `.upstream/VERSION/`, or below ETCD_UPSTREAM_DIR. Tests that need a missing program are skipped.
 */
import { existsSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

export const ROOT = join(dirname(fileURLToPath(import.meta.url)), "..", "..", "..");

export type ProgramName = "etcd" | "etcdctl" | "etcdutl" | "benchmark";

export function ours(name: ProgramName): string {
  return join(ROOT, "bin", name);
}

/** The release that tests use for each minor version. 3.4 comes from a distribution's package. */
const RELEASES = { "3.4": "3.4", "3.5": "3.5.33", "3.6": "3.6.14", "3.7": "3.7.1" };

/** The path of an upstream program, which may be missing. */
export function upstream(name: ProgramName, version = RELEASES["3.7"]): string {
  return resolve(ROOT, process.env.ETCD_UPSTREAM_DIR || ".upstream", version, name);
}

/** The oldest build of etcd-ts from which an upgrade is tested. */
export const EARLIER_COMMIT = "a7cb34982c863969730f39730a52024a086cbb3b";
/** Its checkout, reduced to what runs. `npm run upstream -- earlier` builds it. */
export const EARLIER_BUILD = resolve(
  ROOT,
  process.env.ETCD_UPSTREAM_DIR || ".upstream",
  `etcd-ts-${EARLIER_COMMIT.slice(0, 8)}`,
);

/** For a test's option `skip`: false, or the reason why it cannot run here. */
export function withoutUpstream(...names: readonly ProgramName[]): string | false {
  const missing = names.filter((name) => !existsSync(upstream(name)));
  return missing.length > 0 && `upstream's ${missing.join(", ")} is not installed (npm run upstream)`;
}

/** A path below the programs that `.ci/run` installs from conda-forge. */
export function condaPath(path: string): string {
  return resolve(ROOT, process.env.ETCD_UPSTREAM_DIR || ".upstream", path);
}

export const NEWEST_LTS_NODE = condaPath("node-26/bin/node");

/** For a test's option `skip`. */
export function withoutFiles(...paths: readonly string[]): string | false {
  const missing = paths.find((path) => !existsSync(path));
  return missing !== undefined && `${missing} is not installed; see .ci/run`;
}

/** Playwright's options for the Chromium on PATH. Undefined if there is none. */
export function chromiumOptions(): { executablePath: string; args: string[] } | undefined {
  const executablePath = (process.env.PATH ?? "")
    .split(delimiter)
    .map((directory) => join(directory, "chromium"))
    .find(existsSync);
  // Names below `.test` stand for foreign sites. No other name resolves.
  const hosts = "MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost";
  const args = ["--disable-gpu", "--disable-quic", "--no-proxy-server", `--host-resolver-rules=${hosts}`];
  return executablePath === undefined ? undefined : { executablePath, args };
}

/** The path of upstream's server of a minor version, which may be missing. */
export function upstreamOf(minor: keyof typeof RELEASES): string {
  return upstream("etcd", RELEASES[minor]);
}
