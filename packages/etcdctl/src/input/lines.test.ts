import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";

test("EOF is noticed, even if it came before the first read", () => {
  const module = new URL("./lines.ts", import.meta.url).href;
  const program = `import { nextLine } from "${module}";
    const first = await nextLine();
    await new Promise((resolve) => process.stdin.once("end", resolve));
    console.log(JSON.stringify([first, await nextLine(), (await nextLine()) ?? "end"]));`;
  const { stdout } = spawnSync(
    process.execPath,
    [...process.execArgv, "--input-type=module", "-e", program],
    {
      input: "a\nb\n",
      encoding: "utf8",
    },
  );
  assert.equal(stdout, '["a","b","end"]\n');
});
