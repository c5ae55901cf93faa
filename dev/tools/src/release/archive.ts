/**
 * The directory of the self-contained archive, which is also the content of the container image.
 *
 *     etcd, etcdctl, etcdutl     find the runtime's directory
 *     etcd-runtime-vVERSION/
 *       bin/, dist/              as in the npm package, but the launchers start lib/node
 *       lib/                     Node, its loader and all shared libraries
 *     licenses/, packaging/, README.md, sbom.cdx.json
 *
 * The runtime's name lets `mv etcd* /usr/local/bin` install it, as it installs upstream's programs,
 * and its version keeps an upgrade from overwriting libraries that a member has mapped.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { LONG_TIMEOUTS, Member, mustRun, ROOT, scratch } from "@etcd-ts/harness";
import { type RuntimeFile, runtimeFiles } from "./runtime.ts";
import { sbomOf } from "./sbom.ts";

const { version, license } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
export const ARCHIVE_NAME = `etcd-ts-v${version}-linux-${process.arch === "x64" ? "amd64" : process.arch}`;
const RUNTIME = `etcd-runtime-v${version}`;
const PROGRAMS = ["etcd", "etcdctl", "etcdutl"];
const ADDON = `dist/native/linux-${process.arch}/linux_${process.arch}/koffi.node`;
const UNUSED_BUNDLES = /\.map$|^(types|library(-raw)?\.js|member-worker\.js)$/;

/** Creates `directory` from the current build and from `node`, and runs each program in it. */
export async function assembleArchive(node: string, directory: string): Promise<void> {
  assert.ok(!existsSync(directory), `${directory} exists`);
  const files = runtimeFiles(node, join(ROOT, ADDON));
  const runtime = join(directory, RUNTIME);
  const bundles = readdirSync(join(ROOT, "dist/bin")).filter((name) => !UNUSED_BUNDLES.test(name));
  for (const path of [
    "bin/load.cjs",
    "bin/platform.cjs",
    ADDON,
    ...bundles.map((name) => `dist/bin/${name}`),
  ])
    copy(join(ROOT, path), join(runtime, path));
  write(join(runtime, "package.json"), JSON.stringify({ name: "etcd-ts", version, license }));
  write(join(runtime, "bin/name-service.cjs"), NAME_SERVICE);
  for (const { name, path } of files) copy(path, join(runtime, "lib", name));
  write(join(runtime, "lib/openssl.cnf"), "");
  for (const program of PROGRAMS) {
    write(join(directory, program), outerLauncher(program), 0o755);
    write(join(runtime, "bin", program), innerLauncher(program), 0o755);
    // `pidof` finds a process by the name under which it was started.
    symlinkSync("ld.so", join(runtime, "lib", program));
  }
  for (const path of ["LICENSE", "NOTICE", "packaging/etcd.service", "packaging/etcd.yml"])
    copy(join(ROOT, path), join(directory, path));
  copy(join(ROOT, "packaging/archive-readme.md"), join(directory, "README.md"));
  writeLicenses(join(directory, "licenses"), files);
  write(join(directory, "sbom.cdx.json"), `${JSON.stringify(sbomOf(runtime, files), undefined, 2)}\n`);
  const caches = precompile(node, runtime);
  const compiled = caches.map((path) => readFileSync(path));
  await runPrograms(directory);
  // A program replaces a cache that V8 rejects, and its own differs from build to build.
  for (const [i, path] of caches.entries())
    assert.ok(readFileSync(path).equals(compiled[i]!), `V8 has rejected ${path}`);
  execFileSync("chmod", ["-R", "u+w,go=u-w", directory]);
}

/**
 * A shell cannot read a link by itself, so only that case needs another program. An empty entry in
 * the PATH would stand for the working directory.
 */
function outerLauncher(program: string): string {
  return `#!/bin/sh
etcd_path=$0
[ ! -h "$0" ] || etcd_path=$(PATH=/usr/bin:/bin\${PATH:+:$PATH}; readlink -f -- "$0") || exit
case $etcd_path in /*) ;; *) etcd_path=$PWD/$etcd_path ;; esac
etcd_path=\${etcd_path%/*}/${RUNTIME}/bin/${program}
[ ! -f "$etcd_path" ] || exec "$etcd_path" "$@"
echo "${program} needs the directory ${RUNTIME} beside it; copy that too, or make a link (ln -s)" >&2
exit 1
`;
}

/**
 * The libraries' directory is an argument, because children would inherit a variable. `$ORIGIN` is
 * the loader's word for it, and works even if the path has a colon. Without a configuration file of
 * its own, OpenSSL would read one from a path of the machine that built it.
 */
function innerLauncher(program: string): string {
  const lib = `"\${0%/*}"/../lib`;
  const node = `${lib}/${program} --library-path '$ORIGIN' ${lib}/node --openssl-config=${lib}/openssl.cnf`;
  return readFileSync(join(ROOT, "bin", program), "utf8")
    .replace(/^exec node/m, () => `exec ${node}`)
    .replace(/^(?=require\("\.\/load)/m, 'require("./name-service.cjs");\n');
}

const NAME_SERVICE = `// The modules that /etc/nsswitch.conf names belong to the system's C library, and may crash ours.
// So, like upstream's programs, these use only files and DNS, in the system's order.
let hosts = "files dns";
try {
  if (/^hosts:[^#\\n]*\\bdns\\b[^#\\n]*\\bfiles\\b/m.test(require("node:fs").readFileSync("/etc/nsswitch.conf")))
    hosts = "dns files";
} catch {
  // The file is optional.
}
const configure = require("../${ADDON}")
  .load(null)
  .func("int __nss_configure_lookup(const char *database, const char *sources)");
configure("hosts", hosts);
configure("passwd", "files");
`;

function writeLicenses(directory: string, files: readonly RuntimeFile[]): void {
  copy(join(ROOT, "dist/LICENSES.txt"), join(directory, "npm.txt"));
  const origins = new Map(files.map(({ origin }) => [origin.name, origin]));
  const entries = [...origins.values()].map(({ name, version, licenseFiles, source }) => {
    for (const path of licenseFiles) copy(path, join(directory, name, basename(path)));
    const names = files.filter(({ origin }) => origin.name === name).map((file) => file.name);
    return `${name} ${version}\n  Files: ${names.join(" ")}\n  Source: ${source}\n`;
  });
  const introduction = `The files in ${RUNTIME}/lib are unmodified copies from the following packages.
Their licenses are in the directories beside this file. You may replace any of them with your own build.
npm.txt has the licenses of the libraries in ${RUNTIME}/dist.\n`;
  write(join(directory, "SOURCES.txt"), [introduction, ...entries].join("\n"));
}

/** An installation is usually not writable for its user. Returns the paths of the caches. */
function precompile(node: string, runtime: string): string[] {
  for (const program of PROGRAMS) {
    const code = `require("./bin/load.cjs").precompile("${program}")`;
    execFileSync(node, ["--random-seed=1", "-e", code], { cwd: runtime, env: {} });
  }
  const directory = join(runtime, "dist/compile-cache");
  return readdirSync(directory).map((name) => join(directory, name));
}

async function runPrograms(directory: string): Promise<void> {
  const snapshot = join(scratch(), "snapshot.db");
  const member = await Member.create({ program: join(directory, "etcd") });
  try {
    await member.start();
    const flags = [...LONG_TIMEOUTS, `--endpoints=${member.clientUrl}`];
    await mustRun(join(directory, "etcdctl"), [...flags, "snapshot", "save", snapshot]);
    await member.stop();
  } finally {
    await member.dispose();
  }
  await mustRun(join(directory, "etcdutl"), ["snapshot", "status", snapshot]);
}

/** Follows links, and keeps the permission to execute. */
function copy(from: string, to: string): void {
  const status = statSync(from);
  if (status.isFile()) write(to, readFileSync(from), status.mode);
  else for (const name of readdirSync(from)) copy(join(from, name), join(to, name));
}

function write(path: string, content: string | Uint8Array, mode = 0o644): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content, { mode });
}
