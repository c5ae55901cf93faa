/**
 * `npm run release`: builds the tarballs of the server, etcdctl and the client, installs and runs
 * them, and then writes them to dist/release, with SBOMs and checksums. It publishes nothing.
 *
 *     --node PATH    also builds the self-contained archive for this architecture, with that Node
 */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { LONG_TIMEOUTS, Member, mustRun, ROOT, ServerProcess } from "@etcd-ts/harness";
import { buildPackage, PACKAGE_DIR } from "../client/package-builder.ts";
import { log, readFlags } from "../command.ts";
import { ARCHIVE_NAME, assembleArchive } from "./archive.ts";
import { sbomOf } from "./sbom.ts";

const { node } = readFlags({ options: { node: { type: "string" } } }).values;
const RELEASE_DIR = join(ROOT, "dist", "release");
const { version, license, engines } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
const work = mkdtempSync(join(tmpdir(), "etcd-release-"));
process.on("exit", () => rmSync(work, { recursive: true }));
const staged = join(work, "release");
mkdirSync(staged);

// Bundles of deleted sources would be packed too. Packing rebuilds the others.
for (const path of [RELEASE_DIR, join(ROOT, "dist", "bin")]) rmSync(path, { recursive: true, force: true });
const server = packAndInstall(ROOT);
const etcdctl = packAndInstall(etcdctlPackage());
await buildPackage();
const client = packAndInstall(PACKAGE_DIR);
log("running the installed packages");
await smokeTest();
if (node !== undefined) await packArchive(resolve(node));

const sha256 = (name: string) =>
  createHash("sha256")
    .update(readFileSync(join(staged, name)))
    .digest("hex");
const sums = readdirSync(staged)
  .sort()
  .map((name) => `${sha256(name)}  ${name}\n`);
writeFileSync(join(staged, "SHA256SUMS"), sums.join(""));
cpSync(staged, RELEASE_DIR, { recursive: true });
for (const name of readdirSync(RELEASE_DIR)) console.log(`dist/release/${name}`);
if (!readFileSync(join(ROOT, "CHANGELOG.md"), "utf8").includes(`\n## ${version}`))
  log(`warning: CHANGELOG.md has no section for ${version}`);

/** Stages a package's tarball and SBOM. Returns a new project that has only this dependency. */
function packAndInstall(directory: string): string {
  const npm = (cwd: string, ...args: string[]) =>
    execFileSync("npm", [...args, "--loglevel=error"], { cwd, encoding: "utf8" });
  const manifest = JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
  assert.equal(manifest.version, version, `${manifest.name} must have the version ${version}`);
  log(`packing ${manifest.name}`);
  const tarball = join(
    staged,
    npm(directory, "pack", `--pack-destination=${staged}`).trim().split("\n").at(-1)!,
  );
  const project = mkdtempSync(join(work, "project-"));
  npm(project, "install", "--offline", "--ignore-scripts", "--no-audit", `--prefix=${project}`, tarball);
  const sbom = sbomOf(join(project, "node_modules", manifest.name));
  writeFileSync(tarball.replace(/tgz$/, "cdx.json"), `${JSON.stringify(sbom, undefined, 2)}\n`);
  return project;
}

/**
 * etcdctl alone, without native code. npm derives its Windows shims from a program's first line, so
 * this launcher starts Node directly, where bin/etcdctl starts a shell.
 */
function etcdctlPackage(): string {
  const directory = join(work, "etcdctl");
  for (const path of [
    "LICENSE",
    "NOTICE",
    "bin/load.cjs",
    "bin/platform.cjs",
    "dist/LICENSES.txt",
    "dist/bin/commit.txt",
    "dist/bin/console",
    "dist/bin/console-on-demand.js",
    "dist/bin/etcdctl.js",
  ])
    cpSync(join(ROOT, path), join(directory, path), { recursive: true });
  const launcher =
    '#!/usr/bin/env node\nrequire("./platform.cjs").mustSupport("etcdctl");\nrequire("./load.cjs").run("etcdctl");\n';
  writeFileSync(join(directory, "bin/etcdctl.cjs"), launcher, { mode: 0o755 });
  const manifest = {
    name: "@etcd-ts/etcdctl",
    version,
    description: "The command-line client for etcd",
    license,
    engines,
    bin: { etcdctl: "bin/etcdctl.cjs" },
  };
  writeFileSync(join(directory, "package.json"), `${JSON.stringify(manifest, undefined, 2)}\n`);
  return directory;
}

async function packArchive(node: string): Promise<void> {
  log(`packing ${ARCHIVE_NAME}`);
  await assembleArchive(node, join(work, ARCHIVE_NAME));
  const target = join(staged, ARCHIVE_NAME);
  // When root unpacks it, the files must not belong to whoever has the builder's user ID.
  const flags = ["--owner=0", "--group=0", "--numeric-owner", "--sort=name"];
  const reproducible = [`--mtime=@${commitTime()}`, "--format=gnu", "--use-compress-program=gzip -n"];
  execFileSync("tar", [...flags, ...reproducible, "-cf", `${target}.tar.gz`, "-C", work, ARCHIVE_NAME]);
  cpSync(join(work, ARCHIVE_NAME, "sbom.cdx.json"), `${target}.cdx.json`);
}

/**
 * In seconds since 1970. A constant would make rsync skip a new release's files of the same size.
 */
function commitTime(): string {
  const { status, stdout } = spawnSync("git", ["log", "-1", "--no-show-signature", "--format=%ct"], {
    cwd: ROOT,
  });
  if (status === 0) return `${stdout}`.trim();
  log("warning: the time of the commit is unknown, so the archive is not reproducible");
  return `${Math.floor(Date.now() / 1000)}`;
}

/** Uses every program and library once. */
async function smokeTest(): Promise<void> {
  const program = (project: string, name: string) => join(project, "node_modules", ".bin", name);
  const evaluate = (cwd: string, code: string) =>
    mustRun(process.execPath, ["--input-type=module", "-e", code], { cwd });
  const member = await Member.create({ program: program(server, "etcd"), flags: ["--console"] });
  try {
    await member.start();
    const flags = [...LONG_TIMEOUTS, `--endpoints=${member.clientUrl}`];
    const snapshot = join(work, "snapshot.db");
    await mustRun(program(etcdctl, "etcdctl"), [...flags, "put", "key", "value"]);
    await mustRun(program(server, "etcdctl"), [...flags, "snapshot", "save", snapshot]);
    assert.match(
      await mustRun(program(server, "etcdutl"), ["snapshot", "status", "-w=json", snapshot]),
      /"revision":2/,
    );
    assert.ok((await fetch(`${member.clientUrl}/console`)).ok);
    const served = new ServerProcess(program(etcdctl, "etcdctl"), [...flags, "console"]);
    await served.logged("Open this link").finally(() => served.stop());
    const get = `import { connect } from "@etcd-ts/client";
      const etcd = await connect({ endpoints: "${member.clientUrl}", timeoutMs: 60000 });
      console.log((await etcd.get("key")).value);
      await etcd.close();`;
    assert.equal(await evaluate(client, get), "value\n");
    await evaluate(server, 'import { startEtcd } from "etcd-ts"; await (await startEtcd()).close();');
  } finally {
    await member.dispose();
  }
}
