/** The example in the README of `packages/client` runs as it is written. */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Member, mustRun, ours, ROOT } from "@etcd-ts/harness";

test("the client library's example puts, gets and watches a key", async () => {
  const readme = readFileSync(join(ROOT, "packages/client/README.md"), "utf8");
  const example = /^```js\n([\s\S]*?)^```$/m.exec(readme)![1]!;
  const member = await Member.create({ program: ours("etcd") });
  // In the package, so that the names of the others resolve.
  const folder = mkdtempSync(join(ROOT, "packages/client/dist/readme-"));
  try {
    await member.start();
    const path = join(folder, "example.mjs");
    writeFileSync(path, example.replace("127.0.0.1:2379", new URL(member.clientUrl).host));
    assert.equal(await mustRun(process.execPath, [path]), "it is hello\nit became hello\n");
  } finally {
    rmSync(folder, { recursive: true });
    await member.dispose();
  }
});
