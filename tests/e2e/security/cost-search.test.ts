/**
 * A smoke test of `npm run fuzz -- --cost`. It does not judge the product: a search takes minutes.
 */

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { ours, ROOT, runCommand, scratch } from "@etcd-ts/harness";

const skip = process.platform !== "linux" && "needs Linux";

/** Makes the member compute for 300 ms of CPU time whenever it inflates a request. */
const SLOW_INFLATE = `
  const zlib = require("node:zlib"), { readFileSync } = require("node:fs"), { gunzipSync } = zlib;
  const cpuMs = () => parseInt(readFileSync("/proc/thread-self/schedstat", "utf8")) / 1e6;
  const slow = (...args) => {
    for (const end = cpuMs() + 300; cpuMs() < end; );
    return gunzipSync(...args);
  };
  Object.defineProperty(zlib, "gunzipSync", { value: slow });`;

test("the cost search fails when a replayed case meets a planted stall", { skip }, async () => {
  const directory = scratch();
  const write = (name: string, text: string) => {
    writeFileSync(join(directory, name), text, { mode: 0o755 });
    return join(directory, name);
  };
  const preload = write("slow.cjs", SLOW_INFLATE);
  const program = write("etcd", `#!/bin/sh\nexec node -r "${preload}" "${ours("etcd")}" "$@"\n`);
  const it = { path: "/etcdserverpb.Auth/AuthStatus", caller: "root", route: "gzip", burst: 1, bytesMax: 1 };
  const input = write("case.json", JSON.stringify({ ...it, fields: [] }));
  const main = join(ROOT, "dev/tools/src/fuzz/main.ts");
  const args = [...process.execArgv, main, "--cost", "--program", program, "--input", input];
  const { code, stdout, stderr } = await runCommand(process.execPath, args, { cwd: ROOT });
  assert.match(stdout, /^\d{3,} ms \(member\), .*: Auth\/AuthStatus gzip root 1x \{\}$/m, stderr);
  assert.equal(code, 1);
});
