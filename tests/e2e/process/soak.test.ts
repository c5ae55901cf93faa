/** A short run of `npm run soak`. It is too short to show a trend, but crosses every limit. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { ROOT, runCommand, withoutUpstream } from "@etcd-ts/harness";

const TOO_SHORT_FOR_A_TREND = 2;
const skip = withoutUpstream("etcdutl");
const env = { ETCD_UPSTREAM_DIR: process.env.ETCD_UPSTREAM_DIR ?? "" };

test("revisions, raft indexes, transactions and stream IDs cross their 31- and 32-bit limits", {
  skip,
}, async () => {
  const words = ["--no-build", "dev/tools/src/soak/main.ts", "--revisions=600000", "--restores=1"];
  const {
    code,
    stdout: output,
    stderr,
  } = await runCommand(join(ROOT, "scripts/run"), words, { cwd: ROOT, env, timeoutMs: 570_000 });
  assert.equal(code, TOO_SHORT_FOR_A_TREND, stderr);
  assert.match(output, /^ +2 restores$/m);
  assert.match(output, /^ +[1-9]\d* connections that ran out of stream IDs$/m);
});
