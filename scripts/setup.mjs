/**
 * The first step of every command in the checkout: installs missing packages and compiles changed
 * sources.
 *
 * It needs only Node and npm. A package is missing if node_modules does not contain the version in
 * the lockfile. Compiling is incremental, so it always runs.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

export const ROOT = dirname(dirname(fileURLToPath(import.meta.url)));

/** Installs and builds. Calls `say` with one line for each necessary step. */
export async function setUp(say) {
  if (missingPackages(ROOT).length > 0) {
    say("installing packages (npm ci)");
    mustRun("npm", [
      "ci",
      "--include=dev",
      "--ignore-scripts",
      "--no-audit",
      "--no-fund",
      "--loglevel=error",
    ]);
  }
  mustRun(process.execPath, [join("node_modules", "typescript", "bin", "tsc"), "-b"]);
  const { build } = await import("../packages/tools/dist/build/bundle.js");
  await build(say);
}

/** Names of the packages whose version in the lockfile is not installed. */
function missingPackages(root) {
  const installedPath = join(root, "node_modules", ".package-lock.json");
  const wanted = readLock(join(root, "package-lock.json"));
  const installed = existsSync(installedPath) ? readLock(installedPath) : {};
  return Object.keys(wanted).filter((path) => isMissing(path, wanted[path], installed[path]));
}

function isMissing(path, wanted, installed) {
  if (!path.includes("node_modules/") || wanted.optional) return false;
  return installed === undefined || installed.version !== wanted.version;
}

function readLock(path) {
  return JSON.parse(readFileSync(path, "utf8")).packages ?? {};
}

/** Runs a program with all output on standard error. Exits if it fails. */
export function mustRun(command, args) {
  const { status, error } = spawnSync(command, args, { cwd: ROOT, stdio: ["ignore", 2, 2] });
  if (status !== 0) fail(`${command} ${args.join(" ")} failed${error ? `: ${error.message}` : ""}`);
}

export function fail(message) {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}
