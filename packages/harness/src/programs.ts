/**
 * Finds the programs for end-to-end tests. This project's programs are in bin/. The original's are
 * in the folder ETCD_REFERENCE, or else in ../shared/peers/3.7.1 next to the checkout. Without
 * them, the tests that need them are skipped with a message.
 */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

export const ROOT = join(dirname(fileURLToPath(import.meta.url)), "..", "..", "..");

export type ProgramName = "etcd" | "etcdctl" | "etcdutl" | "benchmark";

export function ours(name: ProgramName): string {
  return join(ROOT, "bin", name);
}

/** The folder next to the checkout with recordings and programs of the original. */
export function sharedDir(): string {
  return process.env.ETCD_TS_SHARED || join(ROOT, "..", "shared");
}

export function upstream(name: ProgramName): string {
  return join(upstreamDir(), name);
}

function upstreamDir(): string {
  return process.env.ETCD_REFERENCE || join(sharedDir(), "peers", "3.7.1");
}

/** For a test's option `skip`: false, or the reason why it cannot run here. */
export function withoutUpstream(...names: readonly ProgramName[]): string | false {
  const missing = names.filter((name) => !existsSync(upstream(name)));
  return (
    missing.length > 0 &&
    `the original's ${missing.join(", ")} is not here (ETCD_REFERENCE=DIR names its folder)`
  );
}

/** The server of an older release of the original, by its minor version. It may be missing. */
export function upstreamOf(minor: "3.4" | "3.5" | "3.6" | "3.7"): string {
  switch (minor) {
    case "3.4":
      return process.env.ETCD_REFERENCE_3_4 || "/usr/bin/etcd";
    case "3.5":
      return join(sharedDir(), "peers", "3.5.33", "etcd");
    case "3.6":
      return join(sharedDir(), "peers", "3.6.14", "etcd");
    case "3.7":
      return upstream("etcd");
  }
}
