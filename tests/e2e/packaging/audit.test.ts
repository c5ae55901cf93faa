/** Runs `.ci/audit` on a copy of its inputs, with stand-ins for the three services that it asks. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { ROOT, runCommand, scratch } from "@etcd-ts/harness";

const NODE = /^FROM node:([\d.]+)/m.exec(readFileSync(join(ROOT, "packaging/Dockerfile"), "utf8"))![1]!;
const NEXT_NODE = `${NODE.split(".")[0]}.99.0`;
const skip = spawnSync("jq", ["--version"]).status !== 0 && "there is no jq";

const releases = (...list: [version: string, security: boolean][]) =>
  `echo '${JSON.stringify(list.map(([version, security]) => ({ version: `v${version}`, security })))}'`;
const HEALTHY = {
  git: `grep -ho "\${2#https://github.com/}@[0-9a-f]*" .github/workflows/*`,
  npm: "",
  curl: releases(["99.0.0", true], [NEXT_NODE, false], [NODE, true]),
  edit: "",
};

async function audit(changes: Partial<typeof HEALTHY>) {
  const cwd = scratch();
  for (const path of [".ci", ".github", "packaging/Dockerfile"])
    cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
  for (const [name, script] of Object.entries({ ...HEALTHY, ...changes }))
    writeFileSync(join(cwd, name), `#!/bin/sh\n${script}`, { mode: 0o755 });
  const env = { PATH: `${cwd}:${process.env.PATH}` };
  return await runCommand("sh", ["-c", "./edit && .ci/audit"], { cwd, env });
}

test("every action and image of the repository is pinned", { skip }, async () => {
  const { code, stdout, stderr } = await audit({});
  assert.equal(code, 0, stdout + stderr);
});

for (const [fault, changes, expected] of [
  [
    "an unpinned action",
    { edit: "sed -i 's/cache@.*/cache@v4/' .github/*/ci.yml" },
    /cache@v4 is not pinned/,
  ],
  ["an unpinned image", { edit: "sed -i 's/musl@.*/musl/' packaging/*" }, /musl is not pinned/],
  ["a commit that is not the tag's", { git: "echo 0123" }, /is not the commit of the tag/],
  ["no answer from GitHub", { git: "false" }, /the tags of \S+ are unknown/],
  ["a vulnerable build tool", { npm: '! echo "$@" | grep client-tools' }, /npm audit of dev\/tools/],
  ["a security release of Node", { curl: releases([NEXT_NODE, true], [NODE, false]) }, /lacks the security/],
  ["a Node that was never released", { curl: releases([NEXT_NODE, false]) }, /after Node \S+ are unknown/],
  ["no list of Node's releases", { curl: "false" }, /after Node \S+ are unknown/],
] as const)
  test(`the audit fails on ${fault}`, { skip }, async () => {
    const { code, stdout } = await audit(changes);
    assert.match(stdout, expected);
    assert.equal(code, 1);
  });
