/**
 * A smoke test of `npm run fuzz -- --cost`. It does not judge the product: a search takes minutes.
 */

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { ours, ROOT, runCommand, scratch } from "@etcd-ts/harness";

const skip = process.platform !== "linux" && "needs Linux";

/** Makes the member compute for 350 ms of CPU time whenever it inflates a request. */
const SLOW_INFLATE = `
  const zlib = require("node:zlib"), { readFileSync } = require("node:fs"), { gunzipSync } = zlib;
  const cpuMs = () => parseInt(readFileSync("/proc/thread-self/schedstat", "utf8")) / 1e6;
  const slow = (...args) => {
    for (const end = cpuMs() + 350; cpuMs() < end; );
    return gunzipSync(...args);
  };
  Object.defineProperty(zlib, "gunzipSync", { value: slow });`;

function write(name: string, text: string): string {
  const path = join(scratch(), name);
  writeFileSync(path, text, { mode: 0o755 });
  return path;
}

function searchWithStall(...flags: string[]) {
  const preload = write("slow.cjs", SLOW_INFLATE);
  const program = write("etcd", `#!/bin/sh\nexec node -r "${preload}" "${ours("etcd")}" "$@"\n`);
  const args = [
    ...process.execArgv,
    join(ROOT, "dev/tools/src/fuzz/main.ts"),
    "--cost",
    "--program",
    program,
  ];
  return runCommand(process.execPath, [...args, ...flags], { cwd: ROOT });
}

test("the cost search fails when a replayed case meets a planted stall", { skip }, async () => {
  const it = { path: "/etcdserverpb.Auth/AuthStatus", caller: "root", route: "gzip", burst: 1, bytesMax: 1 };
  const input = write("case.json", JSON.stringify({ ...it, fields: [] }));
  const { code, stdout, stderr } = await searchWithStall("--input", input);
  assert.match(stdout, /^\d{3,} ms \(member\), .*: Auth\/AuthStatus gzip root 1x \{\}$/m, stderr);
  assert.equal(code, 1);
});

test("the cost search fails when a crowd meets a planted stall", { skip }, async () => {
  const { code, stdout, stderr } = await searchWithStall("--connections", "2", "client-tls/anonymous/gzip");
  assert.match(stdout, /^client-tls\/anonymous\/gzip +2 open .* too long$/m, stderr);
  assert.equal(code, 1);
});
