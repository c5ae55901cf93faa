/** Every program in examples/ succeeds, and prints what its closing comment says. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Member, mustRun, ours, ROOT } from "@etcd-ts/harness";

test("the examples run", async (t) => {
  const { clientUrl } = await Member.startIn(t, { program: ours("etcd") });
  for (const name of readdirSync(join(ROOT, "examples")).filter((name) => name.endsWith(".js")))
    await t.test(name, async () => {
      const path = join(ROOT, "examples", name);
      const output = await mustRun(process.execPath, [...process.execArgv, path], {
        env: { ETCD_ENDPOINTS: clientUrl },
      });
      if (name.endsWith(".test.js")) assert.match(output, /pass 1/);
      else
        assert.equal(
          output,
          readFileSync(path, "utf8")
            .split("// Output:\n")[1]
            ?.replace(/^\/\/ /gm, ""),
        );
    });
});
