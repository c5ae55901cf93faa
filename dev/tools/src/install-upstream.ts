/**
 * `npm run upstream -- [VERSION...]`: builds upstream etcd's programs into `.upstream/VERSION/`, or
 * below ETCD_UPSTREAM_DIR. `dev/tools/upstream/VERSION/go.mod` pins the modules. Needs Go, and
 * a few minutes per version. Programs that are already installed are kept.
 *
 * The version `earlier` is a pinned commit of etcd-ts itself, for the test of upgrades. It needs no
 * Go, and is left out if the clone does not have that commit.
 *
 * With `--failpoints`, they go into `.upstream/VERSION-failpoints/`, and the server is built with
 * gofail, as the robustness suite needs it.
 */
import { spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { EARLIER_BUILD, EARLIER_COMMIT, type ProgramName, ROOT, upstream } from "@etcd-ts/harness";
import { fail, log, outputOf, readFlags } from "./command.ts";

const PINS = join(ROOT, "dev/tools/upstream");
const GO_PACKAGES = new Map<ProgramName, string>([
  ["etcd", "go.etcd.io/etcd/server/v3"],
  ["etcdctl", "go.etcd.io/etcd/etcdctl/v3"],
  ["etcdutl", "go.etcd.io/etcd/etcdutl/v3"],
  ["benchmark", "go.etcd.io/etcd/v3/tools/benchmark"],
]);

const GOFAIL = "go.etcd.io/gofail";

const { values: flags, positionals } = readFlags({
  allowPositionals: true,
  options: { failpoints: { type: "boolean" } },
});
const pinned = [...readdirSync(PINS), ...(flags.failpoints ? [] : ["earlier"])];
for (const version of positionals.length > 0 ? positionals : pinned) {
  if (!pinned.includes(version)) fail(`${version} is not one of ${pinned.join(", ")}`);
  if (version === "earlier") installEarlierBuild();
  else installRelease(version);
}

function installEarlierBuild(): void {
  if (existsSync(EARLIER_BUILD)) return;
  const hasCommit = spawnSync("git", ["cat-file", "-e", EARLIER_COMMIT], { cwd: ROOT }).status === 0;
  if (!hasCommit)
    return log(`this clone lacks commit ${EARLIER_COMMIT}, so the test of upgrades will be skipped`);
  log(`building ${EARLIER_BUILD}`);
  const checkout = mkdtempSync(join(tmpdir(), "etcd-earlier-"));
  process.once("exit", () => rmSync(checkout, { recursive: true, force: true }));
  outputOf(ROOT, "git", "archive", `--output=${join(checkout, "sources.tar")}`, EARLIER_COMMIT);
  outputOf(checkout, "tar", "-xf", "sources.tar");
  outputOf(checkout, "scripts/run", "--no-build", "dev/tools/src/build/main.ts");
  const temporary = `${EARLIER_BUILD}.${process.pid}`;
  for (const path of ["bin", "dist"])
    cpSync(join(checkout, path), join(temporary, path), { recursive: true });
  renameSync(temporary, EARLIER_BUILD);
}

function installRelease(version: string): void {
  const goMod = readFileSync(join(PINS, version, "go.mod"), "utf8");
  for (const [name, goPackage] of GO_PACKAGES) {
    // Only a `tool` directive names a package without a version.
    if (goMod.includes(`${goPackage}\n`)) install(version, name, goPackage);
  }
}

function install(version: string, name: ProgramName, goPackage: string): void {
  const target = upstream(name, flags.failpoints ? `${version}-failpoints` : version);
  if (existsSync(target)) return;
  log(`building ${target}`);
  mkdirSync(dirname(target), { recursive: true });
  const module = mkdtempSync(join(tmpdir(), "etcd-upstream-"));
  process.once("exit", () => rmSync(module, { recursive: true, force: true }));
  cpSync(join(PINS, version), module, { recursive: true });
  if (flags.failpoints && name === "etcd") enableFailpoints(module, goPackage);
  const temporary = `${target}.${process.pid}`;
  outputOf(module, "go", "build", "-buildvcs=false", "-trimpath", "-ldflags=-w", "-o", temporary, goPackage);
  renameSync(temporary, target);
}

/** gofail rewrites the sources, so a copy of them replaces the dependency of `module`. */
function enableFailpoints(module: string, dependency: string): void {
  outputOf(module, "go", "get", "-tool", `${GOFAIL}@v0.2.0`);
  const { Dir } = JSON.parse(outputOf(module, "go", "mod", "download", "-json", dependency));
  outputOf(module, "cp", "-R", Dir, "copy");
  outputOf(module, "chmod", "-R", "u+w", "copy");
  outputOf(module, "go", "mod", "edit", `-replace=${dependency}=./copy`);
  const files = outputOf(module, "grep", "-rl", "--include=*.go", "// gofail:", "copy").trim().split("\n");
  outputOf(module, "go", "tool", GOFAIL, "enable", ...new Set(files.map(dirname)));
}
