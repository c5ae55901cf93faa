/** A short run of `npm run soak`. It is too short to show a trend, but crosses every limit. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { mustRun, ROOT, withoutUpstream } from "@etcd-ts/harness";

const skip = withoutUpstream("etcdutl");
const env = { ETCD_UPSTREAM_DIR: process.env.ETCD_UPSTREAM_DIR ?? "" };

test("revisions, raft indexes, transactions and stream IDs cross their 31- and 32-bit limits", {
  skip,
}, async () => {
  const words = ["--no-build", "dev/tools/src/soak/main.ts", "--revisions=600000", "--restores=1"];
  const output = await mustRun(join(ROOT, "scripts/run"), words, { cwd: ROOT, env });
  assert.match(output, /^ +2 restores$/m);
  assert.match(output, /^ +[1-9]\d* connections that ran out of stream IDs$/m);
});
