/**
 * `npm run upstream -- [VERSION...]`: builds upstream etcd's programs into `.upstream/VERSION/`, or
 * below ETCD_UPSTREAM_DIR. `dev/tools/upstream/VERSION/go.mod` pins the modules. Needs Go, and
 * a few minutes per version. Programs that are already installed are kept.
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { dirname, join } from "node:path";
import { type ProgramName, ROOT, upstream } from "@etcd-ts/harness";
import { fail, log, readFlags } from "./command.ts";

const PINS = join(ROOT, "dev/tools/upstream");
const GO_PACKAGES = new Map<ProgramName, string>([
  ["etcd", "go.etcd.io/etcd/server/v3"],
  ["etcdctl", "go.etcd.io/etcd/etcdctl/v3"],
  ["etcdutl", "go.etcd.io/etcd/etcdutl/v3"],
  ["benchmark", "go.etcd.io/etcd/v3/tools/benchmark"],
]);

const { positionals } = readFlags({ allowPositionals: true });
const pinned = readdirSync(PINS);
for (const version of positionals.length > 0 ? positionals : pinned) {
  if (!pinned.includes(version)) fail(`${version} is not one of ${pinned.join(", ")}`);
  const goMod = readFileSync(join(PINS, version, "go.mod"), "utf8");
  for (const [name, goPackage] of GO_PACKAGES) {
    // Only a `tool` directive names a package without a version.
    if (goMod.includes(`${goPackage}\n`)) install(version, goPackage, upstream(name, version));
  }
}

function install(version: string, goPackage: string, target: string): void {
  if (existsSync(target)) return;
  log(`building ${target}`);
  mkdirSync(dirname(target), { recursive: true });
  const temporary = `${target}.${process.pid}`;
  const { status, error } = spawnSync(
    "go",
    ["build", "-buildvcs=false", "-trimpath", "-ldflags=-w", "-o", temporary, goPackage],
    {
      cwd: join(PINS, version),
      env: { ...process.env, CGO_ENABLED: "0" },
      stdio: "inherit",
    },
  );
  if (error !== undefined) fail(`cannot run Go (https://go.dev/doc/install): ${error.message}`);
  if (status !== 0) fail(`building ${goPackage} ${version} failed`);
  renameSync(temporary, target);
}
