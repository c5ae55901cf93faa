import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { RELEASE } from "@etcd-ts/base";
import { ROOT, scratch } from "@etcd-ts/harness";
import { commitOf } from "./commit.ts";

test("the programs report the version of the package as their release", () => {
  assert.equal(RELEASE, JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")).version);
});

test("a build names its commit, says if the tree is modified, and does not guess", {
  skip: spawnSync("git", ["--version"]).status !== 0 && "git is not on PATH",
}, () => {
  const checkout = scratch();
  const options = ["user.name=a", "user.email=a@example.com", "commit.gpgsign=false"].flatMap((it) => [
    "-c",
    it,
  ]);
  const git = (...args: string[]) =>
    execFileSync("git", [...options, ...args], { cwd: checkout, encoding: "utf8" });
  assert.equal(commitOf(checkout), "unknown");
  git("init", "--quiet");
  assert.equal(commitOf(checkout), "unknown");
  writeFileSync(join(checkout, "source"), "1");
  git("add", "source");
  git("commit", "--quiet", "--message=first");
  const commit = git("rev-parse", "HEAD").slice(0, 8);
  writeFileSync(join(checkout, "untracked"), "");
  assert.equal(commitOf(checkout), commit);
  writeFileSync(join(checkout, "source"), "22");
  assert.equal(commitOf(checkout), `${commit}-modified`);
  mkdirSync(join(checkout, "unpacked"));
  assert.equal(commitOf(join(checkout, "unpacked")), "unknown");
});
