/** The short form of `npm run chaos`, and a planted bug that proves its checks. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { ours, ROOT, runCommand, scratch, withoutSandbox } from "@etcd-ts/harness";

const skip = withoutSandbox();
const CHAOS = [...process.execArgv, join(ROOT, "dev/chaos/src/main.ts"), "--minutes=0", "--seed=1"];

test("a cluster with mutual TLS, users and DNS names survives faults", { skip }, async () => {
  const faults = "--faults=kill-leader,partition,latency,slow-disk,address-change,member-removal";
  const { code, stdout, stderr } = await runCommand(process.execPath, [...CHAOS, faults]);
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout, /^6 faults in 6 rounds$/m);
});

test("a firewall that rejects the leader gives its followers a false hint", { skip }, async () => {
  const { code, stdout, stderr } = await runCommand(process.execPath, [...CHAOS, "--faults=rejected-leader"]);
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout, /, [1-9] hints,/);
});

test("a chaos run notices members that lose acknowledged writes", { skip }, async () => {
  const directory = scratch();
  const forgetful = join(directory, "etcd");
  const script = `#!/bin/sh
for flag; do case $flag in --data-dir=*) rm -rf "\${flag#*=}";; esac; done
exec '${ours("etcd")}' "$@"`;
  writeFileSync(forgetful, script, { mode: 0o755 });
  const args = [...CHAOS, "--faults=kill-all", `--programs=${forgetful}`];
  const { code, stdout } = await runCommand(process.execPath, args, { env: { TMPDIR: directory } });
  assert.equal(code, 1);
  assert.match(stdout, /^VIOLATION: m\d lost the write of revision \d+$/m);
});

test("applications on the client leave a member whose disk has stalled", { skip }, async () => {
  const options = ["--workload=applications", "--faults=stalled-disk", "--paths=list,dns,balancer,proxy"];
  const { code, stdout, stderr } = await runCommand(process.execPath, [...CHAOS, ...options]);
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout, /^1 faults in 1 rounds$/m);
});
