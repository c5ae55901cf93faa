/**
 * Collects the licenses of all packages in the bundles: every package from which esbuild took a
 * file, and koffi, whose binaries are next to them. If a package has no license file or no name for
 * its license, the build fails.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { fail } from "../command.ts";

const PACKAGE = /(?:^|\/)node_modules\/((?:@[^/]+\/)?[^/]+)\//;

/** Names of the packages to which the files of a bundle belong. */
export function packagesOf(files: readonly string[]) {
  const names = files.flatMap((file) => PACKAGE.exec(file)?.[1] ?? []);
  return [...new Set(names)].filter((name) => !name.startsWith("@etcd-ts/")).sort();
}

export function licensesText(names: readonly string[]) {
  const parts = names.map((name) => {
    const directory = join(ROOT, "node_modules", name);
    const { version, license } = JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
    const file = readdirSync(directory).find((entry) => /^licen[cs]e/i.test(entry));
    // Some packages of the AWS SDK have no copy of their license, which is the same as ours.
    if (file === undefined && license === "Apache-2.0")
      return `${name} ${version} (${license})\n\nSee LICENSE.\n`;
    if (file === undefined || license === undefined) fail(`${name} has no license that could be passed on`);
    return `${name} ${version} (${license})\n\n${readFileSync(join(directory, file), "utf8").trim()}\n`;
  });
  const head = "etcd-ts contains parts of these packages, each under its own license.\n";
  return [head, ...parts].join(`\n${"-".repeat(80)}\n\n`);
}
