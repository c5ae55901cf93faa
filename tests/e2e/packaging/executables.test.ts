import assert from "node:assert/strict";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { ours, runCommand } from "@etcd-ts/harness";

test("executables run from any directory, also through a link", async () => {
  const dir = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
  try {
    symlinkSync(ours("etcd"), join(dir, "linked"));
    for (const program of [ours("etcd"), join(dir, "linked")]) {
      const { stdout, stderr, code } = await runCommand(program, ["--version"], { cwd: dir });
      assert.equal(code, 0, stderr);
      assert.match(stdout, /^etcd Version: 3\.7\.1\n/);
    }
  } finally {
    rmSync(dir, { recursive: true });
  }
});

test("an executable that was copied without its installation reports it", async () => {
  const dir = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
  try {
    copyFileSync(ours("etcdctl"), join(dir, "etcdctl"));
    const { stderr, code } = await runCommand(join(dir, "etcdctl"), ["version"]);
    assert.equal(code, 1);
    assert.match(stderr, /^etcdctl is only a part of its program [^\n]*\n$/);
  } finally {
    rmSync(dir, { recursive: true });
  }
});

test("the launcher scripts are identical except for the program's name and Node's options", () => {
  const linesOf = (program: "etcd" | "etcdctl" | "etcdutl") =>
    readFileSync(ours(program), "utf8")
      .replaceAll(program, "NAME")
      .replace(/^exec node .*"\$0"/m, 'exec node "$0"');
  assert.equal(linesOf("etcdctl"), linesOf("etcdutl"));
  assert.equal(linesOf("etcd"), linesOf("etcdctl"));
});
