/**
 * Copies koffi's binaries to `dist/native/PLATFORM-ARCH`, where the bundles load them. A build
 * needs only those of this system, which npm has installed. A published package needs those for
 * every system in the list; the others come from the registry, in the versions of the lockfile.
 */
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@etcd-ts/harness";
import { fail } from "../command.ts";

const SYSTEMS = ["linux-x64", "linux-arm64", "darwin-x64", "darwin-arm64"];
const NATIVE_DIR = join(ROOT, "dist", "native");

export function placeForThisSystem() {
  const system = `${process.platform}-${process.arch}`;
  const { version } = locked(system);
  if (placedVersion(system) === version) return;
  const installed = join(ROOT, "node_modules", packageOf(system));
  if (!existsSync(installed)) fail(`${packageOf(system)} is not installed; "npm ci" installs it`);
  rmSync(join(NATIVE_DIR, system), { recursive: true, force: true });
  cpSync(installed, join(NATIVE_DIR, system), { recursive: true });
}

export function placeForAllSystems(log: (line: string) => void) {
  for (const system of SYSTEMS) {
    if (placedVersion(system) === locked(system).version) continue;
    log(`fetching ${packageOf(system)}`);
    try {
      fetchTo(join(NATIVE_DIR, system), packageOf(system), locked(system));
    } catch (error) {
      fail((error as Error).message);
    }
  }
}

function packageOf(system: string) {
  return `@koromix/koffi-${system}`;
}

/** Version and digest of the package in the lockfile. */
function locked(system: string): { version: string; integrity: string } {
  const { packages } = JSON.parse(readFileSync(join(ROOT, "package-lock.json"), "utf8"));
  const found = packages[`node_modules/${packageOf(system)}`];
  return found ?? fail(`there are no system calls for ${system}: koffi has no binaries for it`);
}

function placedVersion(system: string) {
  const path = join(NATIVE_DIR, system, "package.json");
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")).version : undefined;
}

function fetchTo(
  target: string,
  name: string,
  { version, integrity }: { version: string; integrity: string },
) {
  mkdirSync(NATIVE_DIR, { recursive: true });
  const directory = mkdtempSync(join(NATIVE_DIR, "new-"));
  try {
    // If an `npm pack` runs this script, its flags are in the environment and would also apply
    // here.
    const flags = ["--json", "--dry-run=false", "--workspaces=false", `--pack-destination=${directory}`];
    const [packed] = JSON.parse(mustPrint("npm", ["pack", `${name}@${version}`, ...flags]));
    if (packed.integrity !== integrity) throw new Error(`${name}@${version} is not what the lockfile has`);
    mustPrint("tar", ["-xzf", join(directory, packed.filename), "-C", directory]);
    rmSync(target, { recursive: true, force: true });
    renameSync(join(directory, "package"), target);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

function mustPrint(command: string, args: readonly string[]) {
  const { status, stdout, error } = spawnSync(command, args, {
    cwd: ROOT,
    encoding: "utf8",
    stdio: ["ignore", "pipe", "inherit"],
  });
  if (status !== 0)
    throw new Error(`${command} ${args.join(" ")} failed${error ? `: ${error.message}` : ""}`);
  return stdout;
}
