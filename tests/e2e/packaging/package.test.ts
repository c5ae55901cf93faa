/**
 * The package of a release must install without a network and without a compiler, and its
 * programs must run.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, before, describe, test } from "node:test";
import {
  type CommandResult,
  Member,
  NEWEST_LTS_NODE,
  ROOT,
  runCommand,
  withoutFiles,
} from "@etcd-ts/harness";
import { KvClient } from "../../fixtures/kv-client.ts";

/**
 * The versions of Node to test: the one that runs the tests, and those in ETCD_E2E_NODES, which are
 * paths separated by colons.
 */
const NODES = [
  process.execPath,
  ...(process.env.ETCD_E2E_NODES ?? "").split(":").filter((path) => path !== ""),
];

async function mustRun(
  program: string,
  words: readonly string[],
  cwd: string,
  node: string,
): Promise<CommandResult> {
  const result = await runCommand(program, words, { cwd, env: { PATH: pathWith(node) } });
  assert.equal(result.code, 0, result.stderr);
  return result;
}

/** With this PATH, programs use this version of Node. */
function pathWith(node: string): string {
  return `${dirname(node)}:${process.env.PATH ?? ""}`;
}

const CLONE = `git ls-files -co --exclude-standard | while read -r path; do test -f "$path" && echo "$path"; done |
  tar -T - -cf - | tar -xf - -C "$0"`;

/**
 * Copies what git would give to another user, including uncommitted changes. There are no installed
 * packages and no build.
 */
function freshClone(target: string): void {
  mkdirSync(target);
  execFileSync("sh", ["-c", CLONE, target], {
    cwd: ROOT,
  });
}

describe("a release, made in a fresh clone", () => {
  const dir = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
  const clone = join(dir, "clone");
  const release = join(clone, "dist", "release");
  const withoutArchive = withoutFiles(NEWEST_LTS_NODE);
  let tarball: string;
  after(() => rmSync(dir, { recursive: true }));

  before(() => {
    freshClone(clone);
    const flags = withoutArchive ? [] : [`--node=${NEWEST_LTS_NODE}`];
    execFileSync("npm", ["run", "release", "--", ...flags], { cwd: clone, stdio: "pipe" });
    tarball = join(release, readdirSync(release).find((name) => /^etcd-ts-\d.*tgz$/.test(name))!);
  });

  test("a release has checksums, and an SBOM of what is bundled", () => {
    const verified = execFileSync("sha256sum", ["--check", "SHA256SUMS"], { cwd: release, encoding: "utf8" });
    assert.equal(verified.match(/: OK$/gm)?.length, withoutArchive ? 6 : 8);
    const sbom = readFileSync(tarball.replace(/tgz$/, "cdx.json"), "utf8");
    for (const name of ["bcryptjs", "yaml", "preact", "%40koromix/koffi-darwin-arm64"])
      assert.ok(sbom.includes(`"pkg:npm/${name}@`), name);
    assert.doesNotMatch(sbom, /pkg:npm\/typescript@/);
  });

  test("the archive is one directory, and is installed as upstream's is", {
    skip: withoutArchive,
  }, async () => {
    const name = readdirSync(release).find((name) => /^etcd-ts-v.*-linux-(amd|arm)64\.tar\.gz$/.test(name))!;
    const cwd = mkdtempSync(join(dir, "archive-"));
    execFileSync("tar", ["-xzf", join(release, name)], { cwd });
    assert.deepEqual(readdirSync(cwd), [name.replace(".tar.gz", "")]);
    execFileSync("sh", ["-c", "mkdir bin && mv etcd-ts-*/etcd* bin"], { cwd });
    await serveFrom(join(cwd, "bin/etcd"), process.execPath);
  });

  test("an installation from Git builds itself", async () => {
    const commit =
      "git init -q && git add -A && git -c user.name=test -c user.email=test@example.com commit -qm test";
    execFileSync("sh", ["-c", commit], { cwd: clone });
    const cwd = mkdtempSync(join(dir, "from-git-"));
    writeFileSync(join(cwd, "package.json"), "{}");
    execFileSync("npm", ["install", "--prefer-offline", "--no-audit", `git+file://${clone}`], {
      cwd,
      stdio: "pipe",
    });
    await serveFrom(join(cwd, "node_modules/.bin/etcd"), process.execPath);
  });

  for (const node of NODES)
    test(`a release installs and serves without a network, a compiler and scripts (${node})`, async () => {
      const target = mkdtempSync(join(dir, "installed-"));
      const words = ["install", "--offline", "--ignore-scripts", "--no-audit", `--prefix=${target}`];
      await mustRun("npm", [...words, tarball], target, node);
      const bin = join(target, "node_modules", ".bin");
      assert.deepEqual(readdirSync(bin).sort(), ["etcd", "etcdctl", "etcdutl"]);
      const { stdout } = await mustRun(join(bin, "etcd"), ["--version"], target, node);
      const version = (await mustRun(node, ["--version"], target, node)).stdout.trim();
      assert.match(stdout, /^etcd Version: 3\.7\.1\n/);
      assert.ok(stdout.includes(version), stdout);
      await serveFrom(join(bin, "etcd"), node);
      process.stdout.write(`installed and served on Node ${version}\n`);
    });

  test("a release has the licenses of bundled code, and no broken links", () => {
    execFileSync("tar", ["-xzf", tarball, "-C", dir]);
    const root = join(dir, "package");
    const licenses = readFileSync(join(root, "dist", "LICENSES.txt"), "utf8");
    for (const name of ["koffi", "ws", "yaml", "preact", "@codemirror/view"])
      assert.match(licenses, new RegExp(`^${name} \\d`, "m"));
    const documents = readdirSync(root, { recursive: true, encoding: "utf8" }).filter((path) =>
      path.endsWith(".md"),
    );
    assert.ok(documents.length > 10, documents.join());
    const lost = documents.flatMap((path) => deadLinks(join(root, path)).map((link) => `${path}: ${link}`));
    assert.deepEqual(lost, []);
  });
});

function deadLinks(path: string): string[] {
  const links = [...readFileSync(path, "utf8").matchAll(/\]\((?!https?:|#)([^)#\s]+)[^)]*\)/g)].map(
    ([, link]) => link!,
  );
  return links.filter((link) => !existsSync(join(dirname(path), link)));
}

async function serveFrom(program: string, node: string): Promise<void> {
  const member = await Member.create({ program, env: { PATH: pathWith(node) } });
  try {
    await member.start();
    const client = new KvClient(member.clientUrl);
    assert.equal(await client.put("key", "value"), 2);
    client.close();
    assert.deepEqual(await member.stop(), { code: null, signal: "SIGTERM" });
  } finally {
    await member.dispose();
  }
}
