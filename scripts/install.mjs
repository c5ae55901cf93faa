/** Runs `npm ci` unless node_modules has every package in the version of the lockfile. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";

const root = new URL("..", import.meta.url);
const installed = readLock("node_modules/.package-lock.json");
const isMissing = ([path, { optional, version, resolved }]) =>
  path.includes("node_modules/") && !optional && !isSame(installed[path], version, resolved);

if (Object.entries(readLock("package-lock.json")).some(isMissing)) {
  console.error("installing packages (npm ci)");
  const args = ["ci", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  const { status, error } = spawnSync("npm", args, { cwd: root, stdio: ["ignore", 2, 2] });
  if (status !== 0) {
    console.error(`npm ci failed${error ? `: ${error.message}` : ""}`);
    process.exit(1);
  }
}

/** A workspace is a link, which has a target instead of a version. */
function isSame(found, version, resolved) {
  return version === undefined ? found?.resolved === resolved : found?.version === version;
}

function readLock(name) {
  const path = new URL(name, root);
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")).packages : {};
}
